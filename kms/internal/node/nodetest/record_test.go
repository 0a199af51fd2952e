package nodetest

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/transit"
)

func TestNothingIsDoneWithoutAnAuditLog(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	ref := n.Key("web", "ed25519")
	c := n.RootCall("transit/sign/web")
	log := filepath.Join(n.Dir, "audit")
	if err := os.Rename(log, log+".gone"); err != nil {
		t.Fatal(err)
	}
	if _, err := n.Transit.Sign(c, ref, transit.SignOptions{}, []transit.Item{{Input: kmstest.Field("x")}}, false); !errors.Is(err, errs.AuditUnavailable) {
		t.Fatalf("sign without a log: %v", err)
	}
	if _, err := n.Core.Begin(node.Origin{}); !errors.Is(err, errs.AuditUnavailable) {
		t.Fatalf("begin without a log: %v", err)
	}
	if h := n.Sys.Health(); h.Serving || h.Reason != "audit_unavailable" || h.Why == "" {
		t.Fatalf("health without a log: %+v", h)
	}
	if err := os.Rename(log+".gone", log); err != nil {
		t.Fatal(err)
	}
	n.Eventually("the audit log recovers", func() bool { return n.Core.Audit.Err() == nil })
	if _, err := n.Sign(ref); err != nil {
		t.Fatalf("sign after the log came back: %v", err)
	}
}

func TestWriteHasIntentBeforeAndOutcomeAfter(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Key("web", "ed25519")
	var seen []string
	for line := range bytes.Lines(n.AuditLog()) {
		var rec struct{ Type, Operation, Proposal, Outcome string }
		if err := json.Unmarshal(line, &rec); err != nil {
			t.Fatal(err)
		}
		if rec.Operation == "transit/keys/create" {
			seen = append(seen, rec.Type+" "+rec.Outcome)
			if rec.Proposal == "" {
				t.Error("the audit record has no proposal id")
			}
		}
	}
	if got := strings.Join(seen, ","); got != "intent ,outcome ok" {
		t.Fatalf("records of a create: %s", got)
	}
}

// A write fails with outcome_unknown if the audit record of its outcome is permanently lost. The
// response then agrees with the audit log. A record that is only delayed causes just a warning.
func TestLostOutcomeRecordGivesOutcomeUnknown(t *testing.T) {
	t.Parallel()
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
		t.Fatalf("Record with a closed log: %v", err)
	}
	if err := c.WarnUnrecorded("the change", err); !errors.Is(err, errs.OutcomeUnknown) || len(c.Warned(errs.Normal)) != 0 {
		t.Errorf("lost record: %v, warnings %q", err, c.Warned(errs.Normal))
	}
	if err := c.WarnUnrecorded("the change", errs.AuditUnavailable); err != nil || len(c.Warned(errs.Normal)) != 1 {
		t.Errorf("delayed record: %v, warnings %q", err, c.Warned(errs.Normal))
	}
}
