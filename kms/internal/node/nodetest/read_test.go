package nodetest

import (
	"bytes"
	"errors"
	"testing"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
)

func noop(*gate.Admission) error { return nil }

func TestResultIsWithheldWhenTheNodeSealsMeanwhile(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Key("web", "ed25519")
	c := n.RootCall("transit/sign/web")
	if err := n.Sealing.Seal(n.RootCall("sys/seal")); err != nil {
		t.Fatal(err)
	}
	if err := n.Core.Confirm(c); !errors.Is(err, errs.Sealed) {
		t.Fatalf("Confirm after sealing: got %v, want Sealed", err)
	}
	n.Unseal()
	if err := n.Core.Confirm(c); err == nil {
		t.Fatal("Confirm accepted a request that began before a seal and unseal")
	}
	if err := n.Core.Read(c, node.Operation{Name: "transit/sign", Need: policy.Update}, noop); err == nil {
		t.Fatal("Read accepted a request from an earlier serving period")
	}
	err := n.Core.Read(n.RootCall("transit/sign/web"), node.Operation{Name: "transit/sign", Need: policy.Update}, func(*gate.Admission) error {
		if err := n.Sealing.Seal(n.RootCall("sys/seal")); err != nil {
			t.Fatal(err)
		}
		n.Unseal()
		return nil
	})
	if err == nil {
		t.Fatal("Read returned a result from an earlier serving period")
	}
	if !bytes.Contains(n.AuditLog(), []byte(`"outcome":"withheld"`)) {
		t.Fatal("the withheld result is not in the audit log")
	}
}
