package transit_test

import (
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/kms/transit"
)

func TestNothingIsKeptOfADeletedKey(t *testing.T) {
	n := kmstest.NewNode(t)
	ref := n.Key("box", "aes256-gcm96")
	if _, err := n.Transit.Encrypt(n.RootCall("transit/encrypt/box"), ref, []transit.Item{{Input: kmstest.Field("hello")}}, false); err != nil {
		t.Fatal(err)
	}
	id := transit.VersionID{n.MountUUID(), "box", 1}
	if _, booked := n.Transit.Budgets().Load(id); !booked {
		t.Fatal("nothing was booked")
	}
	yes := true
	if _, err := n.Transit.ConfigKey(t.Context(), n.RootCall("transit/keys/box/config"), ref, wire.KeyConfigRequest{DeletionAllowed: wire.BoolOf(yes)}); err != nil {
		t.Fatal(err)
	}
	if err := n.Delete(ref, nil); err != nil {
		t.Fatal(err)
	}
	if _, booked := n.Transit.Budgets().Load(id); booked {
		t.Error("what was booked for a deleted key is kept")
	}
	if _, err := n.Transit.UndeleteKey(t.Context(), n.RootCall("transit/keys/box/undelete"), ref); err != nil {
		t.Fatal(err)
	}
	if _, err := n.Transit.Encrypt(n.RootCall("transit/encrypt/box"), ref, []transit.Item{{Input: kmstest.Field("hello")}}, false); err != nil {
		t.Fatal(err)
	}
}

// What nobody waited for goes from memory all the same.
func TestClearVersionsOfAGoneKeyDoNotStay(t *testing.T) {
	n := kmstest.NewNode(t)
	ref := n.Deletable("web")
	if _, err := n.Sign(ref); err != nil {
		t.Fatal(err)
	}
	cached := func() (count int) {
		n.Core.Keys.Keep(func(_, name string, _ uint32) bool {
			if name == "web" {
				count++
			}
			return true
		})
		return count
	}
	if cached() != 1 {
		t.Fatalf("%d cached", cached())
	}
	n.Transit.EvictGone()
	if cached() != 1 {
		t.Fatal("a key in use was forgotten")
	}
	// The command alone, as when its outcome was not known to who sent it.
	if _, err := n.Core.Proposer.Propose(t.Context(), random.ProposalID(), &state.DeleteKey{Mount: n.MountUUID(), Name: "web", Grace: int64(time.Hour)}); err != nil {
		t.Fatal(err)
	}
	if n.Transit.EvictGone(); cached() != 0 {
		t.Error("the clear version of a deleted key stays")
	}
}

func TestConcurrentRotationsMakeOneVersionEach(t *testing.T) {
	n := kmstest.NewNode(t)
	ref := n.Key("web", "ed25519")
	var wg sync.WaitGroup
	for range 16 {
		wg.Go(func() {
			if _, err := n.Transit.RotateKey(t.Context(), n.RootCall("transit/keys/web/rotate"), ref); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	info, err := n.Transit.ReadKey(n.Call(n.Root, "GET", "transit/keys/web"), ref, transit.VersionRange{})
	if err != nil || info.Latest != 17 || len(info.Versions) != 17 {
		t.Fatalf("after 16 rotations: %+v, %v", info.Key, err)
	}
}

func TestCreateOfAnExistingKeyChangesNothing(t *testing.T) {
	n := kmstest.NewNode(t)
	ref := n.Key("web", "ed25519")
	c := n.RootCall("transit/keys/web")
	info, err := n.Transit.CreateKey(t.Context(), c, ref, wire.KeyCreateRequest{Type: "rsa-2048"})
	if err != nil || info.Type != stored.Ed25519 || info.Latest != 1 || len(c.Warnings) != 1 {
		t.Fatalf("second create: %+v, %v, warnings %q", info.Key, err, c.Warnings)
	}
}

func TestEncryptionIsBookedBeforeItIsMade(t *testing.T) {
	n := kmstest.NewNode(t)
	ref := n.Key("box", "aes256-gcm96")
	encrypt := func() error {
		_, err := n.Transit.Encrypt(n.RootCall("transit/encrypt/box"), ref, []transit.Item{{Input: kmstest.Field("x")}}, false)
		return err
	}
	if err := encrypt(); err != nil {
		t.Fatal(err)
	}
	booked := func() uint64 { return n.Core.Replica.View().Version(n.MountUUID(), "box", 1).Encryptions }
	if booked() != transit.FirstBlock {
		t.Fatalf("booked %d, want %d", booked(), transit.FirstBlock)
	}
	n.Restart() // what was left of the block is given up
	if err := encrypt(); err != nil {
		t.Fatal(err)
	}
	if booked() != 2*transit.FirstBlock {
		t.Fatalf("booked %d after a restart, want %d", booked(), 2*transit.FirstBlock)
	}
	// Near the end: half of what is safe rotates the key, all of it stops it.
	fill := func(left uint64) {
		count := stored.MaxEncryptions - left - booked()
		if _, err := n.Core.Proposer.Propose(t.Context(), random.ProposalID(), &state.ReserveEncryptions{Mount: n.MountUUID(), Name: "box", Number: 1, Count: count}); err != nil {
			t.Fatal(err)
		}
		n.Transit.Budgets().Clear()
	}
	fill(stored.MaxEncryptions - stored.RotateEncryptions)
	if err := encrypt(); err != nil {
		t.Fatal(err)
	}
	latest := func() uint32 { return n.Core.Replica.View().Key(n.MountUUID(), "box").Latest }
	for deadline := time.Now().Add(10 * time.Second); latest() != 2 && time.Now().Before(deadline); {
		time.Sleep(5 * time.Millisecond)
	}
	if latest() != 2 {
		t.Fatal("the key did not rotate by itself")
	}
	fill(transit.FirstBlock - 1)
	_, err := n.Transit.Encrypt(n.RootCall("transit/encrypt/box"), ref, []transit.Item{{Input: kmstest.Field("x"), Version: 1}}, false)
	if !errors.Is(err, errs.EncryptionsSpent) {
		t.Fatalf("an encryption that could not be booked: %v", err)
	}
	if err := encrypt(); err != nil { // the new version goes on
		t.Fatal(err)
	}
}

func TestKeysRotateByThemselvesWhenTheirPeriodIsOver(t *testing.T) {
	n := kmstest.NewNode(t)
	ref := transit.KeyRef{Mount: "transit", Name: "web"}
	if _, err := n.Transit.CreateKey(t.Context(), n.RootCall("transit/keys/web"), ref, wire.KeyCreateRequest{Type: "ed25519", AutoRotatePeriod: wire.DurationOf(time.Hour)}); err != nil {
		t.Fatal(err)
	}
	n.Transit.AutoRotate(t.Context(), n.Core.Replica.View(), time.Now().UnixNano())
	if k := n.Core.Replica.View().Key(n.MountUUID(), "web"); k.Latest != 1 {
		t.Fatal("rotated before its time")
	}
	n.Transit.AutoRotate(t.Context(), n.Core.Replica.View(), time.Now().Add(time.Hour+time.Minute).UnixNano())
	if k := n.Core.Replica.View().Key(n.MountUUID(), "web"); k.Latest != 2 {
		t.Fatal("did not rotate when its time was over")
	}
}

func TestNothingIsEncryptedThatNobodyCouldDecrypt(t *testing.T) {
	n := kmstest.NewNode(t)
	ref := n.Key("box", "aes256-gcm96")
	for range 2 {
		if _, err := n.Transit.RotateKey(t.Context(), n.RootCall("transit/keys/box/rotate"), ref); err != nil {
			t.Fatal(err)
		}
	}
	three := int64(3)
	if _, err := n.Transit.ConfigKey(t.Context(), n.RootCall("transit/keys/box/config"), ref, wire.KeyConfigRequest{MinDecryptionVersion: wire.IntOf(int(three))}); err != nil {
		t.Fatal(err)
	}
	_, err := n.Transit.Encrypt(n.RootCall("transit/encrypt/box"), ref, []transit.Item{{Input: kmstest.Field("x"), Version: 1}}, false)
	if !errors.Is(err, errs.VersionTooOld) {
		t.Fatalf("encrypted below the minimum for decryption: %v", err)
	}
}
