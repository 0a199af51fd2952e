package apitest_test

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/signet-kms/signet/api/apitest"
)

// A backup cannot tell which codes and refresh tokens were used after it. A disaster-recovery restore
// therefore ends every family. Clients and consent stay, unless the tombstones show a withdrawal.
func TestDisasterRestoreEndsFamiliesAndKeepsGrants(t *testing.T) {
	skipIfShort(t, needsProcesses)
	t.Parallel()
	c := apitest.NewCluster(t, 1, apitest.Durability("os"))
	old := guardIssuer(c.Nodes[0])
	login := guardAsRoot("jwt/grant/acme/access", object{"client_id": "shop", "sub": "ann", "scope": "orders:write", "claims": object{"role": "clerk"}})
	code := guardCode(t, old, "ann")
	unused, used := login.granted(t, old), login.granted(t, old)
	withdrawn := guardLogin("shop", "bob").granted(t, old)
	before := guardGrants(old, "ann")
	if len(before) != 1 || fmt.Sprint(before[0]["refresh_tokens"]) != "2" {
		t.Fatalf("want one grant with two refresh tokens, got %v", before)
	}
	backup := writeFile(t, filepath.Join(t.TempDir(), "b.snapshot"), save(t, old))
	later := guardRefresh("shop", used.refresh).granted(t, old)
	old.Must("jwt/revoke/acme", object{"sub": "bob", "client_id": "shop"})
	tombstones := writeFile(t, filepath.Join(t.TempDir(), "t.tombstones"), tombstonesOf(t, old))
	old.Stop()

	back := c.Add("back", apitest.Durability("os"))
	back.RestoreFrom(old, backup, "--tombstones", tombstones)
	back.Must("sys/storage/raft/restored/enable", object{"name": "acme"})

	before[0]["refresh_tokens"], before[0]["logins"] = 0, []any{}
	if after := guardGrants(back, "ann"); fmt.Sprint(after) != fmt.Sprint(before) {
		t.Errorf("want the grants %v, got %v", before, after)
	}
	if grants := guardGrants(back, "bob"); len(grants) != 0 {
		t.Errorf("a withdrawn grant is back: %v", grants)
	}
	guardWantReason(t, back, "revoked", withdrawn.access)

	// A new login works at the restored client, and revives none of the user's earlier ones.
	fresh := login.granted(t, back)
	guardExchange("shop", code, guardRedirect, guardVerifier).refused(t, back, "invalid_grant")
	for _, got := range []guardTokens{unused, used, later, withdrawn} {
		guardRefresh("shop", got.refresh).refused(t, back, "invalid_grant")
	}
	guardWantReason(t, back, "", guardRefresh("shop", fresh.refresh).granted(t, back).access)
}
