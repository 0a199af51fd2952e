package node_test

import (
	"errors"
	"testing"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
)

// A write whose outcome no log will ever have ends as the log has it: begun, and nobody
// knows. It is no success with a warning that the record follows.
func TestAWriteWhoseOutcomeIsLost(t *testing.T) {
	n := kmstest.NewNode(t)
	c := n.RootCall("transit/keys/web")
	a, err := n.Core.Admit(c, node.Operation{Name: "transit/keys/create", Need: policy.Create})
	if err != nil {
		t.Fatal(err)
	}
	if err := a.Intent("p1"); err != nil {
		t.Fatal(err)
	}
	if err := n.Core.Audit.Close(); err != nil {
		t.Fatal(err)
	}
	err = n.Core.Record(a, nil)
	if errs.Code(err) != "outcome_unknown" {
		t.Fatalf("the record is lost: %v", err)
	}
	if err := c.WarnUnrecorded("the change", err); !errors.Is(err, errs.OutcomeUnknown) || len(c.Warnings) != 0 {
		t.Errorf("the answer: %v, warnings %q", err, c.Warnings)
	}
	if err := c.WarnUnrecorded("the change", errs.AuditUnavailable); err != nil || len(c.Warnings) != 1 {
		t.Errorf("a record that comes late: %v, warnings %q", err, c.Warnings)
	}
}
