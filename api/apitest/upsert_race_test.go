package apitest_test

import (
	"fmt"
	"sync"
	"testing"

	"github.com/signet-kms/signet/api/apitest"
)

// All nodes create the same key at once. One key results, and it decrypts every ciphertext.
func TestUpsertsThroughAllNodesMakeOneKey(t *testing.T) {
	skipIfShort(t, needsCluster)
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	leader := c.Leader()
	leader.Must("transit/config/keys", object{"disable_upsert": false})
	nodes := append(c.Followers(), leader)
	for round := range 5 {
		name := fmt.Sprint("key", round)
		replies := make([]apitest.Reply, len(nodes))
		var wg sync.WaitGroup
		for i, n := range nodes {
			wg.Go(func() {
				replies[i] = n.DoRetrying("POST", "transit/encrypt/"+name, leader.Root(), object{"plaintext": "aGk="})
			})
		}
		wg.Wait()
		for _, r := range replies {
			ciphertext := wantStatus(t, r, 200).Text("data", "ciphertext")
			if back := leader.DoRetrying("POST", "transit/decrypt/"+name, leader.Root(), object{"ciphertext": ciphertext}); back.Text("data", "plaintext") != "aGk=" {
				t.Errorf("%s: %s", name, back)
			}
		}
	}
}
