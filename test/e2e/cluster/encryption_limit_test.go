//go:build slow

package cluster_test

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/raftstore/testhook"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// The nodes of this test count each encryption half a million times, so that it can reach the limits.
const (
	encryptionWeight = 1 << 19
	encryptionLimit  = keystate.MaxEncryptions / encryptionWeight
	rotateThreshold  = keystate.RotateEncryptions / encryptionWeight
	encryptionBlock  = 32
)

// encryptions tallies the results of concurrent clients that use one key on all nodes.
type encryptions struct {
	mu    sync.Mutex
	made  map[int]int // key version → successful encryptions
	spent int         // number of requests refused because the key version reached its encryption limit
	other []string    // all other errors
}

// encrypt runs clients that send batches of the given size to all nodes. Each client stops when the
// key reaches its encryption limit, or has been rotated to at least the version last, which is 0 for a key that cannot rotate.
func encrypt(ctx context.Context, c *apitest.Cluster, key string, many, last int) *encryptions {
	var batch []object
	for range many {
		batch = append(batch, object{"plaintext": fixture.Base64("hi")})
	}
	done := &encryptions{made: map[int]int{}}
	var wg sync.WaitGroup
	for _, n := range c.Nodes {
		for range 2 {
			wg.Go(func() {
				for ctx.Err() == nil {
					r, err := n.SendContext(ctx, "POST", "transit/encrypt/"+key, c.Nodes[0].Root(), object{"batch_input": batch})
					if err == nil && (r.Status == 200 || r.Status == 400) && done.note(r, last) {
						return
					}
					time.Sleep(done.pause(last))
				}
			})
		}
	}
	wg.Wait()
	return done
}

// pause returns how long a client waits between requests. In real use, the second half of a version's limit
// lasts for hours. At full speed, these clients would use it up in a second, but a rotation right after a failover waits
// longer than that for the old leader's leases to expire. So they slow down while a rotation is due.
func (e *encryptions) pause(last int) time.Duration {
	e.mu.Lock()
	defer e.mu.Unlock()
	if last > 0 && e.made[len(e.made)] >= rotateThreshold {
		return time.Second
	}
	return 10 * time.Millisecond // avoids spinning while the node is down or has no leader
}

// note tallies a response and reports whether the client should stop.
func (e *encryptions) note(r apitest.Reply, last int) (over bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	results, _ := r.At("data", "batch_results").([]any)
	for _, one := range results {
		item, _ := one.(map[string]any)
		text, _ := item["ciphertext"].(string)
		number, _, _ := strings.Cut(strings.TrimPrefix(text, "vault:v"), ":")
		switch v, err := strconv.Atoi(number); {
		case err == nil:
			e.made[v]++
			over = over || last > 0 && v >= last
		case item["code"] == "encryptions_spent":
			e.spent++
			over = true
		default:
			e.other = append(e.other, fmt.Sprint(item))
		}
	}
	return over
}

// Three nodes encrypt with one key concurrently. Each node reserves its encryptions in advance, so
// together they never exceed a key version's encryption limit. When a version nears that limit, the
// key is rotated exactly once, and early enough that no request is refused. This holds even if the
// leader is killed.
func TestEncryptionLimitHoldsAcrossNodes(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3, apitest.Limit(testhook.EncryptionBlock, encryptionBlock*encryptionWeight), apitest.Limit(testhook.EncryptionsPerBlock, encryptionBlock))
	root := c.Nodes[0].Root()
	ctx, stop := context.WithTimeout(t.Context(), 2*time.Minute)
	defer stop()

	// An imported key does not rotate automatically, so it reaches its encryption limit.
	o := fixture.NewImporter(t, c.Leader())
	c.Leader().Must("transit/keys/from-elsewhere/import", object{"type": "aes256-gcm96", "ciphertext": o.Wrapped(fixture.RandomBytes(32))})
	done := encrypt(ctx, c, "from-elsewhere", 200, 0)
	if made := done.made[1]; made > encryptionLimit || made < encryptionLimit-encryptionBlock || done.spent == 0 || len(done.other) > 0 {
		t.Errorf("%d encryptions of %d, %d refused, %v", made, encryptionLimit, done.spent, done.other)
	}

	c.Leader().Must("transit/keys/box", object{"type": "aes256-gcm96"})
	latest := func() int {
		r, err := c.Nodes[0].Send("GET", "transit/keys/box", root, nil)
		if err != nil || r.Status != 200 {
			return 0
		}
		return int(apitest.Number(t, r, "data", "latest_version"))
	}
	const last = 4
	ended := make(chan *encryptions, 1)
	go func() { ended <- encrypt(ctx, c, "box", 20, last) }()
	c.Eventually("the key rotates", func() bool { return latest() >= 2 })
	leader := c.Leader()
	leader.Kill()
	leader.Start()
	c.Unseal(leader)
	done = <-ended
	if ctx.Err() != nil {
		t.Fatalf("version %d is not reached: %v", last, done.made)
	}
	if done.spent > 0 || len(done.other) > 0 {
		t.Errorf("%d encryptions were refused as too many, others as %v", done.spent, done.other)
	}

	booked, total := map[int]int{}, 0
	for _, n := range c.Nodes {
		records, err := n.Audit()
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range records {
			if r.Operation == "transit/reserve-encryptions" && r.Type == "intent" && r.Key == "box" {
				count, _ := strconv.Atoi(r.Fields["count"])
				booked[int(r.KeyVersion)] += count / encryptionWeight
				total += count / encryptionWeight
			}
		}
	}
	for v, made := range done.made {
		if made > booked[v] || made > encryptionLimit {
			t.Errorf("%d encryptions under version %d, of which %d were booked", made, v, booked[v])
		}
	}
	if got := latest(); got > 1+total/rotateThreshold {
		t.Errorf("%d versions for %d encryptions that were booked: one was rotated twice", got, total)
	}
	t.Logf("made %v, booked %v", done.made, booked)
}
