//go:build slow

package backup_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// fillState writes large policies until a restore of the node's state takes at least the given
// number of pieces. A piece is the 256 KiB unit in which a restore passes through the raft log.
func fillState(n *apitest.Node, pieces int) {
	text := `path "a" { capabilities = ["read"] }` + "\n#" + strings.Repeat("x", 60<<10)
	for i := range pieces*256/60 + 1 {
		n.Must(fmt.Sprintf("sys/policies/acl/long-%d", i), object{"policy": text})
	}
}

// stagedPieces returns the number of restore pieces staged on a node, or 0 if no restore is in
// progress.
func stagedPieces(n *apitest.Node) int {
	r, err := n.Send("GET", "sys/storage/raft/snapshot-status", n.Root(), nil)
	if err != nil {
		return 0
	}
	var pieces int
	_, _ = fmt.Sscan(fmt.Sprint(r.At("data", "restoring", "pieces")), &pieces)
	return pieces
}

// A node is killed while a restore is being staged or committed. The restore must be atomic,
// identical on every node, and consistent with the response to the caller.
func TestRestoreIsAtomicAcrossKills(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3, apitest.Clocked())
	root := c.Nodes[0].Root()
	fillState(c.Leader(), 16)
	c.Leader().Must("sys/policies/acl/lost", object{"policy": `path "a" { capabilities = ["read"] }`})
	raw := fixture.SaveBackup(t, c.Leader())
	for round, kill := range []struct {
		when int  // a node is killed once this many pieces of the backup have been uploaded
		here bool // true kills the follower that received the request; false kills the leader
	}{{when: 4}, {when: 16}, {when: 3, here: true}} {
		leader, from := c.Leader(), c.Followers()[0]
		victim := leader
		if kill.here {
			victim = from
		}
		if r := leader.DoRetrying("DELETE", "sys/policies/acl/lost", root, nil); r.Status != 204 {
			t.Fatal(r)
		}
		token := from.NewToken("default")
		before := generation(from)
		if !strings.ContainsAny(before, "0123456789") {
			t.Fatalf("the generation is %s", before)
		}
		outcome, began := make(chan error, 1), time.Now()
		go func() {
			_, err := from.Client(root).Raft().Restore(context.Background(), bytes.NewReader(raw), client.RestoreOptions{Force: true})
			outcome <- err
		}()
		end := time.Now().Add(poll.Timeout)
		for most := 0; time.Now().Before(end); time.Sleep(time.Millisecond) {
			now := stagedPieces(from)
			if most = max(most, now); now >= kill.when || most > 0 && now == 0 || len(outcome) > 0 {
				break
			}
		}
		victim.Kill()
		err := <-outcome
		victim.Start()
		c.Unseal(victim)
		c.Settle()
		did := generation(c.Leader()) != before
		if err == nil && !did || err != nil && did && !errors.Is(err, client.ErrOutcomeUnknown) && !strings.Contains(fmt.Sprint(err), "may or may not") && !strings.Contains(fmt.Sprint(err), "outcome") {
			t.Errorf("round %d: the restore was done: %t, and the caller was told %v", round, did, err)
		}
		t.Logf("round %d: done: %t, told: %v", round, did, err)
		for _, n := range c.Nodes {
			policy, alive := n.DoRetrying("GET", "sys/policies/acl/lost", root, nil).Status == 200, n.DoRetrying("GET", "auth/token/lookup-self", token, nil).Status == 200
			if policy != did || alive == did || generation(n) != generation(c.Leader()) {
				t.Errorf("round %d: on %s the policy is there: %t, and the token made since: %t; the restore was done: %t", round, n.ID(), policy, alive, did)
			}
		}
		fixture.SameOnAll(t, c)
		c.Settle()
		if stagedPieces(c.Leader()) > 0 {
			// An abandoned restore blocks new ones for 15 s. On a busy machine, the restart can take longer.
			if r := c.Leader().Post(fixture.RestorePath+"-force", root, raw); r.Status != 200 || time.Since(began) < 15*time.Second {
				apitest.WantError(t, r, 503, "overloaded")
			}
			for _, n := range c.Nodes {
				n.SetClock(time.Duration(round+1) * 16 * time.Second)
			}
			apitest.WantStatus(t, c.Leader().DoRetrying("POST", fixture.RestorePath+"-force", root, raw), 200)
		}
	}
}

// Concurrent restores either run in sequence or are refused as overloaded. All nodes end in the
// same state.
func TestTwoRestoresAtOnce(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	root := c.Nodes[0].Root()
	fillState(c.Leader(), 4)
	raw := fixture.SaveBackup(t, c.Leader())
	outcomes := make(chan apitest.Reply, 3)
	for _, n := range c.Nodes {
		go func() {
			r, err := n.Send("POST", fixture.RestorePath+"-force", root, raw)
			if err != nil {
				t.Error(err)
			}
			outcomes <- r
		}()
	}
	done := 0
	for range c.Nodes {
		switch r := <-outcomes; {
		case r.Status == 200:
			done++
		case r.Status == 503 && r.Code() == "overloaded":
		default:
			t.Errorf("%s", r)
		}
	}
	if got := generation(c.Leader()); done == 0 || got != fmt.Sprint(done) {
		t.Errorf("%d were done, and the generation is %s", done, got)
	}
	fixture.SameOnAll(t, c)
	c.Settle()
}

// A restore has no effect if the client disconnects before the upload completes.
func TestAbortedRestoreUploadHasNoEffect(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	fillState(n, 6)
	raw := fixture.SaveBackup(t, n)
	token := n.NewToken("default")
	ctx, cancel := context.WithCancel(t.Context())
	if _, err := n.Client(n.Root()).Raft().Restore(ctx, &cutReader{raw: raw[:len(raw)/2], end: cancel}, client.RestoreOptions{}); err == nil || strings.Contains(err.Error(), "may or may not") {
		t.Errorf("a body that did not get there: %v", err)
	}
	if got := generation(n); got != "0" {
		t.Errorf("the generation is %s", got)
	}
	apitest.WantStatus(t, n.Get("auth/token/lookup-self", token), 200)
	poll.Eventually(t, "the node has noticed the abort, and takes the next restore", func() bool { return fixture.RestoreBackup(n, raw).Status == 200 })
}

// cutReader simulates an interrupted upload. Once its bytes run out, it runs a callback and returns
// an error.
type cutReader struct {
	raw []byte
	end func()
}

func (c *cutReader) Read(p []byte) (int, error) {
	if len(c.raw) == 0 {
		c.end()
		time.Sleep(50 * time.Millisecond)
		return 0, context.Canceled
	}
	n := copy(p, c.raw)
	c.raw = c.raw[n:]
	return n, nil
}

// A restore is refused during staging if the disk is full, and succeeds once space is freed.
func TestARestoreOnAFullDisk(t *testing.T) {
	t.Parallel()
	mount := fixture.Tmpfs(t, "160m")
	n := apitest.New(t, apitest.DataDir(filepath.Join(mount, "data")))
	fillState(n, 4)
	raw := fixture.SaveBackup(t, n)
	token := n.NewToken("default")
	free := fixture.FillDisk(t, mount)
	for range 2 {
		apitest.WantError(t, fixture.RestoreBackup(n, raw), 503, "storage_full")
	}
	if got := generation(n); got != "0" {
		t.Errorf("the generation is %s", got)
	}
	apitest.WantStatus(t, n.Get("auth/token/lookup-self", token), 200)
	free()
	poll.Eventually(t, "there is space again", func() bool { return fixture.RestoreBackup(n, raw).Status == 200 })
	apitest.WantError(t, n.Get("auth/token/lookup-self", token), 403, "invalid_token")
}
