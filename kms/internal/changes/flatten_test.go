package changes

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/settings"
	"github.com/signet-kms/signet/kms/state/stored"
)

func TestFlatten(t *testing.T) {
	t.Parallel()
	type request struct {
		Unset   wire.Bool      `json:"unset"`
		Off     wire.Bool      `json:"off" default:"true"`
		Empty   []string       `json:"empty" api:"zero"`
		Ignored wire.String    `json:"ignored" api:"compat"`
		TTL     wire.Duration  `json:"ttl"`
		Secret  wire.Secret    `json:"secret"`
		ID      wire.String    `json:"id" api:"hmac"`
		URL     wire.String    `json:"jwks_url"`
		CA      wire.String    `json:"ca"`
		Claims  map[string]any `json:"claims"`
	}
	data := map[string]any{
		"unset":      false,
		"off":        false,
		"empty":      []string{},
		"ignored":    "x",
		"undeclared": "x",
		"ttl":        90,
		"secret":     "x",
		"id":         "x",
		"jwks_url":   "https://idp.example/keys?api_key=x",
		"ca":         "-----BEGIN damaged",
		"claims": map[string]any{
			"list":   []any{"a", "b, c", "1", int64(9007199254740993)},
			"pasted": "sgt." + strings.Repeat("a", 43),
		},
	}
	want := map[string]string{
		"off":           "false",
		"empty":         "[]",
		"ttl":           "1m30s",
		"secret":        "HMAC",
		"id":            "HMAC",
		"jwks_url":      "https://idp.example/keys?HMAC",
		"ca":            Fingerprint([]byte("-----BEGIN damaged")),
		"claims.list":   `a, "b, c", "1", 9007199254740993`,
		"claims.pasted": "[redacted]",
	}

	hash := func(_, _, _ string) string { return "HMAC" }
	got := flattenObject(Object{Declared: settings.For[request](), Data: data}, hash)
	if diff := cmp.Diff(want, got.values); diff != "" {
		t.Errorf("settings (-want +got):\n%s", diff)
	}
}

func TestCredentialsInURLsAreHidden(t *testing.T) {
	t.Parallel()
	f := &flattened{hash: func(_, _ string) string { return "HMAC" }}
	for _, tc := range []struct{ name, text, want string }{
		{"description", "see https://key@a.example/x?token=t now", "see https://HMAC@a.example/x?HMAC now"},
		{"description", "why? ask bo@a.example", "why? ask bo@a.example"},
		{"owner", "postgres://bo:p@ss@db.example/x", "postgres://HMAC@db.example/x"},
		{"bound_subject", "ssh://git@a.example:22/x@main", "ssh://HMAC@a.example:22/x@main"},
		{"redirect_uris", "https://a.example:8443/?tenant=a", "https://a.example:8443/?HMAC"},
	} {
		if got := f.hideInText(tc.name, tc.text); got != tc.want {
			t.Errorf("%s %q is recorded as %q, want %q", tc.name, tc.text, got, tc.want)
		}
	}
}

func TestReplacedSecretIsADifference(t *testing.T) {
	t.Parallel()
	recorded := func(secret string) string {
		object := Object{
			Declared: settings.For[wire.JWTAuthConfigRequest](),
			More:     map[string]any{"oidc_client_secret": Secret(stored.Secret(secret))},
		}
		hash := func(_, _, value string) string { return "HMAC of " + value }
		return flattenObject(object, hash).values["oidc_client_secret"]
	}

	if got := recorded(""); got != "" {
		t.Errorf("an unset secret is recorded as %q", got)
	}
	if got := recorded("old"); got == recorded("new") {
		t.Errorf("both secrets are recorded as %q", got)
	}
}
