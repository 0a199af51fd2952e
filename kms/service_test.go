package kms_test

import (
	"testing"

	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/transit"
)

func TestEverythingSurvivesARestartAndASnapshot(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	ref := n.Key("web", "ecdsa-p256")
	sig, err := n.Sign(ref)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := n.Transit.RotateKey(t.Context(), n.RootCall("transit/keys/web/rotate"), ref); err != nil {
		t.Fatal(err)
	}
	before, _ := n.Core.Replica.View().Digest()
	for _, step := range []string{"log alone", "snapshot and log"} {
		if step == "snapshot and log" {
			if err := n.Core.Store.Snapshot(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		n.Restart()
		st := *n.Core.Replica.View().State
		r, err := n.Transit.Verify(n.RootCall("transit/verify/web"), ref, transit.SignOptions{}, []transit.Item{{Input: kmstest.Field("hello"), Signature: sig}}, false)
		if err != nil || !r[0].Valid {
			t.Fatalf("%s: verifying a signature after restart: %v", step, err)
		}
		if k := st.Key(n.MountUUID(), "web"); k == nil || k.Latest != 2 {
			t.Fatalf("%s: key after restart: %+v", step, k)
		}
	}
	if after, _ := n.Core.Replica.View().Digest(); after == before {
		t.Fatal("the state digest is unchanged after two restarts, want new epochs")
	}
}
