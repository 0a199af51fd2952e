//go:build slow

package cluster_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// joinProxy poses as a cluster member to a joining node. It records all requests.
type joinProxy struct {
	mu    sync.Mutex
	heard []byte
	admit func(body []byte) []byte // builds the response to a join request
}

func (b *joinProxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	b.mu.Lock()
	b.heard = append(append(b.heard, []byte(r.URL.String())...), body...)
	for name, values := range r.Header {
		b.heard = append(b.heard, name+": "+strings.Join(values, ",")...)
	}
	b.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	if strings.HasSuffix(r.URL.Path, "/raft/admit") {
		_, _ = w.Write(b.admit(body))
		return
	}
	w.WriteHeader(http.StatusNotFound)
}

// A joining node never reveals its join token, either to an impostor or to a relaying proxy. It
// rejects a response that was tampered with.
func TestJoiningNodeNeverRevealsJoinToken(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 1)
	first := c.Nodes[0]
	n := c.Add("n2")
	n.Start()
	token := c.JoinToken("n2", false)
	answer := func(change func(map[string]any)) func([]byte) []byte {
		return func(body []byte) []byte {
			var sent map[string]any
			apitest.NoError(t, json.Unmarshal(body, &sent))
			r := first.Post("sys/storage/raft/admit", "", sent)
			if r.Status != 200 {
				t.Errorf("the cluster refused what was passed on: %s", r)
			}
			var out map[string]any
			apitest.NoError(t, json.Unmarshal(r.Body, &out))
			change(out["data"].(map[string]any))
			b, err := json.Marshal(out)
			apitest.NoError(t, err)
			return b
		}
	}
	stranger := &joinProxy{admit: func([]byte) []byte {
		return []byte(`{"data":{"certificate":"AAAA","roster":"e30="}}`)
	}}
	server := httptest.NewServer(stranger)
	defer server.Close()
	join := func() apitest.Reply {
		return n.Do(http.MethodPost, "sys/storage/raft/join", "", object{"leader_api_addr": server.URL, "join_token": token})
	}
	apitest.WantText(t, apitest.WantError(t, join(), 400, "invalid_credentials"), "not in the cluster")
	// Relay the cluster's real response, but alter the membership in it.
	stranger.admit = answer(func(data map[string]any) {
		roster, err := base64.StdEncoding.DecodeString(data["roster"].(string))
		apitest.NoError(t, err)
		altered := strings.Replace(string(roster), `"suffrage":"voter"`, `"suffrage":"replica"`, 1)
		if altered == string(roster) {
			t.Fatal("nothing was altered")
		}
		data["roster"] = base64.StdEncoding.EncodeToString([]byte(altered))
	})
	apitest.WantText(t, apitest.WantError(t, join(), 400, "invalid_credentials"), "not in the cluster")
	stranger.admit = answer(func(map[string]any) {})
	apitest.WantStatus(t, join(), 200)
	c.Admitted(n)
	c.Settle()

	secret, err := base64.RawURLEncoding.DecodeString(strings.Split(token, ".")[2])
	apitest.NoError(t, err)
	stranger.mu.Lock()
	defer stranger.mu.Unlock()
	for what, text := range map[string]string{
		"the token": token, "its secret": strings.Split(token, ".")[2], "the secret in base64": base64.StdEncoding.EncodeToString(secret), "the secret's bytes": string(secret),
	} {
		if strings.Contains(string(stranger.heard), text) {
			t.Errorf("the proxy saw %s", what)
		}
	}
}

// nodeCSR returns a DER-encoded certificate request (RFC 2986) for a node.
func nodeCSR(t *testing.T, key *ecdsa.PrivateKey, id string) []byte {
	t.Helper()
	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{Subject: pkix.Name{CommonName: id}}, key)
	apitest.NoError(t, err)
	return csr
}

// joinProof returns an HMAC over the fields of a join request. The HMAC proves that the sender has
// the join token.
func joinProof(t *testing.T, token string, said ...string) []byte {
	t.Helper()
	parts := strings.Split(token, ".")
	secret, err := base64.RawURLEncoding.DecodeString(parts[2])
	apitest.NoError(t, err)
	key := sha256.Sum256(append([]byte("signet join token v1\x00"+parts[1]+"\x00"), secret...))
	m := hmac.New(sha256.New, key[:])
	for _, p := range append([]string{"signet join request v1", parts[1]}, said...) {
		m.Write(binary.AppendUvarint(nil, uint64(len(p))))
		m.Write([]byte(p))
	}
	return m.Sum(nil)
}

// Replaying a used join token neither undoes a demotion nor lets another key take over the node's
// identity.
func TestAUsedJoinTokenChangesNothing(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 1)
	first, root := c.Nodes[0], c.Nodes[0].Root()
	n := c.Add("n2")
	n.Start()
	token := c.JoinToken("n2", false)
	apitest.WantStatus(t, fixture.RequestJoin(n, first, token), 200)
	c.Admitted(n)
	c.Settle()
	apitest.WantStatus(t, first.Post("sys/storage/raft/demote", root, fixture.ServerID("n2")), 204)

	file := func(name string) []byte {
		b, err := os.ReadFile(filepath.Join(n.DataDir(), "raft", name))
		apitest.NoError(t, err)
		return b
	}
	block, _ := pem.Decode(file("node.key"))
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	apitest.NoError(t, err)
	incarnation := strings.TrimSpace(string(file("node-incarnation")))
	address, _ := member(t, first, "n2")["address"].(string)
	ask := func(csr, proof []byte) apitest.Reply {
		return first.Post("sys/storage/raft/admit", "", object{
			"token_id": strings.Split(token, ".")[1], "proof": proof, "node_id": "n2", "incarnation": incarnation, "csr": csr, "feature_level": fixture.CurrentLevel,
			"cluster_addr": address, "api_addr": n.URL(),
		})
	}
	proof := func(csr []byte) []byte {
		return joinProof(t, token, "n2", incarnation, string(csr), address, n.URL(), string(binary.BigEndian.AppendUint64(nil, uint64(fixture.CurrentLevel))))
	}
	stranger, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	apitest.NoError(t, err)
	own, other := nodeCSR(t, key.(*ecdsa.PrivateKey), "n2"), nodeCSR(t, stranger, "n2")
	apitest.WantError(t, ask(other, proof(other)), 400, "invalid_credentials") // an attacker has the join token but not n2's key
	apitest.WantError(t, ask(other, proof(own)), 400, "invalid_credentials")   // an attacker replays n2's proof of the join token, but asks to certify another key
	apitest.WantError(t, ask(own, nil), 400, "invalid_credentials")
	apitest.WantStatus(t, ask(own, proof(own)), 200) // the node itself may retry after a lost response
	if m := member(t, first, "n2"); m["will_vote"] != false || m["voter"] != false {
		t.Errorf("a demoted node asked again, and is to vote: %v", m)
	}
	apitest.WantStatus(t, n.Post("transit/keys/on", root, object{"type": "ed25519"}), 200)
}

// Unauthenticated join requests produce a bounded number of audit records.
func TestUnauthenticatedJoinsDoNotFillAuditLog(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	token := "sgj1.abc." + strings.Repeat("A", 43) + "." + strings.Repeat("A", 43)
	nobody := "https://" + daemon.AddressForTest(t)
	began := time.Now()
	for i := range 400 {
		r := n.Post("sys/storage/raft/join", "", object{"leader_api_addr": nobody, "join_token": token})
		if r.Status == 200 {
			t.Fatalf("request %d joined: %s", i, r)
		}
	}
	most := 20 + int(11*time.Since(began).Seconds()) // the audit log allows one source a burst of 10 records, then 10 a second; add some slack
	recs, err := n.Audit()
	apitest.NoError(t, err)
	wrote := 0
	for _, r := range recs {
		if r.Path == "sys/storage/raft/join" {
			wrote++
		}
	}
	if wrote == 0 || wrote > most {
		t.Errorf("400 requests of a stranger wrote %d records, at most %d are expected", wrote, most)
	}
}

// A follower that rejects a join request audits the failure itself, because the request may never
// reach the leader.
func TestAFollowerAuditsAFailedAdmission(t *testing.T) {
	t.Parallel()
	follower := apitest.NewCluster(t, 3).Followers()[0]
	r := follower.DoRetrying("POST", "sys/storage/raft/admit", "", object{"token_id": "unknown", "node_id": "n9"})
	if r.Code() != "invalid_credentials" {
		t.Fatalf("got %s, want invalid_credentials", r)
	}
	follower.Stop() // stopping the node flushes its audit log
	recs, err := follower.Audit()
	apitest.NoError(t, err)
	for _, rec := range recs {
		if rec.RequestID == r.RequestID() && rec.Code == r.Code() {
			return
		}
	}
	t.Error("the follower has no audit record of the refusal")
}
