package sealingtest

import (
	"bytes"
	"errors"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
)

func TestWrongSharesAreSlowedDown(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	if err := n.Sealing.Seal(n.RootCall("sys/seal")); err != nil {
		t.Fatal(err)
	}
	for range maxWrongShares {
		if _, err := n.Sealing.Unseal(t.Context(), node.Origin{}, "00"); !errors.Is(err, errs.ShareLength) {
			t.Fatalf("wrong share: %v", err)
		}
	}
	if _, err := n.Sealing.Unseal(t.Context(), node.Origin{}, "00"); !errors.Is(err, errs.RateLimited) {
		t.Fatalf("after %d wrong shares: %v", maxWrongShares, err)
	}
	if _, err := n.Sealing.VerifyShare(node.Origin{}, "00"); !errors.Is(err, errs.RateLimited) {
		t.Fatal("verify-share is a way around the limit")
	}
	// A valid share is still accepted, so the limit cannot be used to keep the node sealed.
	n.Unseal()
	if got := bytes.Count(n.AuditLog(), []byte(`"code":"share_length"`)); got != maxWrongShares {
		t.Fatalf("%d wrong shares were audited individually, want %d", got, maxWrongShares)
	}
}

func TestUnsealIsRecordedBeforeTheNodeServes(t *testing.T) {
	t.Parallel()
	for name, unseal := range map[string]func(*kmstest.Node){
		"shares":      (*kmstest.Node).Unseal,
		"auto-unseal": func(n *kmstest.Node) { n.Sealing.AutoUnseal(t.Context()) },
	} {
		n := newSealedNode(t, reversingSeal{"a"})
		var atRecord []error
		n.Core.Audit.Observe(func(r *audit.Record) { // runs before the record is written
			if r.Operation == "sys/unseal" {
				_, err := n.Core.Begin(node.Origin{})
				atRecord = append(atRecord, err)
				if !n.Sealing.SealStatus().Sealed || !n.Sys.Health().Sealed {
					t.Errorf("%s: the node reports that it is unsealed while it rejects requests as sealed", name)
				}
			}
		})
		unseal(n)
		if len(atRecord) != 1 || !errors.Is(atRecord[0], errs.Sealed) {
			t.Errorf("%s: a request just before the unseal's record got %v, want one rejection", name, atRecord)
		}
		if h := n.Sys.Health(); !h.Serving {
			t.Errorf("%s: %+v", name, h)
		}
	}
}

func TestNodeStaysSealedIfTheUnsealCannotBeRecorded(t *testing.T) {
	t.Parallel()
	n := newSealedNode(t, reversingSeal{"a"})
	n.Succeeds(n.Core.Audit.Close())
	if _, err := n.Sealing.Unseal(t.Context(), node.Origin{}, n.Share); !errors.Is(err, errs.AuditUnavailable) || !n.Sealing.Sealed() {
		t.Errorf("sealed is %t, with the error %v", n.Sealing.Sealed(), err)
	}
	n.Restart()
}

func TestNoOpUnsealResetsDoNotFillAuditLog(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	for range 50 {
		if _, err := n.Sealing.ResetUnseal(node.Origin{}, "", ""); err != nil {
			t.Fatal(err)
		}
	}
	if bytes.Contains(n.AuditLog(), []byte("unseal-reset")) {
		t.Fatal("an unauthenticated client can fill the log with resets")
	}
}
