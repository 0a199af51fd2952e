//go:build slow

package keys_test

import (
	"fmt"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// wantValue checks one value below a response's data.
func wantValue(t *testing.T, r apitest.Reply, want any, path ...string) {
	t.Helper()
	got := r.At(append([]string{"data"}, path...)...)
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("%v is %v, want %v", path, got, want)
	}
}

func TestPlainReadWithholdsCompromisedKeys(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	chain := fixture.CertifiedKey(t, n, "web")
	n.Must("transit/keys/web/set-certificate", object{"certificate_chain": chain})
	public := n.Get("transit/keys/web", n.Root()).Text("data", "keys", "1", "public_key")
	if public == "" {
		t.Fatal("the active version has no public key")
	}

	for _, state := range []string{"compromised", "destroyed"} {
		n.Must("transit/keys/web/state", object{"version": 1, "state": state})
		plain := n.Get("transit/keys/web", n.Root())
		wantValue(t, plain, "", "keys", "1", "public_key")
		wantValue(t, plain, "", "keys", "1", "certificate_chain")
		wantValue(t, plain, state, "keys", "1", "state")

		for _, query := range []string{"limit=100", "version=1", "after=0"} {
			wantValue(t, n.Get("transit/keys/web?"+query, n.Root()), public, "keys", "1", "public_key")
		}
	}
}

func TestLatestIsSigningChangesOnlyPlainReads(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"))
	n.Must("transit/keys/web", object{"type": "ed25519"})
	n.Must("transit/keys/web/config", object{"rotation_lead_time": "1h"})
	n.Must("transit/keys/web/rotate", nil)
	wantValue(t, n.Get("transit/keys/web", n.Root()), 2, "latest_version")

	wantValue(t, n.Must("transit/keys/web/config", object{"latest_is_signing": true}), 2, "latest_version")
	wantValue(t, n.Get("transit/keys/web?limit=100", n.Root()), 2, "latest_version")
	plain := n.Get("transit/keys/web", n.Root())
	wantValue(t, plain, 1, "latest_version")
	wantValue(t, plain, "pending", "keys", "2", "state")
	if warnings := n.Must("transit/keys/web/config", plain.At("data")).At("warnings"); warnings != nil {
		t.Errorf("writing the read back warned: %v", warnings)
	}

	// With more than 100 versions, a read has only the newest two, and neither of them signs.
	for version := 2; version <= 100; version++ {
		n.Must("transit/keys/web/state", object{"version": version, "state": "destroyed"})
		n.Must("transit/keys/web/rotate", nil)
	}
	plain = n.Get("transit/keys/web", n.Root())
	wantValue(t, plain, 1, "latest_version")
	wantValue(t, plain, "active", "keys", "1", "state")

	n.Must("transit/keys/web/config", object{"latest_is_signing": false})
	wantValue(t, n.Get("transit/keys/web", n.Root()), 101, "latest_version")
}
