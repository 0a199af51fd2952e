//go:build slow

package jwtstatus

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/raftstore/testhook"
	"github.com/signet-kms/signet/test/harness/apitest"
)

func TestUnknownForABareJTIAndAnImportedKey(t *testing.T) {
	_, n := newCluster(t, 1, apitest.Durability("os"))
	if s := statusOf(t, n, "acme", wire.JWTStatusRequest{JTI: "x"}); s.Origin != unknown || s.State != unknown || s.Doubts[0].Kind != wire.JWTDoubtBareJTI {
		t.Errorf("%+v", s)
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	der, err := x509.MarshalPKCS8PrivateKey(key)
	must(t, err)
	wrapped, err := client.WrapKey(n.WrappingKey(t), der)
	must(t, err)
	_, err = n.Client(n.Root()).JWT().WriteIssuer(t.Context(), "old", wire.IssuerRequest{
		Issuer: wire.StringOf("https://old.example"), Alg: wire.StringOf("ES256"), Import: &wire.IssuerImport{Ciphertext: wrapped.Ciphertext},
	})
	must(t, err)
	n.Must("jwt/issuers/old/profiles/access", object{"audience": []string{"api"}})
	genuine := issue(t, n, "old", "access")
	want(t, n, "old", genuine, issued)
	want(t, n, "old", forge(t, n, "old", genuine, nil), unknown, wire.JWTDoubtImportedKey)
}

// A node that is gone matters for the keys and the times at which it could sign, and for no others.
func TestUnknownWithoutANode(t *testing.T) {
	c, n := newCluster(t, 3, apitest.Clocked())
	gone := c.Nodes[2]
	genuine := issue(t, gone, "acme", "access")
	gone.Stop()
	want(t, n, "acme", genuine, unknown, wire.JWTDoubtNoAnswer)
	gone.Start()
	want(t, n, "acme", genuine, unknown, wire.JWTDoubtNoAnswer) // it is sealed
	gone.Stop()
	n.Must("sys/storage/raft/remove-peer", object{"server_id": gone.ID()})
	want(t, n, "acme", genuine, unknown, wire.JWTDoubtFormerNode)

	c.Nodes = c.Nodes[:2]
	c.Join(c.Add(gone.ID(), apitest.Clocked()), false)
	c.Settle()
	want(t, n, "acme", genuine, unknown, wire.JWTDoubtFormerNode)
	want(t, n, "acme", forge(t, n, "acme", genuine, object{"iat": time.Now().Add(2 * time.Hour).Unix()}), never)
	want(t, n, "acme", forge(t, n, "acme", rotate(t, c, n), nil), never)
}

func TestUnknownAfterARecovery(t *testing.T) {
	c, n := newCluster(t, 2)
	genuine := issue(t, c.Nodes[1], "acme", "access")
	c.Nodes[1].Kill()
	n.Kill()
	if code, out, err := n.Command("n2\n", "operator", "recover", "--config", n.ConfigFile()); code != 0 {
		t.Fatal(out, err)
	}
	n.NoteOfflineCommand()
	c.Nodes = c.Nodes[:1]
	restart(c, n)
	want(t, n, "acme", genuine, unknown, wire.JWTDoubtFormerNode)
}

func TestUnknownAfterARebuild(t *testing.T) {
	c, old := newCluster(t, 1)
	var backup bytes.Buffer
	must(t, old.Client(old.Root()).Raft().Snapshot(t.Context(), &backup))
	n := c.Add("back")
	n.RestoreFrom(old, tempFile(t, backup.Bytes()), "--accept-resurrection")
	genuine := issue(t, old, "acme", "access")
	want(t, n, "acme", genuine, unknown, wire.JWTDoubtRebuild)
	want(t, n, "acme", forge(t, old, "acme", genuine, object{"iat": time.Now().Add(48 * time.Hour).Unix()}), unknown, wire.JWTDoubtRebuild)
}

func TestUnknownAfterAnUncleanStop(t *testing.T) {
	for durability, origin := range map[string]string{"sync": never, "os": unknown} {
		t.Run(durability, func(t *testing.T) {
			c, n := newCluster(t, 1, apitest.Durability(durability))
			checkpoint(t, n)
			newIssuer(n, "later", "ES256") // so that the start of the process lies before the window
			forged := forge(t, n, "later", issue(t, n, "later", "access"), nil)
			n.Kill()
			restart(c, n)
			if origin == never {
				want(t, n, "later", forged, never, wire.JWTDoubtReadBack)
				return
			}
			want(t, n, "later", forged, unknown, wire.JWTDoubtUncleanStop)
			want(t, n, "acme", forge(t, n, "acme", rotate(t, c, n), nil), never)
		})
	}
}

// The record of an issuance is changed, so that it has a forged token's hash in place of its own.
func TestUnknownForAChangedRecord(t *testing.T) {
	_, n := newCluster(t, 1)
	genuine := issue(t, n, "acme", "access")
	forged := forge(t, n, "acme", genuine, nil)
	own, other := hashesOf(t, n, genuine, forged)
	overwrite(t, n, own, other)
	if s := want(t, n, "acme", forged, unknown, wire.JWTDoubtContradicted); s.Events[0].Proof != wire.JWTProofFailed {
		t.Errorf("%+v", s)
	}
	want(t, n, "acme", genuine, unknown, wire.JWTDoubtContradicted)

	overwrite(t, n, other, own)
	want(t, n, "acme", genuine, issued)
	want(t, n, "acme", forged, unknown, wire.JWTDoubtContradicted) // the finding stays
}

// An issuance is appended while the node is down, so that the tree takes it in.
func TestUnknownForAPlantedRecord(t *testing.T) {
	c, n := newCluster(t, 1)
	genuine := issue(t, n, "acme", "access")
	forged := forge(t, n, "acme", genuine, nil)
	own, other := hashesOf(t, n, genuine, forged)
	n.Stop()
	content, err := os.ReadFile(n.AuditLog())
	must(t, err)
	lines := slices.Collect(bytes.Lines(content))
	model := lines[slices.IndexFunc(lines, func(line []byte) bool { return bytes.Contains(line, []byte(own)) })]
	last := lines[len(lines)-1]
	lines[len(lines)-1] = slices.Concat(last[:bytes.IndexByte(last, ',')], bytes.Replace(model[bytes.IndexByte(model, ','):], []byte(own), []byte(other), 1))
	must(t, os.WriteFile(n.AuditLog(), slices.Concat(lines...), 0o600))
	restart(c, n)
	want(t, n, "acme", forged, unknown, wire.JWTDoubtReadBack)
}

func TestUnknownAfterTheLogWasReplaced(t *testing.T) {
	c, n := newCluster(t, 1)
	genuine := issue(t, n, "acme", "access")
	n.Stop()
	n.CheckAll(t)
	n.Tampers()
	n.Forget()
	must(t, os.Rename(n.AuditDir(), filepath.Join(t.TempDir(), "moved")))
	restart(c, n)
	want(t, n, "acme", genuine, unknown, wire.JWTDoubtContradicted, wire.JWTDoubtUncovered)
	want(t, n, "acme", forge(t, n, "acme", rotate(t, c, n), nil), never)
}

func TestUnknownAfterPruning(t *testing.T) {
	c, n := newCluster(t, 1, apitest.Durability("os"), apitest.AuditBlock(`rotate_size = "256KiB"`, `keep_size = "1MiB"`))
	genuine := issue(t, n, "acme", "access")
	// Filling the log is bounded by work, not by time: 100 batches are several times keep_size, even compressed.
	for batches := 0; batches < 100 && !strings.Contains(n.Log(), "pruned a segment"); batches++ {
		n.Must("jwt/sign/acme/access", object{"batch_input": slices.Repeat([]object{{"sub": "ann"}}, 1000)})
	}
	c.Eventually("the first segment is pruned", func() bool {
		records, err := n.Audit()
		return err == nil && records[0].Seq > 1
	})
	n.Forget()
	want(t, n, "acme", genuine, unknown, wire.JWTDoubtPruned)
}

func TestUnknownBeforeTheTrees(t *testing.T) {
	c, n := newCluster(t, 1, apitest.Limit(testhook.FeatureLevel, 7))
	genuine := issue(t, n, "acme", "access")
	forged := forge(t, n, "acme", genuine, nil)
	want(t, n, "acme", genuine, unknown, wire.JWTDoubtUncovered)
	want(t, n, "acme", forged, unknown, wire.JWTDoubtLevel)

	n.Stop()
	n.RunWith(apitest.Binary(t)) // it has no limit
	restart(c, n)
	awaitTrees(c, n)
	want(t, n, "acme", genuine, unknown, wire.JWTDoubtAdopted)
	want(t, n, "acme", forged, unknown, wire.JWTDoubtAdopted)
	want(t, n, "acme", forge(t, n, "acme", genuine, object{"iat": time.Now().Add(2 * time.Hour).Unix()}), never)
}

// Release 0.4 hashed tokens differently, and neither it nor 0.5 recorded the token inside an encrypted one.
func TestTokensOfEarlierReleases(t *testing.T) {
	t.Parallel()
	for _, commit := range []string{"f64d2e785be1109ea78ef70d40530a131fc6762a", "ca4704d8d161cf006c0614a3418ffbfe86bd3282"} {
		t.Run(commit[:7], func(t *testing.T) {
			t.Parallel()
			c := apitest.NewCluster(t, 1, apitest.Runs(apitest.Commit(commit).Path(t)))
			n := c.Nodes[0]
			newIssuer(n, "acme", "ES256")
			key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
			must(t, err)
			n.Must("jwt/issuers/acme/profiles/outside", encryptingTo(key))
			plain, encrypted := issue(t, n, "acme", "access"), issue(t, n, "acme", "outside")
			n.Stop()
			n.RunWith("")
			restart(c, n)
			awaitTrees(c, n)
			for token, events := range map[string]string{plain: "issued", encrypted: "issued", decrypt(t, encrypted, key): "(issued)"} {
				if s := want(t, n, "acme", token, unknown, wire.JWTDoubtAdopted); history(s) != events {
					t.Errorf("%+v", s)
				}
			}
		})
	}
}

func awaitTrees(c *apitest.Cluster, n *apitest.Node) {
	c.Eventually("the level rises", func() bool { return n.Get("sys/audit-log/trees", n.Root()).Status == 200 })
}

// Records have their node's clock, which may be days from the cluster's.
func TestClocksDoNotHideAToken(t *testing.T) {
	_, n := newCluster(t, 1, apitest.Clocked(), apitest.Durability("os"))
	var tokens []string
	for _, ahead := range []time.Duration{0, 3 * time.Hour, -48 * time.Hour, 6 * time.Hour, 0} {
		n.SetClock(ahead)
		tokens = append(tokens, issue(t, n, "acme", "access"))
		checkpoint(t, n)
	}
	for _, token := range tokens {
		want(t, n, "acme", token, issued)
		want(t, n, "acme", forge(t, n, "acme", token, nil), never)
	}
}
