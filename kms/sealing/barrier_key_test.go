package sealing_test

import (
	"bytes"
	"context"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/sealing"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/transit"
	"github.com/signet-kms/signet/seal/barrier"
)

func rotateTerm(n *kmstest.Node) wire.BarrierStatus {
	n.T.Helper()
	st, err := n.Sealing.RotateTerm(n.T.Context(), n.RootCall("sys/rotate"))
	if err != nil {
		n.T.Fatal(err)
	}
	return st
}

func term(n *kmstest.Node) wire.BarrierStatus {
	n.T.Helper()
	st, err := n.Sealing.KeyStatus(n.Call(n.Root, "GET", "sys/key-status"))
	if err != nil {
		n.T.Fatal(err)
	}
	if bar := n.Core.Proposer.Barrier().KeyVersion(); bar != st.Term {
		n.T.Fatalf("the state has term %d, the barrier %d", st.Term, bar)
	}
	return st
}

func TestTermsRotateAndOldOnesOpen(t *testing.T) {
	n := kmstest.NewNode(t)
	sealed := make(map[transit.KeyRef]string)
	box := n.Key("box", "aes256-gcm96")
	encrypt := func() string {
		r, err := n.Transit.Encrypt(n.RootCall("transit/encrypt/box"), box, []transit.Item{{Input: kmstest.Field("hello")}}, false)
		if err != nil {
			t.Fatal(err)
		}
		return r[0].Text
	}
	var texts []string
	var refs []transit.KeyRef
	check := func(step string) {
		t.Helper()
		for _, ref := range refs {
			r, err := n.Transit.Verify(n.RootCall("transit/verify/"+ref.Name), ref, transit.SignOptions{}, []transit.Item{{Input: kmstest.Field("hello"), Signature: sealed[ref]}}, false)
			if err != nil || !r[0].Valid {
				t.Fatalf("%s: a signature of %s does not verify: %v", step, ref.Name, err)
			}
			if _, err := n.Sign(ref); err != nil {
				t.Fatalf("%s: %s does not sign: %v", step, ref.Name, err)
			}
		}
		for _, text := range texts {
			r, err := n.Transit.Decrypt(n.RootCall("transit/decrypt/box"), box, []transit.Item{{Ciphertext: text}}, false)
			if err != nil || string(r[0].Plain) != "hello" {
				t.Fatalf("%s: a ciphertext does not open: %v", step, err)
			}
		}
	}
	if st := term(n); st.Term != 1 || st.Encryptions == 0 || st.InstallTime.IsZero() {
		t.Fatalf("at the start: %+v", st)
	}
	for i := range 4 {
		ref := n.Key("key-"+string(rune('a'+i)), "ecdsa-p256")
		text, err := n.Sign(ref)
		if err != nil {
			t.Fatal(err)
		}
		sealed[ref], refs, texts = text, append(refs, ref), append(texts, encrypt())
		before := term(n)
		st := rotateTerm(n)
		if st.Term != before.Term+1 || st.Encryptions != 0 || st.InstallTime.Before(before.InstallTime) {
			t.Fatalf("rotation: %+v after %+v", st, before)
		}
		check("rotated")
		switch i {
		case 1:
			n.Restart() // from the log: the rotations are in the sealed tail
		case 2:
			if err := n.Core.Store.Snapshot(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		check("then")
		if st := term(n); st.Term != uint64(i+2) {
			t.Fatalf("term %d after %d rotations", st.Term, i+1)
		}
	}
	n.Restart() // from a snapshot and the log after it
	check("restarted")
	if err := n.Sealing.Seal(n.RootCall("sys/seal")); err != nil {
		t.Fatal(err)
	}
	n.Unseal()
	check("sealed and unsealed")
	rotateTerm(n)
	if st := term(n); st.Term != 6 {
		t.Fatalf("term %d", st.Term)
	}
	check("rotated after all that")
}

func TestRotationIsRecorded(t *testing.T) {
	n := kmstest.NewNode(t)
	rotateTerm(n)
	log := string(n.AuditLog())
	for _, want := range []string{`"sys/rotate"`, `"term":"2"`, `"intent"`, `"outcome"`} {
		if !strings.Contains(log, want) {
			t.Errorf("the audit log lacks %s", want)
		}
	}
}

func TestConcurrentRotations(t *testing.T) {
	n := kmstest.NewNode(t)
	ref := n.Key("web", "ed25519")
	var wg sync.WaitGroup
	var mu sync.Mutex
	seen := map[uint64]int{}
	for range 8 {
		c, w := n.RootCall("sys/rotate"), n.RootCall("sys/policies/acl/x")
		wg.Go(func() {
			st, err := n.Sealing.RotateTerm(context.Background(), c)
			if err != nil {
				t.Error(err)
				return
			}
			mu.Lock()
			seen[st.Term]++
			mu.Unlock()
		})
		wg.Go(func() {
			if err := n.Auth.WritePolicy(context.Background(), w, "x", `path "a" { capabilities = ["read"] }`); err != nil {
				t.Error(err)
			}
			if _, err := n.Transit.Sign(w, ref, transit.SignOptions{}, []transit.Item{{Input: kmstest.Field("hello")}}, false); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	for term := uint64(2); term <= 9; term++ {
		if seen[term] != 1 {
			t.Errorf("term %d was answered %d times: %v", term, seen[term], seen)
		}
	}
	n.Restart()
	if st := term(n); st.Term != 9 {
		t.Errorf("term %d after the restart", st.Term)
	}
}

// A rotation whose outcome nobody waited for is settled before the next is built.
func TestRotationAfterOneOfUnknownOutcome(t *testing.T) {
	n := kmstest.NewNode(t)
	for range 20 {
		gone, cancel := context.WithDeadline(t.Context(), time.Now().Add(time.Millisecond))
		_, err := n.Sealing.RotateTerm(gone, n.RootCall("sys/rotate"))
		cancel()
		if err != nil && !errors.Is(err, errs.OutcomeUnknown) && !errors.Is(err, errs.Busy) {
			t.Fatal(err)
		}
		rotateTerm(n)
	}
	before := term(n).Term
	n.Restart()
	if after := term(n).Term; after != before || after < 21 {
		t.Errorf("term %d, then %d", before, after)
	}
}

func TestRotationRefusals(t *testing.T) {
	n := kmstest.NewNode(t)
	if err := n.Auth.WritePolicy(t.Context(), n.RootCall("sys/policies/acl/p"), "p", `path "sys/*" { capabilities = ["create", "read", "update"] }`); err != nil {
		t.Fatal(err)
	}
	made, _, err := n.Auth.CreateToken(t.Context(), n.RootCall("auth/token/create"), auth.TokenRequest{Policies: []string{"p"}})
	if err != nil {
		t.Fatal(err)
	}
	weak := made.Reveal()
	on, interval := true, 48*time.Hour
	for what, err := range map[string]error{
		"rotate without sudo": func() error {
			_, err := n.Sealing.RotateTerm(t.Context(), n.Call(weak, "POST", "sys/rotate"))
			return err
		}(),
		"config without sudo": n.Sealing.ConfigRotation(t.Context(), n.Call(weak, "POST", "sys/rotate/config"), wire.RotationRequest{Enabled: wire.BoolOf(on), Interval: wire.DurationOf(interval)}),
	} {
		if !errors.Is(err, errs.PermissionDenied) {
			t.Errorf("%s: %v", what, err)
		}
	}
	if _, err := n.Sealing.KeyStatus(n.Call(weak, "GET", "sys/key-status")); err != nil {
		t.Error(err)
	}
	for _, bad := range []wire.RotationRequest{
		{MaxOperations: wire.IntOf(0)}, {MaxOperations: wire.IntOf(999)}, {MaxOperations: wire.IntOf(-1)},
		{Interval: wire.DurationOf(time.Nanosecond)}, {Interval: wire.DurationOf(24*time.Hour - 1)}, {Interval: wire.DurationOf(-time.Hour)}, {Interval: wire.DurationOf(sealing.MaxRotationInterval + 1)},
	} {
		if err := n.Sealing.ConfigRotation(t.Context(), n.RootCall("sys/rotate/config"), bad); !errors.Is(err, errs.BadRequest) {
			t.Errorf("%+v: %v", bad, err)
		}
	}
	if r, err := n.Sealing.ReadRotation(n.Call(weak, "GET", "sys/rotate/config")); err != nil || r != (wire.RotationConfig{Enabled: true, MaxOperations: state.DefaultRotationCommands, Interval: int64(state.DefaultRotationInterval / time.Second)}) {
		t.Errorf("%+v, %v", r, err)
	}
	if st := term(n); st.Term != 1 {
		t.Errorf("a refused rotation had an effect: term %d", st.Term)
	}
	if err := n.Sealing.Seal(n.RootCall("sys/seal")); err != nil {
		t.Fatal(err)
	}
	if _, _, err := n.Core.Machine.NextBarrierKey(1); !errors.Is(err, errs.Sealed) {
		t.Errorf("a sealed node made a term: %v", err)
	}
}

func TestConfigRotation(t *testing.T) {
	n := kmstest.NewNode(t)
	set := func(req wire.RotationRequest) wire.RotationConfig {
		t.Helper()
		if err := n.Sealing.ConfigRotation(t.Context(), n.RootCall("sys/rotate/config"), req); err != nil {
			t.Fatal(err)
		}
		r, err := n.Sealing.ReadRotation(n.Call(n.Root, "GET", "sys/rotate/config"))
		if err != nil {
			t.Fatal(err)
		}
		return r
	}
	want := wire.RotationConfig{Enabled: true, MaxOperations: state.DefaultRotationCommands, Interval: int64(state.DefaultRotationInterval / time.Second)}
	if got := set(wire.RotationRequest{}); got != want {
		t.Errorf("nothing asked for: %+v", got)
	}
	want.Interval = 0
	if got := set(wire.RotationRequest{Interval: wire.DurationOf(0)}); got != want {
		t.Errorf("without age: %+v", got)
	}
	want.Enabled = false
	if got := set(wire.RotationRequest{Enabled: wire.BoolOf(false)}); got != want {
		t.Errorf("off: %+v", got)
	}
	want = wire.RotationConfig{Enabled: true, MaxOperations: 5000, Interval: 24 * 3600}
	if got := set(wire.RotationRequest{Enabled: wire.BoolOf(true), MaxOperations: wire.IntOf(5000), Interval: wire.DurationOf(24 * time.Hour)}); got != want {
		t.Errorf("all: %+v", got)
	}
	n.Restart()
	if got := set(wire.RotationRequest{}); got != want {
		t.Errorf("after a restart: %+v", got)
	}
}

func TestTermRotatesByUse(t *testing.T) {
	n := kmstest.NewNode(t)
	if err := n.Sealing.ConfigRotation(t.Context(), n.RootCall("sys/rotate/config"), wire.RotationRequest{MaxOperations: wire.IntOf(1000)}); err != nil {
		t.Fatal(err)
	}
	for range 1000 {
		if _, err := n.Core.Proposer.Propose(t.Context(), random.ProposalID(), &state.Tick{}); err != nil {
			t.Fatal(err)
		}
	}
	for deadline := time.Now().Add(10 * time.Second); term(n).Term == 1; clock.Sleep(t.Context(), time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("not rotated: %+v", term(n))
		}
	}
	if st := term(n); st.Term != 2 || st.Encryptions >= 1000 {
		t.Errorf("%+v", st)
	}
	if log := string(n.AuditLog()); !strings.Contains(log, `"auto-rotate"`) {
		t.Error("the audit log does not say who rotated")
	}
}

// Sealing takes the root key too.
func TestSealWipesTheRootKey(t *testing.T) {
	n := kmstest.NewNode(t)
	rotateTerm(n)
	opened, _ := n.Core.Machine.Opened()
	record := n.Core.Machine.SealRecord()
	if err := n.Sealing.Seal(n.RootCall("sys/seal")); err != nil {
		t.Fatal(err)
	}
	if _, err := opened.NextKeyVersion(1); !errors.Is(err, barrier.ErrWiped) {
		t.Errorf("the root key is still there: %v", err)
	}
	if _, err := opened.Barrier().Seal(machine.CommandName, nil); !errors.Is(err, barrier.ErrWiped) {
		t.Errorf("the barrier is still there: %v", err)
	}
	if err := opened.AdvanceTo(record); !errors.Is(err, barrier.ErrWiped) {
		t.Errorf("the record still opens: %v", err)
	}
}

// The root key is in no file, also after rotations, snapshots and a seal: what is
// on disk is wrapped by it.
func TestRootKeyIsInNoFile(t *testing.T) {
	n := kmstest.NewNode(t)
	rotateTerm(n)
	if err := n.Core.Store.Snapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	rotateTerm(n)
	record := *n.Core.Machine.SealRecord()
	if err := n.Sealing.Seal(n.RootCall("sys/seal")); err != nil {
		t.Fatal(err)
	}
	// Of one share of one, the value is the shared secret.
	share, err := hex.DecodeString(n.Share)
	if err != nil {
		t.Fatal(err)
	}
	root, err := hkdf.Key(sha256.New, share[12:44], []byte(record.ClusterID), "signet root v1", 32)
	if err != nil {
		t.Fatal(err)
	}
	wrapped := record.Wrapped
	record.Wrapped = nil
	head, err := json.Marshal(&record)
	if err != nil {
		t.Fatal(err)
	}
	ts, err := barrier.UnwrapKeyStore(root, append([]byte("signet seal record v1\x00"), head...), wrapped)
	if err != nil || ts.Active() != 3 {
		t.Fatalf("this is not the root key: %v", err)
	}
	forms := map[string][]byte{
		"raw": root, "hex": []byte(hex.EncodeToString(root)), "base64": []byte(base64.RawStdEncoding.EncodeToString(root)[:42]),
	}
	files, sawRecord := 0, false
	err = filepath.WalkDir(n.Dir, func(path string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		files++
		sawRecord = sawRecord || bytes.Contains(content, []byte(base64.StdEncoding.EncodeToString(wrapped)))
		for form, b := range forms {
			if bytes.Contains(content, b) {
				t.Errorf("%s holds the root key, %s", path, form)
			}
		}
		return err
	})
	if err != nil || files < 4 || !sawRecord {
		t.Errorf("%d files were looked at, the record in force was among them: %t, %v", files, sawRecord, err)
	}
}

// Snapshots are taken while the term moves, and the node starts from each.
func TestSnapshotsAmongRotations(t *testing.T) {
	n := kmstest.NewNode(t)
	ref := n.Key("web", "ed25519")
	for range 3 {
		stop := make(chan struct{})
		var wg sync.WaitGroup
		wg.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
					_ = n.Core.Store.Snapshot(context.Background()) // nothing new is an error
				}
			}
		})
		for range 10 {
			rotateTerm(n)
		}
		close(stop)
		wg.Wait()
		before := term(n).Term
		n.Restart()
		if after := term(n).Term; after != before {
			t.Fatalf("term %d, then %d", before, after)
		}
		if _, err := n.Sign(ref); err != nil {
			t.Fatal(err)
		}
	}
}
