//go:build slow

package keys_test

import (
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

func TestCompromiseRecordsTheActivatedVersion(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	wantActivated := func(r apitest.Reply, want string) {
		t.Helper()
		records := fixture.Records(t, n, fixture.OfRequest(apitest.WantStatus(t, r, 200)))
		if len(records) != 2 {
			t.Fatalf("got %d records, want an intent and an outcome", len(records))
		}
		if got := records[1].Fields["activated_version"]; got != want {
			t.Errorf("activated_version is %q, want %q", got, want)
		}
	}

	n.Must("transit/keys/web", object{"type": "ed25519"})
	n.Must("transit/keys/web/config", object{"rotation_lead_time": "1h"})
	n.Must("transit/keys/web/rotate", nil)
	wantActivated(fixture.SetVersionState(n, "web", 1, "compromised"), "2")
	n.Must("transit/keys/web/rotate", nil)
	wantActivated(fixture.SetVersionState(n, "web", 3, "compromised"), "") // it was only pending
	wantActivated(fixture.SetVersionState(n, "web", 2, "compromised"), "") // nothing can take over

	compromise := func(version string) apitest.Reply {
		kid := n.Get("transit/keys/acme", n.Root()).Text("data", "keys", version, "kid")
		return n.Must("jwt/compromise/acme", object{"kid": kid})
	}
	n.Must("jwt/issuers/acme", object{"issuer": "https://acme.example"})
	wantActivated(compromise("1"), "2") // a generated version
	n.Must("jwt/rotate/acme", nil)
	wantActivated(compromise("2"), "3") // the pending version
	n.Must("jwt/rotate/acme", nil)
	wantActivated(compromise("4"), "")
}
