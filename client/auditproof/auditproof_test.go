package auditproof

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"filippo.io/torchwood"
	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/testtier"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// testLog is a log of the seqs 11 to 17, whose last leaf is a placeholder.
type testLog struct {
	wire.AuditLog
	signer note.Signer
	lines  [][]byte
	hashes []tlog.Hash
}

// newLog derives the log's key from seed, so that fuzzing processes agree on it.
func newLog(origin string, seed byte) *testLog {
	private, public, err := note.GenerateKey(bytes.NewReader(bytes.Repeat([]byte{seed}, 32)), origin)
	l := &testLog{signer: must(note.NewSigner(must(private, err)))}
	for seq := 11; seq < 17; seq++ {
		l.lines = append(l.lines, fmt.Appendf(nil, `{"seq":%d,"operation":"transit/sign"}`, seq))
	}
	l.lines = append(l.lines, []byte("missing 17"))
	for i, line := range l.lines {
		l.hashes = append(l.hashes, must(tlog.StoredHashes(int64(i), line, l))...)
	}
	root := must(tlog.TreeHash(7, l))
	l.AuditTree = wire.AuditTree{
		Origin: origin, NodeID: "n1", FirstSeq: 11, Adopted: 11, ReadBack: []wire.AuditSeqs{{From: 12, To: 12}},
		AuditTreeHead: wire.AuditTreeHead{Size: 7, Root: root[:], Time: time.Unix(1e9, 0).UTC()},
	}
	l.Key, l.Checkpoint = public, string(must(SignCheckpoint(&l.AuditTree, l.signer)))
	return l
}

func (l *testLog) ReadHashes(indexes []int64) (hashes []tlog.Hash, _ error) {
	for _, i := range indexes {
		hashes = append(hashes, l.hashes[i])
	}
	return hashes, nil
}

func (l *testLog) receipt(index int64) []byte {
	return FormatReceipt(l.lines[index], index, must(tlog.ProveRecord(7, index, l)), []byte(l.Checkpoint), must(SignStatement(&l.AuditTree, l.signer)))
}

// cosign adds a witness's signature to the checkpoint, and returns a trust file that demands it.
func (l *testLog) cosign() []byte {
	key := ed25519.NewKeyFromSeed(make([]byte, 32))
	witness := must(torchwood.NewCosignatureSigner("witness.example", key))
	text, _, _ := strings.Cut(l.Checkpoint, "\n\n")
	l.Checkpoint = string(must(note.Sign(&note.Note{Text: text + "\n"}, l.signer, witness)))
	return fmt.Appendf(nil, "log %s\nwitness w %s\nquorum w\n", l.Key, witness.Verifier())
}

func listOf(logs ...*testLog) (all wire.AuditLogs) {
	for _, l := range logs {
		all.Logs = append(all.Logs, l.AuditLog)
	}
	return all
}

func trustOf(logs ...*testLog) *Trust { return must(ParseTrust(FormatTrust(listOf(logs...)))) }

func TestReceiptSaysWhenItsRecordWasHashed(t *testing.T) {
	t.Parallel()
	l := newLog("a", 1)
	trust := trustOf(newLog("b", 2), l)
	for i, hashed := range []string{HashedAdopted, HashedReadBack, HashedWhenWritten} {
		want := &Receipt{Record: string(l.lines[i]), NodeID: "n1", Seq: uint64(11 + i), Hashed: hashed, Origin: "a", Size: 7, Accepted: l.Time}
		if got, err := trust.OpenReceipt(l.receipt(int64(i))); !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, %v; want %+v", got, err, want)
		}
	}
}

func TestReceiptWithOneByteChangedIsRefusedOrSaysTheSame(t *testing.T) {
	t.Parallel()
	l := newLog("a", 1)
	demanding := l.cosign()
	receipt := l.receipt(2)
	for name, file := range map[string][]byte{"quorum": demanding, "no quorum": bytes.Replace(demanding, []byte("quorum w"), []byte("quorum none"), 1)} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			trust := must(ParseTrust(file))
			want := must(trust.OpenReceipt(receipt))
			if len(want.Cosigned) != 1 {
				t.Fatalf("cosigned by %v", want.Cosigned)
			}
			for at, was := range receipt {
				values := []byte{was ^ 1, '\n'}
				if !testtier.Quick() {
					values = append(values, was^2, was^0x20, was^0x80, ' ', '\r', '=', '0', 0)
				}
				for _, b := range values {
					changed := slices.Clone(receipt)
					changed[at] = b
					if got, err := trust.OpenReceipt(changed); err == nil && !reflect.DeepEqual(got, want) {
						t.Errorf("byte %d as %q: %+v", at, b, got)
					}
				}
			}
		})
	}
}

func TestReceiptsThatDoNotHold(t *testing.T) {
	t.Parallel()
	l, other := newLog("a", 1), newLog("b", 2)
	trust, proof := trustOf(l, other), must(tlog.ProveRecord(7, 2, l))
	with := func(line []byte, statement []byte) []byte {
		return FormatReceipt(line, 2, proof, []byte(l.Checkpoint), statement)
	}
	statement, shorter := must(SignStatement(&l.AuditTree, l.signer)), l.AuditTree
	shorter.Size--
	for want, receipt := range map[string][]byte{
		"isn't a receipt":                 []byte("hello"),
		"lost its empty lines":            bytes.ReplaceAll(l.receipt(2), []byte("\n\n"), []byte("\n")),
		"no key for this log":             newLog("c", 3).receipt(2),
		"not signed by the key":           newLog("a", 3).receipt(2),
		"checkpoint was changed":          bytes.Replace(l.receipt(2), []byte("\na\n7\n"), []byte("\na\n8\n"), 1),
		"or its proof was changed":        with(l.lines[3], statement),
		"belongs to another":              with(l.lines[2], must(SignStatement(&shorter, l.signer))),
		"by the key of another log":       with(l.lines[2], must(SignStatement(&l.AuditTree, other.signer))),
		"statement has an unknown format": with(l.lines[2], []byte(l.Checkpoint)),
		"placeholder for a lost record":   l.receipt(6),
	} {
		if _, err := trust.OpenReceipt(receipt); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	if _, err := must(ParseTrust(newLog("a", 1).cosign())).OpenReceipt(l.receipt(2)); !errors.Is(err, ErrQuorum) {
		t.Errorf("without the cosignature: %v", err)
	}
}

func TestSavedFilesAreReadBack(t *testing.T) {
	t.Parallel()
	a, b := newLog("a", 1), newLog("b", 2)
	a.cosign()
	wide := func(text string) string {
		out := []byte{0xff, 0xfe}
		for _, unit := range utf16.Encode([]rune(strings.ReplaceAll(text, "\n", "\r\n"))) {
			out = append(out, byte(unit), byte(unit>>8))
		}
		return string(out)
	}
	for name, save := range map[string]func(string) string{
		"unchanged":  func(s string) string { return s },
		"trimmed":    strings.TrimSpace,
		"CRLF, BOM":  func(s string) string { return "\ufeff\r\n" + strings.ReplaceAll(s, "\n", "\r\n") },
		"UTF-16":     wide,
		"fenced":     func(s string) string { return "```text\n" + s + "```\n" },
		"indented":   func(s string) string { return "    " + strings.ReplaceAll(s, "\n", "  \n    ") },
		"quoted":     func(s string) string { return "> " + strings.ReplaceAll(s, "\n", "\n> ") },
		"ASCII":      func(s string) string { return strings.ReplaceAll(s, "—", "???") },
		"hyphen":     func(s string) string { return strings.ReplaceAll(s, "—", "-") },
		"PowerShell": func(s string) string { return wide(strings.ReplaceAll(s, "—", "ΓÇö")) },
	} {
		saved := func(text []byte) []byte { return []byte(save(string(text))) }
		trust, err := ParseTrust(saved(FormatTrust(listOf(a, b))))
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if _, err := trust.OpenReceipt(saved(a.receipt(2))); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		want := []SavedCheckpoint{{"a", TreeOf(a.AuditTreeHead), []byte(a.Checkpoint)}, {"b", TreeOf(b.AuditTreeHead), []byte(b.Checkpoint)}}
		for _, file := range [][]byte{FormatCheckpoints(listOf(a, b)), []byte(a.Checkpoint + b.Checkpoint)} {
			if got, err := ParseCheckpoints(saved(file)); !reflect.DeepEqual(got, want) {
				t.Errorf("%s: %v, %v", name, got, err)
			}
		}
	}
}

func TestBadFilesAreRefusedWithoutQuotes(t *testing.T) {
	t.Parallel()
	l := newLog("a", 1)
	check := func(err error, want string) {
		t.Helper()
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	for text, want := range map[string]string{
		"secret": "line 1: unknown keyword", "log secret": "line 1: invalid log", "quorum secret": "names no witness", "log " + l.Key: "no quorum",
		"#\n\u00a0\v\nquorum none": "no audit log keys", "log " + l.Key + "\nlog " + newLog("a", 2).Key + "\nquorum none": "two keys",
	} {
		_, err := ParseTrust([]byte(text))
		check(err, want)
	}
	_, err := must(ParseTrust(FormatTrust(listOf(l)))).OpenReceipt(append(l.receipt(1), l.receipt(2)...))
	check(err, "contains 2 receipts")
	unsigned, _, _ := strings.Cut(l.Checkpoint, "—")
	for text, want := range map[string]string{"": "no signed", "secret": "no signed", unsigned: "no signed", l.Checkpoint + "\nsecret": "number 1"} {
		_, err := ParseCheckpoints([]byte(text))
		check(err, want)
	}
}

// Whatever opens as a receipt has a record of the log, under its own seq.
func FuzzReceipt(f *testing.F) {
	l := newLog("a", 1)
	trust := must(ParseTrust(l.cosign()))
	for i := range l.lines {
		f.Add(l.receipt(int64(i)))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if r, err := trust.OpenReceipt(text); err == nil && (r.Seq < 11 || r.Seq > 16 || r.Record != string(l.lines[r.Seq-11])) {
			t.Errorf("accepted %+v", r)
		}
	})
}

// A trust file that parses has a policy for each of its logs, and none lets a checkpoint pass unsigned.
func FuzzTrustAndCheckpoints(f *testing.F) {
	l := newLog("a", 1)
	f.Add(l.cosign())
	f.Add(FormatTrust(listOf(l, newLog("b", 2))))
	f.Add(FormatCheckpoints(listOf(l, l)))
	f.Fuzz(func(t *testing.T, text []byte) {
		if all, err := ParseCheckpoints(text); err == nil && len(all) == 0 {
			t.Error("no checkpoint, and no error")
		}
		trust, err := ParseTrust(text)
		if err != nil {
			return
		}
		for origin := range trust.logs {
			if policy, err := trust.Policy(origin); err != nil || policy.Check(origin, nil) == nil {
				t.Errorf("the policy of %q: %v", origin, err)
			}
		}
	})
}

// About every second signature of a log begins like a valid timestamp.
func TestALogDoesNotCosignItself(t *testing.T) {
	t.Parallel()
	for seed := range byte(16) {
		l := newLog("a", seed)
		if c := must(trustOf(l).OpenCheckpoint([]byte(l.Checkpoint))); len(c.Cosigned) > 0 {
			t.Errorf("key %d: %v", seed, c.Cosigned)
		}
	}
}
