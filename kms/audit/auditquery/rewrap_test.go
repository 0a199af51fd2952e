package auditquery_test

import (
	"testing"

	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/transit"
)

func TestRewrapRecordsTheVersionsThatDecrypted(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	key := engine(n, "team", "aes256-gcm96")
	var old []transit.Item // of the versions 1 to 3
	for range 3 {
		sealed, err := n.Transit.Encrypt(n.RootCall("team/encrypt/web"), key, []transit.Item{{Input: kmstest.Field("a")}}, false)
		n.Succeeds(err)
		old = append(old, transit.Item{Ciphertext: sealed[0].Text})
		_, err = n.Transit.RotateKey(t.Context(), n.RootCall("team/keys/web/rotate"), key)
		n.Succeeds(err)
	}
	rewrap := func(items ...transit.Item) {
		_, err := n.Transit.Rewrap(n.RootCall("team/rewrap/web"), key, items, len(items) > 1)
		n.Succeeds(err)
	}
	rewrap(old[0])
	rewrap(old[0], transit.Item{Ciphertext: "junk"}, old[0])
	wantCount(n, "operation=transit/rewrap&key_version=2", 0, "")
	rewrap(old[2], old[1])
	wantCount(n, "operation=transit/rewrap&kid="+kidAt(n, "team"), 3, "")
	wantCount(n, "operation=transit/rewrap&key_version=2", 0, "rewraps")
	wantCount(n, "operation=transit/rewrap&key_version=3", 0, "rewraps")
}
