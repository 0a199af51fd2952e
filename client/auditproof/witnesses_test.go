package auditproof

import (
	"crypto/ed25519"
	"crypto/rand"
	"fmt"
	"strings"
	"testing"

	"filippo.io/torchwood"
	"golang.org/x/mod/sumdb/note"

	"github.com/signet-kms/signet/client/wire"
)

func TestQuorumIsOneThatEveryNodeCanMeet(t *testing.T) {
	t.Parallel()
	witness := func(name rune) *torchwood.CosignatureVerifier {
		s, err := torchwood.NewCosignatureSigner(string(name), ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
		if err != nil {
			t.Fatal(err)
		}
		return s.Verifier()
	}
	// Each node has a letter for each witness; - is none, ? a silent node, and ! one that was removed.
	for _, c := range []struct{ nodes, enough, tooFew, comment string }{
		{"- -", "-", "", ""},
		{"a", "a", "-", "ask its"},
		{"ab ab", "ab", "a b", ""},
		{"abc cba", "ab bc", "a", ""},
		{"ab ac", "a", "bc", ""},
		{"a b", "a b", "-", "any one"},
		{"a -", "-", "", "Some nodes have no witness"},
		{"a ?", "a", "-", `Node "n1" did not answer`},
		{"! a", "a", "-", ""},
	} {
		var logs wire.AuditLogs
		for i, node := range strings.Fields(c.nodes) {
			l := wire.AuditLog{AuditTree: wire.AuditTree{NodeID: fmt.Sprint("n", i), State: wire.AuditTreeActive}}
			_, l.Key, _ = note.GenerateKey(rand.Reader, l.NodeID)
			for _, name := range node {
				switch name {
				case '!':
					l.State = wire.AuditTreeRemoved
				case '?':
					l.Why = wire.AuditNodeSilent
				case '-':
				default:
					l.Witnesses = append(l.Witnesses, wire.AuditWitness{Name: "same", Key: witness(name).String()})
				}
			}
			logs.Logs = append(logs.Logs, l)
		}
		text := FormatTrust(logs)
		trust, err := ParseTrust(text)
		if err != nil || !strings.Contains(string(text), c.comment) {
			t.Fatalf("%s: %v\n%s", c.nodes, err, text)
		}
		policy, _ := trust.Policy("n0")
		key, _ := note.NewVerifier(logs.Logs[0].Key)
		for sets, want := range map[string]bool{c.enough: true, c.tooFew: false} {
			for set := range strings.FieldsSeq(sets) {
				sigs := []note.Signature{{Name: key.Name(), Hash: key.KeyHash()}}
				for _, name := range set {
					sigs = append(sigs, note.Signature{Name: string(name), Hash: witness(name).KeyHash()})
				}
				if err := policy.Check("n0", sigs); (err == nil) != want {
					t.Errorf("%s, cosigned by %s: %v\n%s", c.nodes, set, err, text)
				}
			}
		}
	}
}
