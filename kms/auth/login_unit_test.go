package auth

import (
	"errors"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stored"
)

// stateWith returns a state in which a is the application shop. It has no application if a is nil.
func stateWith(a *authstate.Application) *state.State {
	s := state.New()
	if a != nil {
		btree.Edit(new(btree.Batch), &s.ApplicationTree).Insert([]byte("shop"), a)
	}
	return s
}

func TestAddressAllowed(t *testing.T) {
	t.Parallel()
	bound := []string{"192.0.2.1", "10.0.0.0/8"}
	for _, tc := range []struct {
		name   string
		bound  []string
		remote string
		want   bool
	}{
		{"no list", nil, "198.51.100.1", true},
		{"listed", bound, "10.1.2.3", true},
		{"not listed", bound, "198.51.100.1", false},
		{"no address", bound, "", false},
	} {
		if got := AddressAllowed(tc.bound, tc.remote); got != tc.want {
			t.Errorf("%s: got %v, want %v", tc.name, got, tc.want)
		}
	}
}

func TestCheckApplication(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name, application string
		stored            *authstate.Application
		want              error
	}{
		{"role without one", "", nil, nil},
		{"not blocked", "shop", &authstate.Application{}, nil},
		{"blocked", "shop", &authstate.Application{Blocked: 1}, errs.ApplicationBlocked},
		{"deleted", "shop", nil, errs.InvalidToken},
	} {
		err := CheckApplication(&replica.View{State: stateWith(tc.stored)}, tc.application)
		if !errors.Is(err, tc.want) {
			t.Errorf("%s: got error %v, want %v", tc.name, err, tc.want)
		}
	}
}

func TestLoginTTL(t *testing.T) {
	t.Parallel()
	type role = authstate.TokenSettings
	tuned := &mounts.Mount{DefaultTTL: 600, MaxTTL: 3600}

	for _, tc := range []struct {
		name         string
		role         role
		want         time.Duration
		wantWarnings int
	}{
		{"the mount's default", role{}, 10 * time.Minute, 0},
		{"default beyond the max TTL", role{MaxTTL: 60}, time.Minute, 0},
		{"default beyond the explicit max TTL", role{ExplicitMax: 60}, time.Minute, 0},
		{"the role's TTL", role{TTL: 1800}, 30 * time.Minute, 0},
		{"TTL beyond the mount's limit", role{TTL: 7200}, time.Hour, 1},
		{"TTL beyond the explicit max TTL", role{TTL: 120, ExplicitMax: 60}, time.Minute, 1},
		{"period", role{TTL: 1800, Period: 60}, time.Minute, 0},
	} {
		got, warnings := loginTTL(tuned, &tc.role)
		if got != tc.want {
			t.Errorf("%s: got %s, want %s", tc.name, got, tc.want)
		}
		if len(warnings) != tc.wantWarnings {
			t.Errorf("%s: got the warnings %q, want %d", tc.name, warnings, tc.wantWarnings)
		}
	}
}

func TestBatchLoginWrites(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name        string
		spends      bool
		application *authstate.Application
		want        bool
	}{
		{"no application", false, nil, false},
		{"active application", false, &authstate.Application{Activated: 1}, false},
		{"the application's first login", false, &authstate.Application{}, true},
		{"credentials with a use limit", true, nil, true},
	} {
		if got := batchLoginWrites(&Login{Spends: tc.spends}, tc.application); got != tc.want {
			t.Errorf("%s: got %v, want %v", tc.name, got, tc.want)
		}
	}
}

func TestBatchLoginIsConfirmed(t *testing.T) {
	t.Parallel()
	shop := &authstate.Application{Name: "shop"}
	verified := stateWith(shop)
	mount := verified.Mounts().Find(mounts.AppRoleMount)

	for _, tc := range []struct {
		name              string
		methodError       error
		verifiedMount     *mounts.Mount
		latestApplication *authstate.Application
		want              error
	}{
		{"unrelated write", nil, mount, shop, nil},
		{"credentials changed", errs.InvalidCredentials, mount, shop, errs.InvalidCredentials},
		{"mount written", nil, new(*mount), shop, errs.Busy},
		{"application written", nil, mount, new(*shop), errs.Busy},
		{"application deleted", nil, mount, nil, errs.Busy},
	} {
		l := &Login{Unchanged: func(*state.State) error { return tc.methodError }}
		l.Role.Application = "shop"

		err := l.confirmUnchanged(verified, stateWith(tc.latestApplication), tc.verifiedMount)
		if !errors.Is(err, tc.want) {
			t.Errorf("%s: got error %v, want %v", tc.name, err, tc.want)
		}
		if err != nil && !errs.IsStale(err) {
			t.Errorf("%s: the login won't be evaluated again", tc.name)
		}
	}
}

func TestCheckSessionRenewal(t *testing.T) {
	t.Parallel()
	denying, err := policy.Parse("p", `path "sys/console/*" { capabilities = ["deny"] }`)
	if err != nil {
		t.Fatal(err)
	}
	session := &authstate.Token{Hash: []byte("session"), Path: authstate.SessionPath}
	other := &authstate.Token{Hash: []byte("other")}

	for _, tc := range []struct {
		name            string
		caller, renewed *authstate.Token
		acl             *policy.ACL
		want            string
	}{
		{"own session", session, session, policy.Compile(), ""},
		{"own session, denied", session, session, policy.Compile(denying), "denies console sessions"},
		{"another's session", other, session, policy.Compile(denying), ""},
		{"own token", other, other, policy.Compile(denying), ""},
	} {
		c := &node.Call{Token: tc.caller, Caller: policy.Caller{HasToken: true, ACL: tc.acl}}
		wantRejection(t, tc.name, checkSessionRenewal(c, tc.renewed), tc.want)
	}
}

func TestLoginRenewalLimits(t *testing.T) {
	t.Parallel()
	type settings = authstate.TokenSettings
	token := &authstate.Token{Application: "shop", TTL: 10, Period: 20}

	for _, tc := range []struct {
		name                string
		role                *settings
		ttl, maxTTL, period int64
		wantError           string
	}{
		{"the role's limits", &settings{Application: "shop", TTL: 1, MaxTTL: 2, Period: 3}, 1, 2, 3, ""},
		{"role without limits", &settings{Application: "shop"}, 10, 0, 0, ""},
		{"role deleted", nil, 0, 0, 0, "no longer exists"},
		{"role moved to another application", &settings{Application: "bank"}, 0, 0, 0, "no longer exists"},
	} {
		var role *Role
		if tc.role != nil {
			role = &Role{TokenSettings: *tc.role}
		}

		limits, err := loginRenewalLimits(token, nil, role, stored.Basis{})
		wantRejection(t, tc.name, err, tc.wantError)

		got := [...]int64{limits.ttl, limits.maxTTL, limits.period}
		if want := [...]int64{tc.ttl, tc.maxTTL, tc.period}; got != want {
			t.Errorf("%s: the TTL, max TTL, and period are %d, want %d", tc.name, got, want)
		}
	}
}

func TestRenewalIncrement(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name            string
		period          int64
		path            string
		requested, want time.Duration
		wantWarnings    int
	}{
		{"none requested", 0, "", 0, time.Hour, 0},
		{"whole seconds", 0, "", 1500 * time.Millisecond, time.Second, 0},
		{"periodic, none requested", 60, "", 0, time.Hour, 0},
		{"the period", 60, "", time.Minute, time.Minute, 0},
		{"not the period", 60, "", time.Second, time.Second, 1},
		{"session at its idle limit", 0, authstate.SessionPath, sessionIdleTTL, sessionIdleTTL, 0},
		{"session beyond its idle limit", 0, authstate.SessionPath, 2 * sessionIdleTTL, sessionIdleTTL, 1},
	} {
		c := &node.Call{}
		limits := renewalLimits{ttl: 3600, period: tc.period}

		if got := limits.increment(c, &authstate.Token{Path: tc.path}, tc.requested); got != tc.want {
			t.Errorf("%s: got %s, want %s", tc.name, got, tc.want)
		}
		if warnings := c.Warned(errs.Normal); len(warnings) != tc.wantWarnings {
			t.Errorf("%s: got the warnings %q, want %d", tc.name, warnings, tc.wantWarnings)
		}
	}
}

func TestRenewalGrant(t *testing.T) {
	t.Parallel()
	limits := renewalLimits{maxTTL: 3600, mount: &mounts.Mount{}}

	for _, tc := range []struct {
		name        string
		explicitMax int64
		age, want   time.Duration
		wantError   string
	}{
		{"young", 0, 0, time.Minute, ""},
		{"near the role's max TTL", 0, time.Hour - time.Second, time.Second, ""},
		{"at the role's max TTL", 0, time.Hour, 0, "past the max TTL"},
		{"at the token's explicit max TTL", 60, time.Minute, 0, "past the max TTL"},
	} {
		got, _, err := limits.grant(&authstate.Token{ExplicitMax: tc.explicitMax}, time.Minute, tc.age)
		wantRejection(t, tc.name, err, tc.wantError)
		if got != tc.want {
			t.Errorf("%s: got %s, want %s", tc.name, got, tc.want)
		}
	}
}
