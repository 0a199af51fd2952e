//go:build slow

package backup_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// A lost cluster is rebuilt from a backup and a newer tombstone file, which lists destroyed and
// compromised keys. The restore does not bring those keys back, and all old tokens are invalid. The
// remaining keys are unusable until an operator re-enables them. New nodes join normally.
func TestDisasterRestoreRebuildsCluster(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3, apitest.Shares(3, 2))
	old := c.Leader()
	for _, name := range []string{"web", "gone", "bad", "plain"} {
		old.Must("transit/keys/"+name, object{"type": "ed25519"})
	}
	old.Must("transit/keys/gone/config", object{"deletion_allowed": true})
	old.Must("transit/keys/box", object{"type": "aes256-gcm96"})
	signed := apitest.WantStatus(t, fixture.Sign(old, "web"), 200).Text("data", "signature")
	signedBad := apitest.WantStatus(t, fixture.Sign(old, "bad"), 200).Text("data", "signature")
	boxed := old.Must("transit/encrypt/box", object{"plaintext": fixture.Base64("hi")}).Text("data", "ciphertext")
	user := old.NewToken("default")
	backup := fixture.WriteFile(t, filepath.Join(t.TempDir(), "b.snapshot"), fixture.SaveBackup(t, old))

	if r := old.Do("DELETE", "transit/keys/gone?grace=0", old.Root(), nil); r.Status >= 300 {
		t.Fatalf("destroy: %s", r)
	}
	apitest.WantStatus(t, fixture.SetVersionState(old, "bad", 1, "compromised"), 200)
	old.Must("transit/keys/web/rotate", nil)
	old.Must("transit/keys/later", object{"type": "ed25519"})
	tombs := fixture.WriteFile(t, filepath.Join(t.TempDir(), "t.tombstones"), fixture.TombstonesOf(t, c.Followers()[0]))

	back := c.Add("back")
	c.Nodes = c.Nodes[:3]
	fresh := back.RestoreFrom(old, backup, "--tombstones", tombs)

	for _, token := range []string{user, old.Root()} {
		apitest.WantError(t, back.Get("auth/token/lookup-self", token), 403, "invalid_token")
	}
	apitest.WantError(t, fixture.Sign(back, "web"), 400, "version_state")
	apitest.WantError(t, back.Post("transit/verify/web", back.Root(), object{"input": fixture.Base64("hi"), "signature": signed}), 400, "version_state")
	apitest.WantError(t, back.Post("transit/decrypt/box", back.Root(), object{"ciphertext": boxed}), 400, "version_state")
	apitest.WantStatus(t, back.Get("transit/keys/gone", back.Root()), 404)
	apitest.WantStatus(t, back.Get("transit/keys/later", back.Root()), 404)
	for state, code := range map[string]string{"active": "bad_transition", "retired": "bad_transition"} {
		apitest.WantError(t, fixture.SetVersionState(back, "bad", 1, state), 400, code)
	}
	apitest.WantError(t, back.Post("transit/verify/bad", back.Root(), object{"input": fixture.Base64("hi"), "signature": signedBad}), 400, "version_state")
	apitest.WantError(t, fixture.SetVersionState(back, "web", 2, "active"), 400, "bad_transition")

	// Re-enabled key versions verify and decrypt again. They cannot encrypt, because they may have
	// reached their encryption limit after the backup was taken.
	apitest.WantStatus(t, fixture.SetVersionState(back, "web", 1, "active"), 200)
	apitest.WantStatus(t, fixture.SetVersionState(back, "box", 1, "active"), 200)
	if r := apitest.WantStatus(t, back.Post("transit/verify/web", back.Root(), object{"input": fixture.Base64("hi"), "signature": signed}), 200); r.At("data", "valid") != true {
		t.Errorf("what was signed before does not verify: %s", r)
	}
	apitest.WantStatus(t, back.Post("transit/decrypt/box", back.Root(), object{"ciphertext": boxed}), 200)
	spent := back.Post("transit/encrypt/box", back.Root(), object{"plaintext": fixture.Base64("hi")})
	apitest.WantError(t, spent, 400, "encryptions_spent")
	apitest.WantText(t, spent, "can't encrypt because it was restored from a backup; rotate the key")
	back.Must("transit/keys/box/rotate", nil)
	back.Must("transit/encrypt/box", object{"plaintext": fixture.Base64("hi")})
	back.Must("transit/keys/web/rotate", nil)
	if got := apitest.WantStatus(t, fixture.Sign(back, "web"), 200).Text("data", "signature"); !strings.HasPrefix(got, "vault:v3:") {
		t.Errorf("it signs as %s", got)
	}
	back.Must("transit/keys/gone", object{"type": "ed25519"})
	if got := apitest.WantStatus(t, fixture.Sign(back, "gone"), 200).Text("data", "signature"); !strings.HasPrefix(got, "vault:v2:") {
		t.Errorf("a name that was destroyed signs as %s", got)
	}

	// The old and the new cluster stay separate.
	for _, id := range []string{"n4", "n5"} {
		fresh.Join(fresh.Add(id, apitest.Shares(3, 2)), false)
	}
	fresh.Settle()
	c.Settle()
	if r := old.Get("sys/storage/raft/configuration", old.Root()); strings.Contains(string(r.Body), `"back"`) {
		t.Errorf("the former cluster knows the new node: %s", r)
	}
	apitest.WantStatus(t, fixture.Sign(fresh.Nodes[2], "web"), 200)

	restores := 0
	records, err := back.Audit()
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range records {
		if r.Operation == "node/restore" {
			restores++
			if r.Fields["resurrection_accepted"] != "false" || len(r.Fields["backup_sha256"]) != 64 || r.Fields["generation"] != "1" || r.Fields["tombstones_index"] == "" || r.Fields["cluster_epoch"] != "2" {
				t.Errorf("the record is %+v", r.Fields)
			}
		}
	}
	if restores != 1 {
		t.Errorf("%d records of the restore", restores)
	}
	back.Restart()
	fresh.Unseal(back)
	if report := apitest.WantStatus(t, verify(back, fixture.SaveBackup(t, back)), 200); report.At("data", "cluster_epoch").(json.Number) != "2" {
		t.Errorf("%s", report)
	}
}

// A restored node and its former cluster reject each other, even if the node reuses a member's ID
// and address.
func TestTheFormerClusterIsRefused(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	backup := fixture.WriteFile(t, filepath.Join(t.TempDir(), "b.snapshot"), fixture.SaveBackup(t, c.Leader()))
	gone := c.Followers()[0]
	from := c.Nodes[0]
	gone.Kill()
	if err := os.RemoveAll(gone.DataDir()); err != nil {
		t.Fatal(err)
	}
	// Restore under the ID and address of a former member.
	lone := gone.RestoreFrom(from, backup, "--accept-resurrection")
	time.Sleep(2 * time.Second) // give the former peers time to send raft messages to the restored node
	if r := gone.Get("sys/storage/raft/configuration", gone.Root()); gone.Get("sys/health", "").Status != 200 || strings.Count(string(r.Body), `"node_id"`) != 1 {
		t.Errorf("the former cluster reached it: %s", r)
	}
	lone.Settle()
	var others []*apitest.Node
	for _, n := range c.Nodes {
		if n != gone {
			others = append(others, n)
		}
	}
	c.Nodes = others
	c.Settle()
	for _, n := range c.Nodes {
		if n.DoRetrying("GET", "auth/token/lookup-self", gone.Root(), nil).Status != 403 {
			t.Error("a token of the new cluster is good in the former one")
		}
	}
	records, err := gone.Audit()
	if err != nil {
		t.Fatal(err)
	}
	accepted := false
	for _, r := range records {
		accepted = accepted || r.Operation == "node/restore" && r.Fields["resurrection_accepted"] == "true" && r.Fields["tombstones_index"] == ""
	}
	if !accepted {
		t.Error("that it was accepted is not recorded")
	}
}

// Restoring a backup needs no shares if the configured auto-unseal provider is available. Without
// the provider, recovery shares can be used instead.
func TestDisasterRestoreWithAutoUnseal(t *testing.T) {
	t.Parallel()
	dir, wrap, unwrap := fixture.FakeHSM(t)
	block := fixture.ExecSeal([]string{wrap, "to wrap"}, []string{unwrap}, `name = "module/1"`)
	old := apitest.New(t, apitest.SealedBy(block), apitest.Shares(3, 2))
	old.Must("transit/keys/web", object{"type": "ed25519"})
	backup := fixture.WriteFile(t, filepath.Join(t.TempDir(), "b.snapshot"), fixture.SaveBackup(t, old))
	kept, err := os.ReadFile(filepath.Join(dir, "1"))
	apitest.NoError(t, err)
	revive := func(stdin string) (n *apitest.Node, code int, said string) {
		n = apitest.New(t, apitest.Uninitialized(), apitest.SealedBy(block), apitest.Shares(3, 2))
		n.Stop()
		apitest.NoError(t, os.RemoveAll(n.DataDir()))
		n.TrackSecret("the root key as text", string(kept))
		code, _, said = n.Command(stdin, "operator", "snapshot", "restore", backup, "--config", n.ConfigFile(), "--accept-resurrection")
		return n, code, said
	}
	n, code, said := revive("")
	if code != 0 {
		t.Fatalf("%d, %s", code, said)
	}
	n.Start()
	n.AwaitUnsealed()
	if st := n.Get("sys/seal-status", ""); st.At("type") != "exec" {
		t.Errorf("%s", st)
	}
	apitest.NoError(t, os.Rename(filepath.Join(dir, "1"), filepath.Join(dir, "away")))
	if _, code, said := revive(""); code != 2 || !strings.Contains(said, "auto-unseal can't decrypt the backup") || !strings.Contains(said, "module/1") {
		t.Errorf("without the wrapping provider and without shares: %d, %s", code, said)
	}
	n, code, said = revive(old.Shares()[2] + "\n" + old.Shares()[0])
	if code != 0 {
		t.Errorf("with recovery shares: %d, %s", code, said)
	}
	apitest.NoError(t, os.Rename(filepath.Join(dir, "away"), filepath.Join(dir, "1")))
	n.Start()
	n.AwaitUnsealed()
}

// The tombstone and re-enable endpoints require sudo. A sealed node serves no tombstones.
func TestTombstoneEndpointsNeedSudo(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	for path, capability := range map[string]string{"tombstones": "read", "restored": "read"} {
		weak := n.Allow("weak-"+path, "sys/storage/raft/"+path, capability)
		apitest.WantError(t, n.Get("sys/storage/raft/"+path, weak), 403, "permission_denied")
		apitest.WantError(t, n.Get("sys/storage/raft/"+path, ""), 403, "invalid_token")
		with := n.Allow("with-"+path, "sys/storage/raft/"+path, capability, "sudo")
		apitest.WantStatus(t, n.Get("sys/storage/raft/"+path, with), 200)
	}
	weak := n.Allow("weak-enable", "sys/storage/raft/restored/enable", "update")
	apitest.WantError(t, n.Post("sys/storage/raft/restored/enable", weak, object{"name": "web"}), 403, "permission_denied")
	n.Must("transit/keys/web", object{"type": "ed25519"})
	apitest.WantError(t, n.Post("sys/storage/raft/restored/enable", n.Root(), object{"name": "web"}), 400, "bad_transition")
	apitest.WantError(t, n.Post("sys/storage/raft/restored/enable", n.Root(), object{"name": "web", "versions": 1}), 400, "bad_request")
	found := 0
	records, err := n.Audit()
	apitest.NoError(t, err)
	for _, r := range records {
		if r.Operation == "sys/storage/raft/tombstones" && r.Outcome == "ok" && r.Fields["index"] != "" {
			found++
		}
	}
	if found != 1 {
		t.Errorf("%d records", found)
	}
	n.Stop()
	n.Start()
	apitest.WantError(t, n.Get("sys/storage/raft/tombstones", n.Root()), 503, "sealed")
}

// After a disaster-recovery restore, revocation also works for JWTs that were issued after the
// backup. The test uses two JWTs. The first belongs to a blocked application that is not in the
// backup. The second has a longer TTL than any profile in the backup allows.
func TestTombstonesCoverJWTsIssuedAfterBackup(t *testing.T) {
	t.Parallel()
	old := apitest.New(t, apitest.Shares(3, 2), apitest.Durability("os"))
	fixture.NewIssuerWithProfile(old, "acme", "ES256", object{"ttl": "1m", "max_ttl": "1m"})
	backup := fixture.WriteFile(t, filepath.Join(t.TempDir(), "b.snapshot"), fixture.SaveBackup(t, old))

	old.Must("jwt/issuers/acme/profiles/access", object{"ttl": "24h", "max_ttl": "24h"})
	old.Must("identity/applications/late", object{})
	old.Allow("mint", "jwt/sign/acme/access", "update")
	m := fixture.NewMachine(t, old, "late", object{"application": "late", "token_policies": "mint"})
	blocked := apitest.WantStatus(t, old.Post("jwt/sign/acme/access", m.Token(t, old), object{"sub": "user:1", "aud": "a"}), 200).Text("data", "token")
	old.Must("identity/applications/late/block", object{"reason": "a test"})
	long := old.Must("jwt/sign/acme/access", object{"sub": "user:2", "aud": "a"}).Text("data", "token")
	tombs := fixture.WriteFile(t, filepath.Join(t.TempDir(), "t.tombstones"), fixture.TombstonesOf(t, old))

	c := apitest.NewCluster(t, 1, apitest.Shares(3, 2), apitest.Durability("os"))
	back := c.Add("back", apitest.Shares(3, 2), apitest.Durability("os"), apitest.Clocked())
	c.Nodes = c.Nodes[:1]
	back.RestoreFrom(old, backup, "--tombstones", tombs)
	back.Must("sys/storage/raft/restored/enable", object{"name": "acme"})
	reason := func(token string) string {
		return back.Must("jwt/verify/acme", object{"token": token}).Text("data", "reason")
	}
	if got := reason(blocked); got != "revoked" {
		t.Errorf("a token of the blocked application: %q", got)
	}
	if got := reason(long); got != "" {
		t.Errorf("an earlier token: %q", got)
	}
	back.Must("jwt/revoke/acme", object{"sub": "user:2"})
	short := back.Must("auth/token/create", object{"ttl": "1h"}).Text("auth", "client_token")
	back.SetClock(3 * time.Hour)
	poll.Eventually(t, "three hours are over", func() bool { return back.Get("auth/token/lookup-self", short).Status == 403 })
	back.Must("transit/keys/later", nil) // any write prunes expired revocations; the revocation of long must survive that
	if got := reason(long); got != "revoked" {
		t.Errorf("a revoked token, hours later: %q", got)
	}
}
