//go:build slow

package sealing_test

import (
	"fmt"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// wantMigrated checks a seal migration's response: the seal type, the revision, and the list of
// seals that wrap the root key.
func wantMigrated(t *testing.T, r apitest.Reply, typ string, revision int, names ...string) {
	t.Helper()
	apitest.WantStatus(t, r, 200)
	list, _ := r.At("data", "wrappings").([]any)
	var got []string
	for _, w := range list {
		m, _ := w.(map[string]any)
		got = append(got, fmt.Sprintf("%v %v", m["type"], m["name"]))
	}
	if r.Text("data", "type") != typ || apitest.Number(t, r, "data", "revision") != int64(revision) || strings.Join(got, ", ") != strings.Join(names, ", ") {
		t.Errorf("want %s, revision %d, by %v: %s", typ, revision, names, r)
	}
}

// A serving node migrates its seal four times: from Shamir to transit, to transit plus exec, to
// exec alone, and back to Shamir.
func TestMigrations(t *testing.T) {
	t.Parallel()
	external := fixture.NewExternalKMS(t)
	n := apitest.New(t, apitest.Shares(3, 2))
	n.Must("transit/keys/web", object{"type": "ecdsa-p256"})
	signs := func() {
		t.Helper()
		apitest.WantStatus(t, n.Post("transit/sign/web", n.Root(), object{"input": "aGk="}), 200)
	}
	// The node already uses Shamir, so this migration changes nothing.
	wantMigrated(t, n.Post("sys/migrate-seal", n.Root(), object{"to": "shamir"}), "shamir", 0)
	apitest.WantText(t, apitest.WantError(t, n.Post("sys/migrate-seal", n.Root(), nil), 400, "bad_request"), "has no seal block")
	apitest.WantError(t, n.Post("sys/migrate-seal", n.Root(), object{"to": "transit"}), 400, "bad_request")
	apitest.WantError(t, n.Post("sys/migrate-seal", n.Root(), object{"to": "transit", "key": "x"}), 400, "unknown_field")
	apitest.WantError(t, n.Post("sys/migrate-seal", n.Allow("most", "sys/migrate-seal", "update"), nil), 403, "permission_denied")

	n.SealBy(external.HCL())
	n.Restart()
	awaitUnsealError(t, n, "the cluster is not set up for auto-unseal")
	if st := n.Get("sys/seal-status", ""); st.Text("type") != "shamir" || st.At("migration") != true || st.At("recovery_seal") != false {
		t.Errorf("%s", st)
	}
	n.Unseal()
	external.Close()
	apitest.WantText(t, apitest.WantError(t, n.Post("sys/migrate-seal", n.Root(), nil), 502, "seal_unavailable"), "responded with 503")
	external.Intercept(nil)
	signs()
	wantMigrated(t, n.Post("sys/migrate-seal", n.Root(), nil), "transit", 1, "transit transit/unseal")
	external.Watch(n)
	signs()
	n.Restart()
	n.AwaitUnsealed()

	// Rewrap under a new version of the external key, after which the old version can be disabled.
	external.Must("transit/keys/unseal/rotate", nil)
	r := n.Post("sys/migrate-seal", n.Root(), nil)
	wantMigrated(t, r, "transit", 2, "transit transit/unseal")
	list, _ := r.At("data", "wrappings").([]any)
	if v := list[0].(map[string]any)["version"]; fmt.Sprint(v) != "2" {
		t.Errorf("wrapped by version %v", v)
	}
	external.Must("transit/keys/unseal/config", object{"min_decryption_version": 2, "min_encryption_version": 2})
	n.Restart()
	n.AwaitUnsealed()

	n.SealBy(external.HCL() + fixture.ROT13Seal())
	n.Restart()
	n.AwaitUnsealed()
	if st := n.Get("sys/seal-status", ""); st.At("migration") != true || !strings.Contains(n.Log(), "run 'signet operator migrate-seal'") {
		t.Errorf("nobody is told that a migration is due: %s", st)
	}
	wantMigrated(t, n.Post("sys/migrate-seal", n.Root(), nil), "transit", 3, "transit transit/unseal", "exec exec")
	external.Close()
	n.Restart()
	n.AwaitUnsealed() // the external KMS is down, so the exec seal must unseal the node
	if ok, _ := unsealedBy(t, n, "exec"); ok != 1 {
		t.Errorf("%d unseals by exec", ok)
	}
	wantMigrated(t, n.Post("sys/migrate-seal", n.Root(), object{"to": "exec"}), "exec", 4, "exec exec")
	apitest.WantStatus(t, n.Post("sys/rotate", n.Root(), nil), 204)
	n.Restart()
	n.AwaitUnsealed()
	wantMigrated(t, n.Post("sys/migrate-seal", n.Root(), object{"to": "shamir"}), "shamir", 5)
	signs()
	n.SealBy("")
	n.Restart()
	if st := n.Get("sys/seal-status", ""); st.Text("type") != "shamir" || st.At("waiting") != nil || st.At("recovery_seal") != false {
		t.Errorf("%s", st)
	}
	n.Unseal()
	signs()
	migrationsAreRecorded(t, n)
}

func migrationsAreRecorded(t *testing.T, n *apitest.Node) {
	t.Helper()
	recs, err := n.Audit()
	apitest.NoError(t, err)
	var done, wraps []string
	for _, r := range recs {
		switch {
		case r.Operation == "sys/migrate-seal" && r.Type == audit.TypeOutcome && r.Outcome == audit.OutcomeOK:
			done = append(done, r.Fields["from"]+" to "+r.Fields["to"])
		case r.Operation == "seal/wrap":
			wraps = append(wraps, r.Fields["seals"])
		}
	}
	if got := strings.Join(done, "; "); got != "shamir to transit transit/unseal; transit to transit transit/unseal; "+
		"transit to transit transit/unseal, exec exec; transit to exec exec; exec to shamir" {
		t.Errorf("recorded migrations: %s", got)
	}
	// Expect five attempts to wrap the root key: four that succeeded and one that failed.
	if len(wraps) != 5 {
		t.Errorf("recorded wrappings: %q", wraps)
	}
}

// A cluster cannot be its own transit seal. Even if the seal's address is a proxy, the node
// recognises its own cluster behind it and refuses the migration.
func TestClusterCannotBeItsOwnTransitSeal(t *testing.T) {
	t.Parallel()
	external := fixture.NewExternalKMS(t)
	n := apitest.New(t)
	n.Must("transit/keys/unseal", object{"type": "aes256-gcm96"})
	n.SealBy(external.HCLOf("unseal", fmt.Sprintf("token = %q", n.NewToken("root"))))
	n.Restart()
	n.Unseal()
	own, err := url.Parse(n.URL())
	apitest.NoError(t, err)
	external.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		httputil.NewSingleHostReverseProxy(own).ServeHTTP(w, r)
		return true
	})
	r := n.Post("sys/migrate-seal", n.Root(), nil)
	apitest.WantText(t, apitest.WantError(t, r, 400, "bad_request"), "leads back to this cluster")
}

// After a kill at any step of a migration, either the old or the new seal unseals the node. Shares
// always work.
func TestKillInAMigration(t *testing.T) {
	t.Parallel()
	external := fixture.NewExternalKMS(t)
	n := apitest.New(t, apitest.Shares(3, 2))
	n.Must("transit/keys/web", object{"type": "ecdsa-p256"})
	n.SealBy(external.HCL())
	n.Restart()
	n.Unseal()
	outcomes := map[string]int{}
	ask := func(to string) <-chan struct{} {
		done := make(chan struct{})
		go func() {
			defer close(done)
			_, _ = n.Send("POST", "sys/migrate-seal", n.Root(), object{"to": to})
		}()
		return done
	}
	settle := func(step string) {
		t.Helper()
		n.Kill()
		external.Intercept(nil)
		n.Start()
		byItself := false
		for end := time.Now().Add(60 * time.Second); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
			st := n.Get("sys/seal-status", "")
			if byItself = st.At("sealed") == false; byItself || strings.Contains(st.Text("waiting"), "not set up for auto-unseal") {
				break
			}
		}
		if byItself {
			n.AwaitUnsealed()
			apitest.WantStatus(t, n.Do("PUT", "sys/seal", n.Root(), nil), 204)
		}
		n.Unseal() // the shares work whether or not the migration completed
		apitest.WantStatus(t, n.Post("transit/sign/web", n.Root(), object{"input": "aGk="}), 200)
		st := n.Get("sys/seal-status", "")
		if wrapped := st.Text("type") == "transit"; wrapped != byItself {
			t.Errorf("%s: it unsealed by itself: %t; %s", step, byItself, st)
		}
		outcomes[fmt.Sprintf("%s: %s", step, st.Text("type"))]++
	}
	for _, step := range []string{"sys/seal-status", "transit/encrypt/unseal", "transit/decrypt/unseal"} {
		reached, release := make(chan struct{}), make(chan struct{})
		external.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
			if strings.TrimPrefix(r.URL.Path, "/v1/") == step {
				close(reached)
				<-release
				return true
			}
			return false
		})
		done := ask("transit")
		<-reached
		settle("to transit, at " + step)
		close(release)
		<-done
		if outcomes["to transit, at "+step+": shamir"] != 1 {
			t.Errorf("before anything was proposed: %v", outcomes)
		}
	}
	rounds := 8
	if apitest.Long() {
		rounds = 60
	}
	for i := range rounds {
		passed := make(chan struct{}, 1)
		external.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
			if strings.HasSuffix(r.URL.Path, "/decrypt/unseal") {
				passed <- struct{}{}
			}
			return false
		})
		done := ask("transit")
		<-passed
		time.Sleep(time.Duration(i) * time.Millisecond)
		settle("to transit, committing")
		<-done
		apitest.WantStatus(t, n.Post("sys/migrate-seal", n.Root(), nil), 200)

		done = ask("shamir")
		time.Sleep(time.Duration(i) * 2 * time.Millisecond)
		settle("to shamir")
		<-done
		apitest.WantStatus(t, n.Post("sys/migrate-seal", n.Root(), object{"to": "shamir"}), 200)
	}
	external.Watch(n)
	t.Log(outcomes)
}
