package external

import (
	"errors"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stored"
)

func TestSharedRules(t *testing.T) {
	t.Parallel()
	open := &authstate.ExternalRole{}
	boundTo := func(cidr string) *authstate.ExternalRole {
		return &authstate.ExternalRole{TokenSettings: authstate.TokenSettings{TokenCIDRs: []string{cidr}}}
	}
	elsewhere := boundTo("192.0.2.0/24")
	closed := boundTo("192.0.2.0/24")
	closed.Closed = true

	withMeta := func(value string) Verify {
		return func(*Attempt) *Identity { return &Identity{Meta: map[string]string{"k": value}} }
	}
	accepts := withMeta("v")
	tooLarge := withMeta(strings.Repeat("v", maxMetadata))
	leaksToken := withMeta(credential.NewToken(make(stored.Secret, 32)).Reveal())
	staysSilent := func(*Attempt) *Identity { return nil }
	failsButReturns := func(a *Attempt) *Identity {
		a.Report(Failed("own", errs.LoginRefused, "failed"))
		return &Identity{}
	}

	for _, tc := range []struct {
		name       string
		role       *authstate.ExternalRole
		verify     Verify
		explain    bool
		wantFailed string
		wantTold   error
	}{
		{"accepted", open, accepts, false, "", nil},
		{"no identity and no failure", open, staysSilent, false, "credential", errs.LoginDenied},
		{"an identity without a role", nil, accepts, false, "credential", errs.LoginDenied},
		{"an identity after a failure", open, failsButReturns, false, "own", errs.LoginRefused},
		{"closed", closed, accepts, false, "closed", errs.LoginDenied},
		{"the method's failure comes first", closed, failsButReturns, true, "own closed", errs.LoginRefused},
		{"allowed address", boundTo("10.0.0.0/8"), accepts, false, "", nil},
		{"other address", elsewhere, tooLarge, false, "address", errs.LoginDenied},
		{"an explanation ignores the address", elsewhere, accepts, true, "", nil},
		{"largest metadata", open, withMeta(strings.Repeat("v", maxMetadata-1)), false, "", nil},
		{"larger metadata", open, tooLarge, false, "metadata", errs.LoginRefused},
		{"a token in the metadata", open, leaksToken, false, "metadata", errs.LoginRefused},
	} {
		c := &node.Call{Origin: node.Origin{Remote: "10.1.2.3"}}
		a := &Attempt{Call: c, Role: tc.role, Explain: tc.explain}
		id := a.run(tc.verify)

		var listed []string
		for _, check := range a.checks {
			listed = append(listed, check.Rule)
		}
		if got := strings.Join(listed, " "); got != tc.wantFailed {
			t.Errorf("%s: the listed rules are %q, want %q", tc.name, got, tc.wantFailed)
		}
		if !errors.Is(a.refusal, tc.wantTold) {
			t.Errorf("%s: the client is told %v, want %v", tc.name, a.refusal, tc.wantTold)
		}
		if got, want := id != nil, tc.wantTold == nil; got != want {
			t.Errorf("%s: has an identity: %v, want %v", tc.name, got, want)
		}
	}
}

func TestConfirmUnchanged(t *testing.T) {
	t.Parallel()
	role := &authstate.ExternalRole{Name: "m/web"}
	config := &authstate.ExternalConfig{Mount: "m"}

	for _, tc := range []struct {
		name         string
		latestRole   *authstate.ExternalRole
		latestConfig *authstate.ExternalConfig
		want         error
	}{
		{"unrelated write", role, config, nil},
		{"role written", new(*role), config, errs.Busy},
		{"role deleted", nil, config, errs.Busy},
		{"settings written", role, new(*config), errs.Busy},
	} {
		latest := state.New()
		btree.Edit(new(btree.Batch), &latest.ExternalConfigTree).Insert([]byte("m"), tc.latestConfig)
		if tc.latestRole != nil {
			btree.Edit(new(btree.Batch), &latest.ExternalRoleTree).Insert([]byte(role.Name), tc.latestRole)
		}

		a := &Attempt{Mount: &mounts.Mount{UUID: "m"}, Role: role, Config: config}
		if err := a.confirmUnchanged(latest); !errors.Is(err, tc.want) {
			t.Errorf("%s: got error %v, want %v", tc.name, err, tc.want)
		}
	}
}

func TestLoosened(t *testing.T) {
	t.Parallel()
	exact := func(values ...string) Binding { return Binding{Name: "names", Values: values} }
	glob := func(values ...string) Binding { return Binding{Name: "names", Values: values, Glob: true} }

	for _, tc := range []struct {
		name      string
		old, next Binding
		want      bool
	}{
		{"same", exact("a"), exact("a"), false},
		{"value removed", exact("a", "b"), exact("a"), false},
		{"value added", exact("a"), exact("a", "b"), true},
		{"newly bound", exact(), exact("a"), false},
		{"no longer bound", exact("a"), exact(), true},
		{"narrower glob", glob("a*"), glob("ab*"), false},
		{"wider glob", glob("ab*"), glob("a*"), true},
		{"a literal star becomes a glob", exact("a*"), glob("a*"), true},
		{"a glob without a star", exact("a"), glob("a"), false},
	} {
		if got := loosened([]Binding{tc.old}, []Binding{tc.next}) != nil; got != tc.want {
			t.Errorf("%s: got %v, want %v", tc.name, got, tc.want)
		}
	}
}

func TestNarrowsTrust(t *testing.T) {
	t.Parallel()
	type config = authstate.JWTConfig
	for _, tc := range []struct {
		name      string
		old, next *config
		want      bool
	}{
		{"first settings", nil, &config{Issuer: "a"}, false},
		{"same issuer", &config{Issuer: "a"}, &config{Issuer: "a/"}, false},
		{"other issuer", &config{Issuer: "a"}, &config{Issuer: "b"}, true},
		{"key added", &config{Keys: []string{"a"}}, &config{Keys: []string{"a", "b"}}, false},
		{"key removed", &config{Keys: []string{"a", "b"}}, &config{Keys: []string{"a"}}, true},
		{"first client", &config{}, &config{ClientID: "a"}, false},
		{"other client", &config{ClientID: "a"}, &config{ClientID: "b"}, true},
		{"algorithms restricted", &config{}, &config{Algs: []string{"ES256"}}, true},
		{"algorithms no longer restricted", &config{Algs: []string{"ES256"}}, &config{}, false},
		{"algorithm added", &config{Algs: []string{"ES256"}}, &config{Algs: []string{"ES256", "RS256"}}, false},
		{"algorithm replaced", &config{Algs: []string{"ES256"}}, &config{Algs: []string{"RS256"}}, true},
	} {
		if got := narrowsTrust(tc.old, tc.next); got != tc.want {
			t.Errorf("%s: got %v, want %v", tc.name, got, tc.want)
		}
	}
}
