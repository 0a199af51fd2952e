package seal

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"sync"
	"testing"

	"github.com/signet-kms/signet/client/redact"
	"github.com/signet-kms/signet/seal/barrier"
)

func createOpened(t testing.TB, n, k int) (*Record, []Share, *Opened) {
	t.Helper()
	r, shares, opened, err := Create(Params{ClusterID: testCluster, Shares: n, Threshold: k, Now: 1_700_000_000_000_000_000})
	if err != nil {
		t.Fatal(err)
	}
	return r, shares, opened
}

func nextTerm(t testing.TB, o *Opened) *Record {
	t.Helper()
	r, err := o.NextKeyVersion(1_700_000_001_000_000_000)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// The original unseal shares still open the seal record after each rotation of the barrier key.
func TestBarrierKeyRotatesUnderSameShares(t *testing.T) {
	t.Parallel()
	first, shares, opened := createOpened(t, 5, 3)
	b := opened.Barrier()
	n := barrier.Name{Kind: "command"}
	chain := []*Record{first}
	var sealed [][]byte
	var macs [][]byte
	for i := range 4 {
		out, err := b.Seal(n, []byte(fmt.Sprint(i)))
		if err != nil {
			t.Fatal(err)
		}
		mac, err := chain[i].MAC(b)
		if err != nil {
			t.Fatal(err)
		}
		sealed, macs = append(sealed, out), append(macs, mac)
		next := nextTerm(t, opened)
		if b.KeyVersion() != uint64(i+1) {
			t.Fatalf("term %d before the record is adopted", b.KeyVersion())
		}
		if err := opened.Adopt(next); err != nil {
			t.Fatal(err)
		}
		if b.KeyVersion() != uint64(i+2) || opened.Barrier() != b {
			t.Fatalf("term %d after %d rotations", b.KeyVersion(), i+1)
		}
		same := next.clone()
		same.Wrapped = first.Wrapped
		if !reflect.DeepEqual(same, first) {
			t.Fatalf("more than the term store changed: %+v", next)
		}
		chain = append(chain, next)
	}
	for i, r := range chain {
		u := NewUnsealing(r)
		var again *Opened
		for _, s := range shares[i%3 : i%3+3] {
			_, o, err := u.Submit(s.Base64())
			if err != nil {
				t.Fatal(err)
			}
			again = o
		}
		if again.Barrier().KeyVersion() != uint64(i+1) {
			t.Errorf("record %d opens to term %d", i, again.Barrier().KeyVersion())
		}
		for j := range sealed {
			got, err := again.Barrier().Open(n, sealed[j])
			if j <= i && (err != nil || string(got) != fmt.Sprint(j)) || j > i && !errors.Is(err, barrier.ErrUnknownKeyVersion) {
				t.Errorf("value of term %d under record %d: %q, %v", j+1, i, got, err)
			}
			if err := chain[j].VerifyMAC(again.Barrier(), macs[j]); j <= i && err != nil {
				t.Errorf("code of record %d under record %d: %v", j, i, err)
			}
		}
	}
}

func TestAdoptRefuses(t *testing.T) {
	t.Parallel()
	first, _, opened := createOpened(t, 3, 2)
	_, _, foreign, err := Create(Params{ClusterID: "another-cluster", Shares: 3, Threshold: 2})
	if err != nil {
		t.Fatal(err)
	}
	_, _, sameName := createOpened(t, 3, 2) // this seal has the same cluster ID but a different root key
	good := nextTerm(t, opened)
	change := func(f func(r *Record)) *Record {
		r := good.clone()
		f(r)
		return r
	}
	wrap := func(f func(ts *barrier.KeyStore)) *Record {
		return change(func(r *Record) {
			s := opened.opened()
			ts, err := s.record.unwrap(s.root)
			if err != nil {
				t.Fatal(err)
			}
			f(ts)
			binding, err := r.binding()
			if err != nil {
				t.Fatal(err)
			}
			if r.Wrapped, err = ts.Wrap(s.root, binding); err != nil {
				t.Fatal(err)
			}
		})
	}
	fresh, err := barrier.NewKeyStore(5)
	if err != nil {
		t.Fatal(err)
	}
	if err := fresh.AddVersion(6); err != nil {
		t.Fatal(err)
	}
	for desc, c := range map[string]struct {
		r    *Record
		want error
		says string
	}{
		"the same record":     {first, ErrNotSuccessor, "the same record"},
		"another cluster":     {nextTerm(t, foreign), ErrNotSuccessor, "cluster ID differs"},
		"another root":        {change(func(r *Record) { r.Wrapped = nextTerm(t, sameName).Wrapped }), ErrRecordDamaged, ""},
		"another seal":        {nextTerm(t, sameName), ErrNotSuccessor, "commitments differs"},
		"changed commitments": {change(func(r *Record) { r.Commitments[1][0] ^= 1 }), ErrNotSuccessor, "commitments differs"},
		"changed threshold":   {change(func(r *Record) { r.Threshold = 3 }), ErrNotSuccessor, "threshold differs"},
		"changed generation":  {change(func(r *Record) { r.Generation = 2 }), ErrNotSuccessor, "generation differs"},
		"changed creation":    {change(func(r *Record) { r.Created++ }), ErrNotSuccessor, "time of creation differs"},
		"fewer shares":        {change(func(r *Record) { r.Shares, r.Commitments = 2, r.Commitments[:2] }), ErrNotSuccessor, "number of shares differs"},
		"none":                {nil, ErrRecord, "the record is missing"},
		"another type":        {change(func(r *Record) { r.Type = "pkcs11" }), ErrRecord, "seal type"},
		"flipped bit":         {change(func(r *Record) { r.Wrapped[40] ^= 1 }), ErrRecordDamaged, ""},
		"cut":                 {change(func(r *Record) { r.Wrapped = r.Wrapped[:20] }), ErrRecordDamaged, ""},
		"no new term":         {wrap(func(*barrier.KeyStore) {}), ErrNotSuccessor, "missing, changed, or skipped"},
		"two new terms":       {wrap(func(ts *barrier.KeyStore) { _ = ts.AddVersion(1); _ = ts.AddVersion(2) }), ErrNotSuccessor, "missing, changed, or skipped"},
		"terms exchanged":     {wrap(func(ts *barrier.KeyStore) { *ts = *fresh }), ErrNotSuccessor, "missing, changed, or skipped"},
	} {
		err := opened.Adopt(c.r)
		if !errors.Is(err, c.want) || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %v", desc, err)
		}
		if opened.Barrier().KeyVersion() != 1 || opened.opened().record.Wrapped == nil || !bytes.Equal(opened.opened().record.Wrapped, first.Wrapped) {
			t.Fatalf("%s changed the Opened", desc)
		}
	}
	other := nextTerm(t, opened) // a rotation that competes with good: both add key version 2, but with different keys
	if err := opened.Adopt(good); err != nil {
		t.Fatal(err)
	}
	if err := opened.Adopt(other); !errors.Is(err, ErrNotSuccessor) || opened.Barrier().KeyVersion() != 2 {
		t.Errorf("a second record with the number of the first: %v", err)
	}
	if err := opened.Adopt(first); !errors.Is(err, ErrNotSuccessor) || opened.Barrier().KeyVersion() != 2 {
		t.Errorf("back to the first record: %v", err)
	}
}

func TestAdvanceToAndOpenSeparately(t *testing.T) {
	t.Parallel()
	first, shares, opened := createOpened(t, 3, 2)
	u := NewUnsealing(first)
	submit(t, u, shares[0])
	_, late, err := u.Submit(shares[1].Hex())
	if err != nil {
		t.Fatal(err)
	}
	for range 3 {
		if err := opened.Adopt(nextTerm(t, opened)); err != nil {
			t.Fatal(err)
		}
	}
	newest := opened.opened().record
	beside, err := late.OpenSeparately(newest)
	if err != nil || beside.Barrier().KeyVersion() != 4 || late.Barrier().KeyVersion() != 1 {
		t.Fatalf("beside: %v", err)
	}
	if !same(t, beside.Barrier(), opened.Barrier()) {
		t.Error("beside has other keys")
	}
	beside.Wipe()
	for range 2 { // advancing to the same record a second time must change nothing
		if err := late.AdvanceTo(newest); err != nil || late.Barrier().KeyVersion() != 4 {
			t.Fatalf("reach: term %d, %v", late.Barrier().KeyVersion(), err)
		}
	}
	if !same(t, late.Barrier(), opened.Barrier()) {
		t.Error("after reaching it has other keys")
	}
	if err := late.AdvanceTo(first); !errors.Is(err, ErrNotSuccessor) || late.Barrier().KeyVersion() != 4 {
		t.Errorf("back: %v", err)
	}
	_, _, foreign := createOpened(t, 3, 2)
	for desc, err := range map[string]error{
		"reach":  late.AdvanceTo(nextTerm(t, foreign)),
		"beside": func() error { _, err := late.OpenSeparately(nextTerm(t, foreign)); return err }(),
	} {
		if !errors.Is(err, ErrNotSuccessor) {
			t.Errorf("%s a record of another seal: %v", desc, err)
		}
	}
}

func TestOpenedIsUnusableAfterWipe(t *testing.T) {
	t.Parallel()
	first, _, opened := createOpened(t, 3, 2)
	next := nextTerm(t, opened)
	root := opened.opened().root
	if bytes.Equal(root, make([]byte, rootSize)) || len(root) != rootSize {
		t.Fatalf("a root key of %d bytes", len(root))
	}
	opened.Wipe()
	opened.Wipe()
	if !bytes.Equal(root, make([]byte, rootSize)) {
		t.Error("the root key is still in memory")
	}
	for desc, o := range map[string]*Opened{"wiped": opened, "zero": {}, "nil": nil} {
		_, nextErr := o.NextKeyVersion(1)
		_, besideErr := o.OpenSeparately(first)
		_, sealErr := o.Barrier().Seal(barrier.Name{Kind: "k"}, nil)
		for i, err := range []error{nextErr, besideErr, sealErr, o.Adopt(next), o.AdvanceTo(next)} {
			if !errors.Is(err, barrier.ErrWiped) {
				t.Errorf("%s, call %d: %v", desc, i, err)
			}
		}
		o.Wipe()
	}
}

// A failed open leaves no root key in memory.
func TestFailedOpenLeavesNoRoot(t *testing.T) {
	t.Parallel()
	r, _, opened := createOpened(t, 3, 2)
	r.Wrapped[0] ^= 1
	root := bytes.Clone(opened.opened().root)
	if _, err := openRecord(r, root); !errors.Is(err, ErrRecordDamaged) {
		t.Fatal(err)
	}
	if o, err := opened.OpenSeparately(r); !errors.Is(err, ErrRecordDamaged) || o != nil {
		t.Fatal(err)
	}
}

func TestConcurrentRotations(t *testing.T) {
	t.Parallel()
	_, _, opened := createOpened(t, 3, 2)
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			for range 10 {
				next, err := opened.NextKeyVersion(1)
				if err == nil {
					err = opened.Adopt(next)
				}
				if err != nil && !errors.Is(err, ErrNotSuccessor) {
					t.Error(err)
				}
				if _, err := opened.Barrier().Seal(barrier.Name{Kind: "k"}, nil); err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	if term := opened.Barrier().KeyVersion(); term < 2 || term > 41 {
		t.Errorf("term %d", term)
	}
}

func TestRootKeyIsNotPrinted(t *testing.T) {
	t.Parallel()
	_, _, opened := createOpened(t, 3, 2)
	root := opened.opened().root
	type nested struct {
		o Opened
		p *Opened
	}
	for name, v := range map[string]any{
		"Opened": *opened, "*Opened": opened, "slice": []*Opened{opened}, "nested": nested{*opened, opened}, "nested by *": &nested{*opened, opened},
	} {
		var outs []string
		for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%X", "%d", "%c", "%U", "%p", "%t"} {
			outs = append(outs, fmt.Sprintf(verb, v))
		}
		js, _ := json.Marshal(v)
		outs = append(outs, string(js))
		for _, out := range outs {
			for _, form := range []string{
				string(root), hex.EncodeToString(root[:8]), strings.ToUpper(hex.EncodeToString(root[:8])),
				base64.StdEncoding.EncodeToString(root)[:10], strings.Trim(fmt.Sprint(root[:4]), "[]"),
			} {
				if strings.Contains(out, form) {
					t.Errorf("%s printed the root key: %s", name, out)
				}
			}
		}
	}
	for _, v := range []any{*opened, opened} {
		if got := fmt.Sprintf("%v|%+v|%#v|%s|%q|%d", v, v, v, v, v, v); strings.Count(got, redact.Text) != 6 {
			t.Errorf("%T: %s", v, got)
		}
		if _, err := json.Marshal(v); err == nil {
			t.Errorf("%T became JSON", v)
		}
	}
}
