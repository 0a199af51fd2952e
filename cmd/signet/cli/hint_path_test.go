package cli

import (
	"testing"

	"github.com/signet-kms/signet/client"
)

func TestKeyOfAPath(t *testing.T) {
	t.Parallel()
	for path, want := range map[string]KeyPath{
		"transit/keys":             {"transit", "keys", "", ""},
		"transit/keys/web":         {"transit", "keys", "web", ""},
		"transit/keys/web/config":  {"transit", "keys", "web", "config"},
		"team/eu/sign/web":         {"team/eu", "sign", "web", ""},
		"keys/keys/keys":           {"keys", "keys", "keys", ""},
		"sign/verify/web":          {"sign", "verify", "web", ""},
		"sys/keys/web":             {},
		"auth/token/sign":          {},
		"transit":                  {},
		"":                         {},
		"sys/policies/acl/encrypt": {},
	} {
		if got := parseKeyPath(path); got != want {
			t.Errorf("%s: %+v, want %+v", path, got, want)
		}
	}
	if got := parseKeyPath("eu/keys").Args("--x"); got != "NAME --x --mount eu" {
		t.Errorf("args %q", got)
	}
}

func TestWrappingOwnersNeedSudo(t *testing.T) {
	t.Parallel()
	for want, err := range map[string]*client.Error{
		"read and sudo":   {Method: "GET", Path: "sys/wrapping/owners"},
		"delete and sudo": {Method: "DELETE", Path: "sys/wrapping/owners/abc"},
	} {
		if got := capability(err); got != want {
			t.Errorf("%s needs %s, want %s", err.Path, got, want)
		}
	}
}
