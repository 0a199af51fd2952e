package changes

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/settings"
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
		"secret":        "(secret)",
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
