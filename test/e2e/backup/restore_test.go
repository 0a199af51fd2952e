//go:build slow

package backup_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

func clusterID(n *apitest.Node) string { return n.Get("sys/health", "").Text("cluster_id") }

func generation(n *apitest.Node) string {
	return fmt.Sprint(n.DoRetrying("GET", "sys/storage/raft/snapshot-status", n.Root(), nil).At("data", "generation"))
}

// Restoring an old backup brings back deleted definitions, such as policies, roles and profiles. It
// never undoes a revocation or destruction on any node, even with force.
func TestRestoreNeverUndoesRevocations(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	n, root := c.Leader(), c.Nodes[0].Root()
	for _, key := range []string{"gone", "trimmed", "over", "kept", "low"} {
		n.Must("transit/keys/"+key, object{"type": "ed25519"})
		n.Must("transit/keys/"+key+"/rotate", nil)
	}
	n.Must("transit/keys/gone/config", object{"deletion_allowed": true})
	n.Must("sys/policies/acl/lost", object{"policy": `path "a" { capabilities = ["read"] }`})
	n.Must("sys/policies/acl/other", object{"policy": `path "b" { capabilities = ["read"] }`})
	n.Must("identity/applications/app", object{"owner": "team"})
	n.Must("auth/approle/role/web", object{"token_policies": "default"})
	n.Must("auth/token/roles/ci", object{"allowed_policies": "default"})
	n.Must("jwt/issuers/acme", object{"issuer": "https://acme.example", "leeway": 0})
	n.Must("jwt/issuers/acme/profiles/access", object{"audience": []string{"api"}})
	jwt := n.Must("jwt/sign/acme/access", object{"sub": "joe", "aud": "api"}).Text("data", "token")
	roleID := n.Get("auth/approle/role/web/role-id", root).Text("data", "role_id")
	secretID := n.Must("auth/approle/role/web/secret-id", nil)
	live, revoked := n.NewToken("default"), n.NewToken("default")
	signed := map[string]string{}
	for _, key := range []string{"gone", "over", "low"} {
		signed[key] = n.Must("transit/sign/"+key, object{"input": "aGk=", "key_version": 1}).Text("data", "signature")
	}
	raw := fixture.SaveBackup(t, n)

	// After the backup, revoke credentials and destroy keys. A restore must not make them usable
	// again.
	apitest.WantStatus(t, n.Do("DELETE", "transit/keys/gone?grace=0s", root, nil), 204)
	n.Must("transit/keys/over/state", object{"version": 1, "state": "compromised"})
	n.Must("transit/keys/low/config", object{"min_decryption_version": 2})
	n.Must("transit/keys/trimmed/config", object{"min_decryption_version": 2, "min_encryption_version": 2})
	n.Must("transit/keys/trimmed/trim", object{"min_available_version": 2})
	n.Must("auth/token/revoke", object{"token": revoked})
	n.Must("auth/approle/role/web/secret-id/destroy", object{"secret_id": secretID.Text("data", "secret_id")})
	n.Must("identity/applications/app/block", object{"reason": "a test"})
	n.Must("jwt/revoke/acme", object{"token": jwt})
	// After the backup, delete or change policies, a token role and a JWT profile.
	apitest.WantStatus(t, n.Do("DELETE", "sys/policies/acl/lost", root, nil), 204)
	n.Must("sys/policies/acl/other", object{"policy": `path "c" { capabilities = ["read"] }`})
	apitest.WantStatus(t, n.Do("DELETE", "auth/token/roles/ci", root, nil), 204)
	apitest.WantStatus(t, n.Do("DELETE", "jwt/issuers/acme/profiles/access", root, nil), 204)
	// Create objects that the backup does not have.
	n.Must("transit/keys/since", object{"type": "ed25519"})
	n.Must("transit/keys/kept/rotate", nil)
	since := n.NewToken("default")
	sinceSecret := n.Must("auth/approle/role/web/secret-id", nil).Text("data", "secret_id")
	sigSince := n.Must("transit/sign/kept", object{"input": "aGk="}).Text("data", "signature")

	for round, path := range []string{"snapshot", "snapshot-force", "snapshot-force"} {
		from := c.Followers()[round%2] // any node accepts a restore
		r := apitest.WantStatus(t, from.Post("sys/storage/raft/"+path, root, raw), 200)
		if got := fmt.Sprint(r.At("data", "generation")); got != fmt.Sprint(round+1) {
			t.Errorf("the generation is %s", got)
		}
		if round == 0 {
			for _, want := range [][3]string{
				{"policies", "restored", "lost"}, {"policies", "changed", "other"}, {"token_roles", "restored", "ci"}, {"profiles", "restored", "acme/access"},
				{"keys", "withheld", "gone"}, {"key_versions", "withheld", "transit/over:1"}, {"applications", "withheld", "app"},
			} {
				if got := fixture.RestoredNames(r, want[0], want[1]); !strings.Contains(got, want[2]) {
					t.Errorf("%s %s: %q, want %s; %s", want[0], want[1], got, want[2], r)
				}
			}
		}
		for _, n := range c.Nodes { // once the restore has returned, every node must serve the restored state, so check without waiting
			for _, key := range []string{"gone", "over"} {
				if r := n.Post("transit/sign/"+key, root, object{"input": "aGk=", "key_version": 1}); r.Status == 200 {
					t.Errorf("%s signs with %s again on %s", path, key, n.ID())
				}
				if r := n.Post("transit/verify/"+key, root, object{"input": "aGk=", "signature": signed[key]}); r.At("data", "valid") == true {
					t.Errorf("%s verifies with %s again", path, key)
				}
			}
			if r := n.Post("transit/verify/low", root, object{"input": "aGk=", "signature": signed["low"]}); r.At("data", "valid") == true {
				t.Error("a version below the minimum verifies")
			}
			apitest.WantStatus(t, n.Get("auth/token/lookup-self", live), 200)
			apitest.WantError(t, n.Get("auth/token/lookup-self", revoked), 403, "invalid_token")
			apitest.WantError(t, n.Get("auth/token/lookup-self", since), 403, "invalid_token")
			for _, id := range []string{secretID.Text("data", "secret_id"), sinceSecret} {
				apitest.WantError(t, n.Post("auth/approle/login", "", object{"role_id": roleID, "secret_id": id}), 400, "invalid_credentials")
			}
			if got := n.Get("identity/applications/app", root).Text("data", "state"); got != "blocked" {
				t.Errorf("the application is %s", got)
			}
			if r := apitest.WantStatus(t, n.Post("jwt/verify/acme", root, object{"token": jwt}), 200); r.At("data", "active") == true {
				t.Errorf("a revoked token of an issuer is active: %s", r)
			}
			apitest.WantStatus(t, n.Get("sys/policies/acl/lost", root), 200)
			if r := n.Get("sys/policies/acl/other", root); !strings.Contains(r.Text("data", "policy"), `"b"`) {
				t.Errorf("the policy is %s", r)
			}
			apitest.WantStatus(t, n.Get("jwt/issuers/acme/profiles/access", root), 200)
			apitest.WantStatus(t, n.Post("transit/sign/since", root, object{"input": "aGk="}), 200)
			if r := n.Post("transit/verify/kept", root, object{"input": "aGk=", "signature": sigSince}); r.At("data", "valid") != true {
				t.Errorf("a signature made since does not verify: %s", r)
			}
		}
	}
	r := c.Leader().Post("transit/keys/gone", root, object{"type": "ed25519"})
	if latest := fmt.Sprint(apitest.WantStatus(t, r, 200).At("data", "latest_version")); latest != "3" {
		t.Errorf("the numbers of a destroyed key begin at %s again", latest)
	}
	fixture.SameOnAll(t, c)
}

// A dry run through the SDK reports the same changes as the real restore, but applies none.
func TestADryRunChangesNothing(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("sys/policies/acl/lost", object{"policy": `path "a" { capabilities = ["read"] }`})
	raw := fixture.SaveBackup(t, n)
	apitest.WantStatus(t, n.Do("DELETE", "sys/policies/acl/lost", n.Root(), nil), 204)
	token := n.NewToken("default")
	index := func() string { return n.Get("sys/policies/acl", n.Root()).Header.Get("X-Signet-Index") }
	raft := n.Client(n.Root()).Raft()
	plan, err := raft.Restore(t.Context(), bytes.NewReader(raw), client.RestoreOptions{DryRun: true})
	if err != nil || !plan.DryRun || plan.Generation != 1 || !plan.Snapshot.SameShares || plan.Snapshot.Threshold != 1 || len(plan.SHA256) != 64 {
		t.Fatalf("%+v, %v", plan, err)
	}
	// A checkpoint of the audit log moves the index now and then. A dry run that wrote would move it every time.
	still := false
	for i := 0; i < 20 && !still; i++ {
		before := index()
		_, err := raft.Restore(t.Context(), bytes.NewReader(raw), client.RestoreOptions{DryRun: true})
		still = err == nil && index() == before
	}
	if !still {
		t.Error("every dry run moved the index")
	}
	apitest.WantStatus(t, n.Get("sys/policies/acl/lost", n.Root()), 404)
	apitest.WantStatus(t, n.Get("auth/token/lookup-self", token), 200)
	did, err := raft.Restore(t.Context(), bytes.NewReader(raw), client.RestoreOptions{})
	if err != nil || did.DryRun || fmt.Sprint(did.Changes) != fmt.Sprint(plan.Changes) || len(did.Changes) == 0 {
		t.Fatalf("planned %+v, done %+v, %v", plan.Changes, did.Changes, err)
	}
	status, err := raft.SnapshotStatus(t.Context())
	if err != nil || status.Generation != 1 || status.Restoring != nil {
		t.Errorf("%+v, %v", status, err)
	}
	apitest.WantError(t, n.Get("auth/token/lookup-self", token), 403, "invalid_token")
	for _, query := range []string{"dry_run=yes", "dry_run", "dry_run=true&dry_run=true", "dryrun=true"} {
		apitest.WantError(t, n.Post(fixture.RestorePath+"?"+query, n.Root(), raw), 400, "bad_request")
	}
	if got := generation(n); got != "1" {
		t.Errorf("the generation is %s", got)
	}
	var fields map[string]string
	records, err := n.Audit()
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]int{}
	for _, r := range records {
		if r.Operation == "sys/storage/raft/restore" {
			seen[r.Type+" "+r.Outcome]++
			if r.Type == "outcome" && r.Outcome == "ok" {
				fields = r.Fields
			}
		}
	}
	if seen["intent "] != 1 || seen["outcome ok"] != 1 || fields["sha256"] != did.SHA256 || fields["index"] != fmt.Sprint(did.Snapshot.Index) || fields["generation"] != "0" {
		t.Errorf("the records are %v, %v", seen, fields)
	}
}

// An invalid backup is refused with a reason and changes nothing.
func TestRestoreRejectsInvalidBackups(t *testing.T) {
	t.Parallel()
	n, other := apitest.New(t), apitest.New(t)
	n.Must("transit/keys/web", object{"type": "ed25519"})
	raw := fixture.SaveBackup(t, n)
	n.Must("sys/policies/acl/since", object{"policy": `path "a" { capabilities = ["read"] }`})
	token := n.NewToken("default")
	flipped := bytes.Clone(raw)
	flipped[len(raw)/2] ^= 1
	for what, c := range map[string]struct {
		body any
		says string
	}{
		"truncated":             {raw[:len(raw)-20], "truncated"},
		"half":                  {raw[:len(raw)/2], ""},
		"a flipped bit":         {flipped, ""},
		"of another cluster":    {fixture.SaveBackup(t, other), "of the cluster " + clusterID(other) + ", but this cluster is " + clusterID(n) + ";"},
		"no backup":             {bytes.Repeat([]byte("no"), 999), "not a gzip file"},
		"JSON":                  {object{"a": 1}, ""},
		"something behind it":   {append(bytes.Clone(raw), 0), ""},
		"nothing":               {[]byte{}, ""},
		"forged of another age": {forge(t, raw, `"generation": 0`, `"generation": 9`), ""},
	} {
		for _, path := range []string{fixture.RestorePath, fixture.RestorePath + "-force", fixture.RestorePath + "?dry_run=true"} {
			r := n.Post(path, n.Root(), c.body)
			if r.Status != 400 || r.Code() != "bad_snapshot" || !strings.Contains(r.Errors(), c.says) {
				t.Errorf("%s: %s", what, r)
			}
		}
	}
	if got := generation(n); got != "0" {
		t.Errorf("the generation is %s", got)
	}
	apitest.WantStatus(t, n.Get("auth/token/lookup-self", token), 200)
	// A restore needs both update and sudo. A token with only one of them gets 403 even for an
	// invalid body, because authorization is checked before the body is read.
	n.Must("sys/policies/acl/some", object{"policy": `
path "sys/storage/raft/snapshot" { capabilities = ["update"] }
path "sys/storage/raft/snapshot-force" { capabilities = ["sudo"] }`})
	without := n.NewToken("some")
	for _, path := range []string{fixture.RestorePath, fixture.RestorePath + "-force", fixture.RestorePath + "?dry_run=true"} {
		apitest.WantError(t, n.Post(path, without, raw), 403, "permission_denied")
		apitest.WantError(t, n.Post(path, without, object{}), 403, "permission_denied")
		bare, _, _ := strings.Cut(path, "?")
		apitest.WantError(t, n.Post(bare+"?dry_run=perhaps", without, raw), 403, "permission_denied")
		apitest.WantError(t, n.Post(path, "", raw), 403, "invalid_token")
	}
	apitest.WantError(t, n.Get("sys/storage/raft/snapshot-status", without), 403, "permission_denied")
	apitest.WantStatus(t, n.Do("PUT", "sys/seal", n.Root(), nil), 204)
	apitest.WantError(t, fixture.RestoreBackup(n, raw), 503, "sealed")
}

// Once a cluster has been restored, backups taken before that restore can only be restored with
// force. A restore never revokes the caller's token.
func TestABackupOfAnOlderGenerationNeedsForce(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	first := fixture.SaveBackup(t, n)
	n.Must("sys/policies/acl/ops", object{"policy": `path "sys/storage/raft/*" { capabilities = ["read", "update", "sudo"] }`})
	parent := n.NewToken("root")
	ops := apitest.WantStatus(t, n.Post("auth/token/create", parent, object{"policies": []string{"ops"}, "no_default_policy": true}), 200).Text("auth", "client_token")
	apitest.WantStatus(t, n.Post(fixture.RestorePath, ops, first), 200)
	apitest.WantStatus(t, n.Get("sys/storage/raft/snapshot-status", ops), 200) // the token that ran the restore and its parent still work, although the backup has neither
	apitest.WantStatus(t, n.Get("auth/token/lookup-self", parent), 200)
	for _, path := range []string{fixture.RestorePath, fixture.RestorePath + "?dry_run=true"} {
		r := n.Post(path, ops, first)
		apitest.WantError(t, r, 400, "bad_snapshot")
		if !strings.Contains(r.Errors(), "generation 0") {
			t.Errorf("it does not say why: %s", r)
		}
	}
	second := fixture.SaveBackup(t, n)
	apitest.WantStatus(t, fixture.RestoreBackup(n, second), 200)
	apitest.WantStatus(t, n.Post(fixture.RestorePath+"-force", n.Root(), first), 200)
	if got := generation(n); got != "3" {
		t.Errorf("the generation is %s", got)
	}
	report := apitest.WantStatus(t, verify(n, fixture.SaveBackup(t, n)), 200)
	if got := fmt.Sprint(report.At("data", "generation")); got != "3" {
		t.Errorf("the backup is of generation %s", got)
	}
	n.Restart()
	n.Unseal()
	if got := generation(n); got != "3" {
		t.Errorf("after a restart the generation is %s", got)
	}
}

// A restore that is sent twice with the same idempotency key runs once.
func TestARestoreSentTwiceIsDoneOnce(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	raw := fixture.SaveBackup(t, n)
	ctx := client.WithIdempotencyKey(t.Context(), "restore-1")
	raft := n.Client(n.Root()).Raft()
	for i := range 2 {
		if i == 1 {
			n.Must("sys/policies/acl/since", object{"policy": `path "a" { capabilities = ["read"] }`})
		}
		did, err := raft.Restore(ctx, bytes.NewReader(raw), client.RestoreOptions{})
		if err != nil || did.Generation != 1 {
			t.Errorf("%+v, %v", did, err)
		}
	}
	_, err := raft.Restore(ctx, bytes.NewReader(fixture.SaveBackup(t, n)), client.RestoreOptions{})
	if answered := (*client.Error)(nil); err == nil || !errors.As(err, &answered) || answered.Code != wire.IdempotencyMismatch {
		t.Errorf("another backup under the same key: %v", err)
	}
}

// A restore is refused if the caller loses permission during the upload, with or without a use
// limit on the token.
func TestRestoreRechecksPermissionAfterUpload(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	may := object{"policy": `path "sys/storage/raft/snapshot" { capabilities = ["update", "sudo"] }`}
	var raw []byte
	send := func(token string, meanwhile func()) int {
		body, w := io.Pipe()
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, n.URL()+"/v1/"+fixture.RestorePath, body)
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set(wire.HeaderToken, token)
		req.Header.Set("Expect", "100-continue") // the client holds back the body until the server starts to read it, so meanwhile runs after authorization
		go func() {
			_, _ = w.Write(raw[:len(raw)/2])
			if meanwhile != nil {
				meanwhile()
			}
			_, _ = w.Write(raw[len(raw)/2:])
			_ = w.Close()
		}()
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Error(err)
			return 0
		}
		_ = resp.Body.Close()
		return resp.StatusCode
	}
	for uses, what := range map[int]string{0: "uncounted", 1: "its last use", 3: "counted"} {
		make := func() string {
			return n.Must("auth/token/create", object{"policies": []string{"restorer"}, "num_uses": uses, "ttl": "1h"}).Text("auth", "client_token")
		}
		n.Must("sys/policies/acl/restorer", may)
		raw = fixture.SaveBackup(t, n)
		token := make()
		if uses != 1 { // a single-use token is used up when the request starts, so it cannot be revoked
			if code := send(token, func() { n.Must("auth/token/revoke", object{"token": token}) }); code != 403 {
				t.Errorf("%s, revoked meanwhile: %d", what, code)
			}
		}
		token = make()
		if code := send(token, func() { n.Must("sys/policies/acl/restorer", object{"policy": `path "a" { capabilities = ["read"] }`}) }); code != 403 {
			t.Errorf("%s, policy narrowed meanwhile: %d", what, code)
		}
		n.Must("sys/policies/acl/restorer", may)
		if code := send(make(), nil); code != 200 {
			t.Errorf("%s: %d", what, code)
		}
	}
}
