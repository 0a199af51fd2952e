package authstate

import (
	"testing"

	"github.com/signet-kms/signet/kms/state/mounts"
)

func TestGrants(t *testing.T) {
	t.Parallel()
	type role = TokenSettings
	wide := []string{"10.0.0.0/8"}
	narrow := []string{"10.1.0.0/16"}
	application := &Application{Policies: []string{"shop"}}

	for _, tc := range []struct {
		name   string
		role   role
		secret *SecretID
		token  Token
		want   bool
	}{
		{"no limits", role{}, nil, Token{TTL: 60}, true},
		{"all policies", role{Policies: []string{"A"}}, nil, Token{Policies: []string{"a", "default", "shop"}}, true},
		{"policy removed", role{}, nil, Token{Policies: []string{"a"}}, false},
		{"default removed", role{NoDefault: true}, nil, Token{Policies: []string{"default"}}, false},

		{"within the role's addresses", role{TokenCIDRs: wide}, nil, Token{BoundCIDRs: narrow}, true},
		{"addresses narrowed", role{TokenCIDRs: narrow}, nil, Token{BoundCIDRs: wide}, false},
		{"addresses newly bound", role{TokenCIDRs: wide}, nil, Token{}, false},
		{"within the secret ID's addresses", role{}, &SecretID{TokenCIDRs: wide}, Token{BoundCIDRs: wide}, true},
		{"beyond the secret ID's addresses", role{}, &SecretID{TokenCIDRs: narrow}, Token{BoundCIDRs: wide}, false},

		{"at every limit", role{TTL: 60, MaxTTL: 60, ExplicitMax: 60}, nil, Token{TTL: 60, ExplicitMax: 60}, true},
		{"TTL lowered", role{TTL: 59}, nil, Token{TTL: 60}, false},
		{"max TTL lowered", role{MaxTTL: 59}, nil, Token{TTL: 60}, false},
		{"explicit max TTL set", role{ExplicitMax: 60}, nil, Token{TTL: 60}, false},
		{"TTL beyond the explicit max TTL", role{ExplicitMax: 59}, nil, Token{TTL: 60, ExplicitMax: 59}, false},
		{"a period replaces the TTL", role{TTL: 1, Period: 60}, nil, Token{TTL: 60, Period: 60}, true},
		{"period lowered", role{Period: 59}, nil, Token{TTL: 59, Period: 60}, false},
		{"TTL beyond the period", role{Period: 59}, nil, Token{TTL: 60, Period: 59}, false},
		{"period set", role{Period: 60}, nil, Token{TTL: 60}, false},
		{"period removed", role{}, nil, Token{TTL: 60, Period: 60}, false},

		{"same uses", role{Uses: 2}, nil, Token{Uses: 2}, true},
		{"uses lowered", role{Uses: 1}, nil, Token{Uses: 2}, false},
		{"uses newly limited", role{Uses: 1}, nil, Token{}, false},
	} {
		if got := tc.role.Grants(application, tc.secret, &tc.token); got != tc.want {
			t.Errorf("%s: got %v, want %v", tc.name, got, tc.want)
		}
	}
}

func TestStillAccepts(t *testing.T) {
	t.Parallel()
	const now = 100
	hash := []byte("hash")

	for _, tc := range []struct {
		name   string
		role   AppRole
		hash   []byte
		secret *SecretID
		want   bool
	}{
		{"unchanged", AppRole{RoleID: "id"}, hash, &SecretID{Expire: now + 1}, true},
		{"role ID changed", AppRole{RoleID: "other"}, hash, &SecretID{}, false},
		{"secret ID destroyed", AppRole{RoleID: "id"}, hash, nil, false},
		{"secret ID expired", AppRole{RoleID: "id"}, hash, &SecretID{Expire: now}, false},
		{"no secret ID needed", AppRole{RoleID: "id", NoSecretID: true}, nil, nil, true},
		{"secret ID now needed", AppRole{RoleID: "id"}, nil, nil, false},
		{"secret ID no longer needed", AppRole{RoleID: "id", NoSecretID: true}, hash, nil, false},
	} {
		if got := tc.role.stillAccepts("id", tc.hash, tc.secret, now); got != tc.want {
			t.Errorf("%s: got %v, want %v", tc.name, got, tc.want)
		}
	}
}

func TestVerifiedUnder(t *testing.T) {
	t.Parallel()
	login := &LoginExternal{RoleIndex: 5, ConfigIndex: 3, Token: Token{Path: "auth/ci/login"}}

	for _, tc := range []struct {
		name   string
		role   ExternalRole
		path   string
		config *ExternalConfig
		want   bool
	}{
		{"unchanged", ExternalRole{Index: 5}, "auth/ci/", &ExternalConfig{Index: 3}, true},
		{"role written", ExternalRole{Index: 6}, "auth/ci/", &ExternalConfig{Index: 3}, false},
		{"role closed", ExternalRole{Index: 5, Closed: true}, "auth/ci/", &ExternalConfig{Index: 3}, false},
		{"mount moved", ExternalRole{Index: 5}, "auth/cd/", &ExternalConfig{Index: 3}, false},
		{"settings written", ExternalRole{Index: 5}, "auth/ci/", &ExternalConfig{Index: 6}, false},
		{"settings gone", ExternalRole{Index: 5}, "auth/ci/", nil, false},
	} {
		if got := login.verifiedUnder(&tc.role, &mounts.Mount{Path: tc.path}, tc.config); got != tc.want {
			t.Errorf("%s: got %v, want %v", tc.name, got, tc.want)
		}
	}
}
