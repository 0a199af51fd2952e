//go:build slow

package consoletest

import (
	"crypto/ed25519"
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"filippo.io/torchwood"
	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/signet-kms/signet/client/auditproof"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/browser"
)

// withExtra replaces text in the record or the statement that a receipt carries.
func withExtra(t *testing.T, receipt, old, with string) string {
	t.Helper()
	extra, err := torchwood.ProofExtraData([]byte(receipt))
	must(t, err)
	if !strings.Contains(string(extra), old) {
		t.Fatalf("the receipt lacks %q: %s", old, extra)
	}
	encode := base64.StdEncoding.EncodeToString
	return strings.Replace(receipt, encode(extra), encode([]byte(strings.Replace(string(extra), old, with, 1))), 1)
}

// smallLog has the records 11 to 16, and the placeholder of a lost one.
type smallLog struct {
	t      *testing.T
	key    string
	signer note.Signer
	lines  [][]byte
	hashes []tlog.Hash
}

func newSmallLog(t *testing.T, origin string) *smallLog {
	private, public, err := note.GenerateKey(rand.Reader, origin)
	signer, signerErr := note.NewSigner(private)
	must(t, err, signerErr)
	l := &smallLog{t: t, key: public, signer: signer}
	for i := range int64(7) {
		line := fmt.Appendf(nil, `{"seq":%d,"key":"web"}`, 11+i)
		if i == 6 {
			line = []byte("missing 17")
		}
		hashes, err := tlog.StoredHashes(i, line, l)
		must(t, err)
		l.lines, l.hashes = append(l.lines, line), append(l.hashes, hashes...)
	}
	return l
}

func (l *smallLog) ReadHashes(indexes []int64) (hashes []tlog.Hash, _ error) {
	for _, i := range indexes {
		hashes = append(hashes, l.hashes[i])
	}
	return hashes, nil
}

func (l *smallLog) statement(size int64) string {
	root, err := tlog.TreeHash(size, l)
	text, signErr := auditproof.SignStatement(&wire.AuditTree{
		Origin: l.signer.Name(), NodeID: "n1", FirstSeq: 11, Adopted: 11, ReadBack: []wire.AuditSeqs{{From: 12, To: 12}},
		AuditTreeHead: wire.AuditTreeHead{Size: size, Root: root[:], Time: time.Unix(1e9, 0)},
	}, l.signer)
	must(l.t, err, signErr)
	return string(text)
}

func (l *smallLog) receipt(index, size int64, signers ...note.Signer) string {
	root, err := tlog.TreeHash(size, l)
	proof, proofErr := tlog.ProveRecord(size, index, l)
	head := torchwood.Checkpoint{Origin: l.signer.Name(), Tree: tlog.Tree{N: size, Hash: root}}
	checkpoint, signErr := note.Sign(&note.Note{Text: head.String()}, signers...)
	must(l.t, err, proofErr, signErr)
	return string(auditproof.FormatReceipt(l.lines[index], index, proof, checkpoint, []byte(l.statement(size))))
}

func newWitness(t *testing.T, name string) *torchwood.CosignatureSigner {
	_, key, err := ed25519.GenerateKey(nil)
	witness, signerErr := torchwood.NewCosignatureSigner(name, key)
	must(t, err, signerErr)
	return witness
}

// The page accepts a receipt only if client/auditproof does, and reads the same facts from it.
func TestReceiptCheckAgreesWithTheSDK(t *testing.T) {
	t.Parallel()
	p := open(t, apitest.New(t), "receipts")
	p.importParts()
	p.Eval(`Promise.all(["../proof/trust", "../proof/receipt"].map(part)).then(([{ parseTrust }, { openReceipt }]) => {
		window.examine = (receipt, trust) => parseTrust(trust).then((keys) => openReceipt(receipt, keys))
			.then((r) => [r.seq, r.hashed, r.cosigned.length, r.record].join(" "), () => "");
	})`)
	want := func(valid bool, name, receipt, trust string) {
		t.Helper()
		var facts string
		if keys, err := auditproof.ParseTrust([]byte(trust)); err == nil {
			if r, err := keys.OpenReceipt([]byte(receipt)); err == nil {
				facts = fmt.Sprintf("%d %s %d %s", r.Seq, r.Hashed, len(r.Cosigned), r.Record)
			}
		}
		if got := p.Eval("examine(..." + browser.JS([]string{receipt, trust}) + ")"); got != facts || valid != (got != "") {
			t.Errorf("%s: the page finds %q, and the SDK %q", name, got, facts)
		}
	}
	l, forger := newSmallLog(t, "signet/c/n1/1"), newSmallLog(t, "signet/c/n1/1")
	a, b := newWitness(t, "a.example"), newWitness(t, "b.example")
	keys := fmt.Sprintf("log %s\nwitness a %s\nwitness b %s\n", l.key, a.Verifier(), b.Verifier())
	lenient, strict := keys+"quorum none\n", keys+"group both all a b\nquorum both\n"
	for size := range int64(8) {
		for index := range size {
			want(index < 6, fmt.Sprint(index, " of ", size), l.receipt(index, size, l.signer), lenient)
		}
	}
	good := l.receipt(2, 7, l.signer, a, b)
	hash := strings.Split(good, "\n")[3] + "\n"
	want(true, "cosigned", good, strict)
	want(true, "any witness", l.receipt(2, 7, l.signer, b), keys+"group one any a b\nquorum one\n")
	want(true, "pasted", "```\n"+strings.NewReplacer("\n", "\r\n", "—", "???").Replace(good)+"```\n", strict)
	want(false, "one witness twice", l.receipt(2, 7, l.signer, a, a), strict)
	for name, receipt := range map[string]string{
		"another record":     withExtra(t, good, "web", "wet"),
		"another node":       withExtra(t, good, `"n1"`, `"n2"`),
		"an older statement": withExtra(t, good, l.statement(7), l.statement(6)),
		"a forged statement": withExtra(t, good, l.statement(7), forger.statement(7)),
		"another index":      strings.Replace(good, "index 2", "index 3", 1),
		"a shorter proof":    strings.Replace(good, hash, "", 1),
		"a longer proof":     strings.Replace(good, hash, hash+hash, 1),
		"another log key":    l.receipt(2, 7, forger.signer),
		"only witnesses":     l.receipt(2, 7, a, b),
		"a false witness":    l.receipt(2, 7, l.signer, newWitness(t, "a.example")),
		"two receipts":       good + good,
		"half a receipt":     good[:len(good)/2],
	} {
		want(false, name, receipt, lenient)
	}
	for _, trust := range []string{
		keys, good, "quorum none", keys + "quorum c", strict + "quorum none", keys + "group g 0 a\nquorum g",
		lenient + "log " + forger.key, "quorum none\nlog " + newSmallLog(t, "other").key,
	} {
		want(false, trust, good, trust)
	}
	accepted := p.Eval(fmt.Sprintf(`((text, trust) => Promise.all([...text].map(async (c, i) =>
		await examine(text.slice(0, i) + (c === "A" ? "B" : "A") + text.slice(i + 1), trust) && " " + i)))(%s, %s)
		.then((found) => found.join(""))`, browser.JS(good), browser.JS(strict)))
	if accepted != "" {
		t.Errorf("the page accepts a changed character at%s of\n%s", accepted, good)
	}

	// PowerShell saves text as UTF-16.
	file := filepath.Join(t.TempDir(), "receipt.txt")
	saved, err := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune("\ufeff"+l.receipt(0, 7, l.signer, a, b))))
	must(t, err, os.WriteFile(file, saved, 0o600))
	p.ChooseFiles("Choose receipt", file)
	p.Fill("Trust file", strict)
	p.Await("The receipt is valid", "older than the log's hash tree", "b.example cosigned at")
	must(t, os.Truncate(file, 5<<20))
	p.ChooseFiles("Choose receipt", file)
	p.Await("Not checked", "larger than 4 MiB")
}

func TestTrustFileAgreesWithTheSDK(t *testing.T) {
	t.Parallel()
	p := open(t, apitest.New(t), "receipts")
	p.importParts()
	witnesses := map[rune]wire.AuditWitness{}
	for _, name := range "abc" {
		witnesses[name] = wire.AuditWitness{Key: newWitness(t, string(name)).Verifier().String()}
	}
	for _, nodes := range [][]string{{""}, {"a", ""}, {"a", "b"}, {"abc", "cba"}, {"ab", "bc"}} {
		logs := []wire.AuditLog{{Key: "ended"}, {AuditTree: wire.AuditTree{State: wire.AuditTreeActive, NodeID: "n9"}, Why: "sealed"}}
		for _, names := range nodes {
			log := wire.AuditLog{AuditTree: wire.AuditTree{State: wire.AuditTreeActive}, Key: names}
			for _, name := range names {
				log.Witnesses = append(log.Witnesses, witnesses[name])
			}
			logs = append(logs, log)
		}
		got := p.Eval(`part("../proof/trust").then(({ formatTrust }) => formatTrust(` + browser.JS(logs) + `))`)
		if want := auditproof.FormatTrust(wire.AuditLogs{Logs: logs}); got != string(want) {
			t.Errorf("%q:\n%s\nwant:\n%s", nodes, got, want)
		}
	}
}
