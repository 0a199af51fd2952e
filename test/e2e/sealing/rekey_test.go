//go:build slow

package sealing_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

func awaitMissedRekey(c *apitest.Cluster, n *apitest.Node, generation int) {
	c.Eventually(n.ID()+" says that it missed the rekey", func() bool {
		why := n.Get("sys/health", "").Text("why")
		return strings.Contains(why, "missed a rekey") && strings.Contains(why, fmt.Sprintf("2 of the 3 shares of generation %d", generation))
	})
}

// A node may be cut off, sealed or down during a rekey. Afterwards it needs only the new shares.
func TestNodeThatMissedRekey(t *testing.T) {
	t.Parallel()
	network := apitest.NewNetwork(t)
	c := apitest.NewCluster(t, 3, apitest.Shares(5, 3), apitest.In(network))
	c.Leader().Must("transit/keys/web", object{"type": "ed25519"})
	absent, others := c.Nodes[2], c.Nodes[:2]
	for i, how := range []struct {
		state       string
		leave, back func()
	}{
		{wire.RekeyUnreachable, func() { network.Isolate(absent, others...) }, func() { network.Heal(c.Nodes...) }},
		{wire.RekeySealed, func() { absent.Must("sys/seal", nil); absent.Share(absent.Shares()[0]) }, func() {}},
		{wire.RekeyUnreachable, absent.Kill, absent.Start},
	} {
		old := absent.Shares()
		how.leave()
		r := fixture.PrepareRekey(t, others[0]).Finish(c.Nodes...)
		c.Eventually("the result lists n3 as "+how.state, func() bool { // a slow node is listed as unreachable at first
			if strings.Contains(string(r.Body), `"node":"n3","state":"`+how.state) {
				return true
			}
			if strings.Contains(string(r.Body), `"node":"n3"`) && !strings.Contains(string(r.Body), `"node":"n3","state":"`+wire.RekeyUnreachable) {
				t.Fatalf("n3 should be %s: %s", how.state, r)
			}
			r = others[0].Get(fixture.RekeyPath+"result", others[0].Root())
			return false
		})
		if absent.Running() { // the node may not know of the rekey, and must say so
			if r := absent.Post("sys/verify-share", "", object{"key": old[0]}); !strings.Contains(string(r.Body), "may not know of the latest rekey") {
				t.Errorf("no caveat: %s", r)
			}
		}
		how.back()
		awaitMissedRekey(c, absent, i+2)
		apitest.WantError(t, fixture.Sign(absent, "web"), 503, "sealed")
		apitest.WantError(t, absent.Share(old[1]), 400, "share_generation")
		c.Unseal(absent)
		absent.Must("transit/sign/web", object{"input": fixture.Base64("hi")})
		fixture.AwaitRekeyCleanup(t, absent)
	}
	if got := fixture.Records(t, absent, func(r audit.Parsed) bool { return r.Fields["reason"] == "missed_rekey" }); len(got) != 1 {
		t.Errorf("%d records of the node sealing itself", len(got))
	}
	fixture.SameOnAll(t, c)
}

// A follower that stalls while the leader sends the new root key stays unsealed. One that stays
// frozen does not make the rekey fail.
func TestRekeyBesideStalledFollower(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3, apitest.Shares(3, 2))
	leader, stalled := c.Leader(), c.Followers()[0]
	leader.Must("transit/keys/web", object{"type": "ed25519"})

	k := fixture.PrepareRekey(t, leader)
	stalled.Signal(syscall.SIGSTOP)
	var resume sync.WaitGroup
	defer resume.Wait()
	var early bool
	resume.Go(func() {
		defer stalled.Signal(syscall.SIGCONT)
		time.Sleep(2500 * time.Millisecond) // longer than the first try
		r, err := leader.Send("POST", "sys/verify-share", "", object{"key": k.Shares[0]})
		early = err == nil && r.Status == 200
	})
	began := time.Now()
	k.Finish(c.Nodes...)
	resume.Wait()
	if early && time.Since(began) < 6*time.Second { // on a busy machine, the stall may outlast both tries
		t.Error("the leader switched without waiting for the follower")
	}
	if early {
		c.Unseal(stalled)
	}
	fixture.AwaitRekeyCleanup(t, leader)
	stalled.Must("transit/sign/web", object{"input": fixture.Base64("hi")})

	leader, stalled = c.Leader(), c.Followers()[0]
	k = fixture.PrepareRekey(t, leader)
	stalled.Signal(syscall.SIGSTOP)
	k.Finish(c.Nodes...)
	stalled.Kill()
	stalled.Start()
	awaitMissedRekey(c, stalled, 3)
	c.Unseal(stalled)
	fixture.AwaitRekeyCleanup(t, stalled)
}

func TestRekeyWithAutoUnseal(t *testing.T) {
	t.Parallel()
	broken := filepath.Join(t.TempDir(), "broken")
	tr := []string{fixture.Script(t, "seal", "[ ! -e "+broken+" ] && exec /usr/bin/tr A-Za-z N-ZA-Mn-za-m")}
	network := apitest.NewNetwork(t)
	c := apitest.NewCluster(t, 3, apitest.Shares(3, 2), apitest.In(network), apitest.SealedBy(fixture.ExecSeal(tr, tr)))
	at, absent := c.Nodes[1], c.Nodes[2]
	k := fixture.PrepareRekey(t, at)

	fixture.WriteFile(t, broken, nil)
	apitest.WantError(t, at.DoRetrying("POST", fixture.RekeyPath+"verify", at.Root(), k.Proof(1)), 502, "seal_unavailable")
	at.Must("sys/verify-share", object{"key": at.Shares()[0]})
	apitest.NoError(t, os.Remove(broken))

	network.Isolate(absent, c.Nodes[:2]...)
	k.Finish(c.Nodes...)
	network.Heal(c.Nodes...)
	c.Eventually("n3 has sealed and unsealed itself", func() bool { ok, _ := unsealedBy(t, absent, "exec"); return ok == 2 })
	at.Restart()
	c.Settle()
	fixture.AwaitRekeyCleanup(t, at)

	at.SealBy("")
	at.Restart()
	c.Unseal(at)
	r := at.DoRetrying("POST", fixture.RekeyPath+"init", at.Root(), object{"secret_shares": 1, "secret_threshold": 1})
	apitest.WantText(t, apitest.WantError(t, r, 400, "bad_request"), "configuration lacks")
}

func TestBackupsFromBeforeRekey(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 1, apitest.Shares(3, 2))
	n, dir := c.Nodes[0], t.TempDir()
	n.Must("transit/keys/web", object{"type": "ed25519"})
	n.Configure(fmt.Sprintf("snapshots {\n  directory = %q\n  every = \"1h\"\n}", dir))
	n.Restart()
	c.Unseal(n)
	var before []string
	poll.Eventually(t, "a scheduled backup", func() bool { before, _ = fixture.ScheduledSnapshots(t, dir); return len(before) == 1 })
	old := n.Shares()
	fixture.PrepareRekey(t, n).Finish()
	after := fixture.WriteFile(t, filepath.Join(dir, "signet-20990101T000000Z-99.snapshot"), fixture.SaveBackup(t, n))
	if got := fixture.AwaitRekeyCleanup(t, n).Nodes[0].OldBackups; !slices.Equal(got, before) {
		t.Errorf("old backups %q, want %q", got, before)
	}
	tombstones := fixture.WriteFile(t, filepath.Join(t.TempDir(), "t"), fixture.TombstonesOf(t, n))

	// A restore into the running cluster keeps the new shares.
	apitest.WantStatus(t, fixture.RestoreBackup(n, fixture.ReadFile(t, before[0])), 200)
	apitest.WantStatus(t, fixture.Sign(n, "web"), 200)
	apitest.WantError(t, n.Post("sys/verify-share", "", object{"key": old[0]}), 400, "share_generation")

	// With newer tombstones, the new shares also restore the old backup into an empty directory.
	for i, file := range []string{before[0], after} {
		back := c.Add(fmt.Sprint("back", i))
		code, _, stderr := back.Command(strings.Join(old, "\n"), "operator", "snapshot", "restore", file, "--config", back.ConfigFile(), "--tombstones", tombstones)
		if code == 0 || !strings.Contains(stderr, "a rekey has replaced it") {
			t.Fatalf("a restore with old shares: %d, %s", code, stderr)
		}
		back.RestoreFrom(n, file, "--tombstones", tombstones)
		fixture.AwaitRekeyCleanup(t, back)
		apitest.WantStatus(t, fixture.SetVersionState(back, "web", 1, "active"), 200)
		apitest.WantStatus(t, fixture.Sign(back, "web"), 200)
		fixture.PrepareRekey(t, back).Finish()
	}
}

// Of two rekeys that finish at different nodes at the same time, exactly one takes effect.
func TestCompetingRekeys(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 2)
	runs := []*fixture.RekeyRun{fixture.PrepareRekey(t, c.Nodes[0]), fixture.PrepareRekey(t, c.Nodes[1])}
	var replies [2]apitest.Reply
	var wg sync.WaitGroup
	for i, k := range runs {
		wg.Go(func() { // on a busy machine, a node may be without a lease or a leader
			for end := time.Now().Add(30 * time.Second); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
				if replies[i], _ = k.At.Send("POST", fixture.RekeyPath+"verify", k.At.Root(), k.Proof(1)); replies[i].Status != 503 {
					return
				}
			}
		})
	}
	wg.Wait()
	if (replies[0].Status == 200) == (replies[1].Status == 200) {
		t.Fatalf("%s\n%s", replies[0], replies[1])
	}
	fixture.SameOnAll(t, c)
	for i, k := range runs {
		if r := c.Nodes[1-i].Post("sys/verify-share", "", object{"key": k.Shares[2]}); (r.Status == 200) != (replies[i].Status == 200) {
			t.Errorf("the rekey answered %s, and its share gets %s", replies[i], r)
		}
	}
}

// The leader freezes just before it is asked to switch. The response to an unverified rekey must
// carry the new shares anyway, since they may yet take effect.
func TestUnverifiedRekeyWithUnknownOutcome(t *testing.T) {
	t.Parallel()
	for range 5 {
		if rekeyAtFrozenLeader(t) {
			return
		}
	}
	t.Fatal("no switch reached the frozen leader")
}

// rekeyAtFrozenLeader reports whether the switch was sent. That needs an idle connection to the
// leader; without one, the rekey must fail and change nothing.
func rekeyAtFrozenLeader(t *testing.T) (sent bool) {
	pid := filepath.Join(t.TempDir(), "pid")
	tr := []string{fixture.Script(t, "seal", fmt.Sprintf("[ ! -e %[1]s ] || kill -STOP $(cat %[1]s)\nexec /usr/bin/tr A-Za-z N-ZA-Mn-za-m", pid))}
	c := apitest.NewCluster(t, 2, apitest.SealedBy(fixture.ExecSeal(tr, tr)))
	leader, at := c.Leader(), c.Followers()[0]
	nonce := at.Must("sys/rekey/init", object{"secret_shares": 3, "secret_threshold": 2}).Text("nonce")
	var writes sync.WaitGroup
	for i := range 8 { // forwarded together, they leave several idle connections
		writes.Go(func() { at.Post(fmt.Sprint("transit/keys/k", i), at.Root(), object{}) })
	}
	writes.Wait()
	fixture.WriteFile(t, pid, fmt.Append(nil, leader.Pid()))
	r := at.Post("sys/rekey/update", at.Root(), object{"nonce": nonce, "key": at.Shares()[0]})
	apitest.NoError(t, os.Remove(pid))
	leader.Signal(syscall.SIGCONT)
	if r.At("code") == "no_leader" || r.At("code") == "no_lease" {
		t.Log("the switch was not sent")
		c.Settle()
		apitest.WantStatus(t, at.DoRetrying("POST", "transit/keys/later", at.Root(), object{}), 200)
		apitest.WantStatus(t, leader.Post("sys/verify-share", "", object{"key": at.Shares()[0]}), 200)
		return false
	}
	shares := apitest.Strings(r, "keys")
	if len(shares) != 3 || r.At("verification_required") != true || r.At("result") != nil {
		t.Fatalf("%s", r)
	}
	c.Settle()
	cancelled := at.DoRetrying("DELETE", "sys/rekey/init", at.Root(), object{"nonce": nonce})
	if valid := leader.Post("sys/verify-share", "", object{"key": shares[0]}); (cancelled.Status == 204) == (valid.Status == 200) {
		t.Errorf("the cancel answers %s, and a new share gets %s", cancelled, valid)
	}
	return true
}

func TestMistakenCeremonySettingsAreRefused(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	for _, field := range []string{"require_verfication", "pgp_key"} {
		r := n.Post("sys/rekey/init", n.Root(), object{"secret_shares": 2, "secret_threshold": 2, field: "x"})
		apitest.WantText(t, apitest.WantError(t, r, 400, "unknown_field"), field)
	}
	apitest.WantStatus(t, n.Post("sys/rekey/init", n.Root(), object{"secret_shares": 2, "secret_threshold": 2, "pgp_keys": []string{"", ""}}), 400)
	apitest.WantError(t, n.Post("sys/generate-root/attempt", n.Root(), object{"pgp_keys": "x"}), 400, "unknown_field")
	n.Stop()
	n.Configure(`enable_unauthenticated_access = ["root"]`)
	if out := n.StartRefused(); !strings.Contains(out, `must be "generate-root" or "rekey"`) {
		t.Error(out)
	}
}

// writeKeys creates keys through n until the returned function is called. That function returns the
// acknowledged names and the number of failed requests.
func writeKeys(t *testing.T, n *apitest.Node, prefix string) (stop func() (names []string, failed int)) {
	var (
		done   atomic.Bool
		wg     sync.WaitGroup
		names  []string
		failed int
	)
	wg.Go(func() {
		for i := 0; !done.Load() && i < 200; i++ {
			name := fmt.Sprintf("%s-%d", prefix, i)
			if r, err := n.Send("POST", "transit/keys/"+name, n.Root(), object{"type": "ed25519"}); err == nil && r.Status == 200 {
				names = append(names, name)
			} else {
				failed++
				time.Sleep(20 * time.Millisecond)
			}
		}
	})
	stop = func() ([]string, int) {
		done.Store(true)
		wg.Wait()
		return names, failed
	}
	t.Cleanup(func() { stop() })
	return stop
}
