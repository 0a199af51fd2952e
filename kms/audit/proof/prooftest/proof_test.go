package prooftest

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/auditproof"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/auditstate"
)

func receipt(n *kmstest.Node, seq uint64) (wire.AuditReceipt, error) {
	req := wire.AuditReceiptRequest{Node: n.Core.Store.Identity().NodeID, Seq: seq}
	return n.Proof.Receipt(n.T.Context(), n.RootCall("sys/audit-log/receipt"), req)
}

func verify(n *kmstest.Node) (v wire.AuditVerification) {
	n.T.Helper()
	for !v.Done {
		var err error
		v, err = n.Proof.Verify(n.T.Context(), n.RootCall("sys/audit-log/verify"), wire.AuditVerifyRequest{ID: v.ID})
		n.Succeeds(err)
	}
	return v
}

func wantRefusal(t *testing.T, err, want error, text string) {
	t.Helper()
	if !errors.Is(err, want) || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want %v with %q", err, want, text)
	}
}

func TestEachOperationNeedsItsCapabilities(t *testing.T) {
	t.Parallel()
	n, ctx := kmstest.NewNode(t), t.Context()
	token, _ := n.Token(auth.TokenRequest{Policies: []string{"p"}})
	for granted, allowed := range map[string]string{
		`"list"`: "", `"read"`: "trees", `"update"`: "checkpoint consistency",
		`"update", "sudo"`: "checkpoint consistency verify receipt acknowledge",
	} {
		n.Grant(`path "sys/audit-log/*" { capabilities = [` + granted + `] }`)
		call := func(name string) *node.Call { return n.Call(token, "POST", "sys/audit-log/"+name) }
		got := map[string]error{}
		_, got["trees"] = n.Proof.Logs(ctx, call("trees"))
		_, got["checkpoint"] = n.Proof.Checkpoint(ctx, call("checkpoint"), struct{}{})
		_, got["consistency"] = n.Proof.Consistency(ctx, call("consistency"), wire.AuditConsistencyRequest{})
		_, got["verify"] = n.Proof.Verify(ctx, call("verify"), wire.AuditVerifyRequest{})
		_, got["receipt"] = n.Proof.Receipt(ctx, call("receipt"), wire.AuditReceiptRequest{})
		got["acknowledge"] = n.Proof.Acknowledge(ctx, call("acknowledge"), wire.AuditAcknowledgeRequest{})
		for name, err := range got {
			if errors.Is(err, errs.PermissionDenied) == strings.Contains(allowed, name) {
				t.Errorf("%s with %s: %v", name, granted, err)
			}
		}
	}
}

func TestBadRequests(t *testing.T) {
	t.Parallel()
	n, ctx := kmstest.NewNode(t), t.Context()
	tree := n.Checkpoint()
	for req, text := range map[wire.AuditConsistencyRequest]string{
		{Tree: "none", From: 1, To: 1}:        "tree has the ID",
		{Tree: tree.ID, To: 1}:                "0 < from <= to",
		{Tree: tree.ID, From: 2, To: 1}:       "0 < from <= to",
		{Tree: tree.ID, From: 1, To: 1 << 40}: "0 < from <= to",
	} {
		_, err := n.Proof.Consistency(ctx, n.RootCall("sys/audit-log/consistency"), req)
		wantRefusal(t, err, errs.BadRequest, text)
	}
	for req, text := range map[wire.AuditReceiptRequest]string{
		{Seq: 1}: "'node' and 'seq' are required", {Node: tree.Node}: "'node' and 'seq' are required", {Node: "nobody", Seq: 1}: "has no node",
	} {
		_, err := n.Proof.Receipt(ctx, n.RootCall("sys/audit-log/receipt"), req)
		wantRefusal(t, err, errs.BadRequest, text)
	}
	for _, c := range []struct {
		findings     int
		reason, text string
	}{
		{0, "x", "1 to 1000 findings"}, {1001, "x", "1 to 1000 findings"}, {1, " ", "give a reason"},
		{1, strings.Repeat("x ", auditstate.MaxText), "give a reason"}, {1, "x", "there is no finding 0"},
	} {
		req := wire.AuditAcknowledgeRequest{Findings: make([]uint64, c.findings), Reason: c.reason}
		wantRefusal(t, n.Proof.Acknowledge(ctx, n.RootCall("sys/audit-log/acknowledge"), req), errs.BadRequest, c.text)
	}
	_, err := n.Proof.Verify(ctx, n.RootCall("sys/audit-log/verify"), wire.AuditVerifyRequest{ID: strings.Repeat("x", 65)})
	wantRefusal(t, err, errs.BadRequest, "longer than 64 bytes")
}

func TestReceipts(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	seq := n.AddRecords(600) - 300
	logs, err := n.Proof.Checkpoint(t.Context(), n.RootCall("sys/audit-log/checkpoint"), struct{}{})
	n.Succeeds(err)
	trust, err := auditproof.ParseTrust(auditproof.FormatTrust(logs))
	n.Succeeds(err)
	tile := n.AuditPath(audit.TreeDir, logs.Logs[0].ID, "tile/0/001")
	n.Succeeds(os.Remove(tile))
	var r wire.AuditReceipt
	n.Eventually("the tile is rebuilt", func() bool { r, err = receipt(n, seq); return !errors.Is(err, errs.Busy) })
	n.Succeeds(err)
	if opened, err := trust.OpenReceipt([]byte(r.Receipt)); err != nil || opened.Seq != seq || opened.Hashed != auditproof.HashedWhenWritten {
		t.Errorf("%+v, %v", opened, err)
	}
	_, err = receipt(n, 1<<40)
	wantRefusal(t, err, errs.NotFound, "is not written yet")
	n.ChangeRecord(seq)
	_, err = receipt(n, seq)
	wantRefusal(t, err, errs.AuditContradicted, "was changed since it was hashed")
	if len(n.Checkpoint().Findings) != 1 {
		t.Error("the refusal left no finding")
	}
	n.Succeeds(os.Remove(tile))
	n.Eventually("the tile cannot be rebuilt", func() bool { _, err = receipt(n, seq); return !errors.Is(err, errs.Busy) })
	wantRefusal(t, err, errs.AuditContradicted, "cannot be proved")
}

func TestReceiptsOfLostRecords(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	hashed := n.AddRecords(1)
	n.Checkpoint()
	n.Succeeds(n.Sealing.Seal(n.RootCall("sys/seal")))
	unhashed := n.AddRecords(1)
	n.Succeeds(n.Close())
	whole := n.AuditLog()
	n.Succeeds(os.Truncate(n.AuditPath("audit.log"), 0))
	n.Open()
	n.Unseal()
	n.Checkpoint()
	_, err := receipt(n, hashed)
	wantRefusal(t, err, errs.AuditContradicted, "missing from the audit files")
	if p := verify(n).Logs[0].Problems; len(p) != 1 || p[0].Kind != wire.AuditMissing || !p[0].Has(hashed) || !p[0].Has(unhashed) {
		t.Errorf("problems %v", p)
	}

	n.Succeeds(os.WriteFile(n.AuditPath("audit-00000000000000000001.log"), whole, 0o600)) // logrotate's copy
	_, err = receipt(n, hashed)
	n.Succeeds(err)
	_, err = receipt(n, unhashed)
	wantRefusal(t, err, errs.NotFound, "was lost before it was hashed")
	if v := verify(n).Logs[0]; len(v.Problems) > 0 || len(v.Unhashed) != 1 || !v.Unhashed[0].Has(unhashed) {
		t.Errorf("with the copy: problems %v, unhashed %v", v.Problems, v.Unhashed)
	}
}

func TestAcknowledgingEndsOnlyTheAlarm(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Checkpoint()
	n.ChangeRecord(n.AddRecords(1))
	number := verify(n).Logs[0].Findings[0].Number
	for warnings, reason := range []string{"first", "second"} {
		c := n.RootCall("sys/audit-log/acknowledge")
		n.Succeeds(n.Proof.Acknowledge(t.Context(), c, wire.AuditAcknowledgeRequest{Findings: []uint64{number}, Reason: reason}))
		if v := verify(n).Logs[0]; len(c.Warned(errs.Normal)) != warnings || len(v.Problems) != 1 || len(v.Findings) != 1 || v.Findings[0].Acknowledged.Reason != "first" {
			t.Errorf("%s: warnings %q, %+v", reason, c.Warned(errs.Normal), v)
		}
	}
}

func TestProofsAfterPruning(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.AddRecords(300)
	logs, err := n.Proof.Checkpoint(t.Context(), n.RootCall("sys/audit-log/checkpoint"), struct{}{})
	n.Succeeds(err)
	saved := auditproof.TreeOf(logs.Logs[0].AuditTreeHead)
	n.AddRecords(600)
	for range 16 { // until the state has forgotten the saved head
		n.AddRecords(1)
		n.Checkpoint()
	}
	n.PruneAuditLog()
	tree := n.Checkpoint()
	prove := func(from int64) wire.AuditConsistency {
		out, err := n.Proof.Consistency(t.Context(), n.RootCall("sys/audit-log/consistency"), wire.AuditConsistencyRequest{Tree: tree.ID, From: from, To: tree.Head.Size})
		n.Succeeds(err)
		return out
	}
	var proof tlog.TreeProof
	for _, h := range prove(saved.N).Proof {
		proof = append(proof, tlog.Hash(h))
	}
	n.Succeeds(tlog.CheckTree(proof, tree.Head.Size, tree.Head.Tree().Hash, saved.N, saved.Hash))
	if _, err := os.Stat(n.AuditPath(audit.TreeDir, tree.ID, "tile/0/002")); err == nil || prove(601).Why != wire.AuditPruned {
		t.Errorf("a pruned tile: %v, %+v", err, prove(601))
	}
	_, err = receipt(n, 300)
	wantRefusal(t, err, errs.NotFound, "no longer available: pruned")
	if v := verify(n).Logs[0]; len(v.Problems)+len(v.Findings) > 0 || v.Compared.From != tree.Pruned+1 {
		t.Errorf("%+v", v)
	}
}

func TestVerificationDoesNotWaitForAStalledNode(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Checkpoint()
	n.Succeeds(os.Remove(filepath.Join(n.Core.Config.Store.Dir, "raft.db")))
	n.Eventually("the node notices", func() bool { return n.Core.Store.LogFault() != nil })

	if why := verify(n).Logs[0].Why; why != wire.AuditNodeUnavailable {
		t.Errorf("the reason is %q, want %q", why, wire.AuditNodeUnavailable)
	}
}

func TestAnOlderDirectoryIsOneFindingAndHidesNoOther(t *testing.T) {
	t.Parallel()
	n, older := kmstest.NewNode(t), t.TempDir()
	proved := n.AddRecords(3)
	n.Checkpoint()
	n.Succeeds(n.Sealing.Seal(n.RootCall("sys/seal")))
	unproved := n.AddRecords(1)
	n.Succeeds(n.Close())
	n.Succeeds(os.CopyFS(older, os.DirFS(n.AuditPath())))
	n.Open()
	n.Unseal()
	for range 40 { // until the state has forgotten the heads of the copy
		n.AddRecords(1)
		n.Checkpoint()
	}
	n.Succeeds(n.Close())
	n.Succeeds(os.RemoveAll(n.AuditPath()))
	n.Succeeds(os.CopyFS(n.AuditPath(), os.DirFS(older)))
	n.Open()
	n.Unseal()
	logs := verify(n).Logs
	if l := logs[0]; len(l.Findings) != 1 || len(l.Problems) != 1 || l.Problems[0].Kind != wire.AuditCut || l.Compared == nil || !l.Compared.Has(proved) ||
		len(logs[1].Uncovered) != 1 || !logs[1].Uncovered[0].Has(unproved) {
		t.Fatalf("%+v", logs)
	}
	r, err := receipt(n, proved)
	n.Succeeds(err)
	trust, err := auditproof.ParseTrust(auditproof.FormatTrust(wire.AuditLogs{Logs: []wire.AuditLog{logs[0].AuditLog}}))
	n.Succeeds(err)
	_, err = trust.OpenReceipt([]byte(r.Receipt))
	n.Succeeds(err)
	_, err = receipt(n, unproved)
	wantRefusal(t, err, errs.NotFound, "after one hash tree ended")

	n.ChangeRecord(proved)
	if f := verify(n).Logs[0].Findings; len(f) != 2 || f[1].Kind != wire.AuditChanged || !f[1].Has(proved) {
		t.Errorf("after a change: %v", f)
	}
}

func TestASearchDoesNotShowAForgeryAsFact(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Checkpoint()
	n.ChangeRecord(n.AddRecords(2))
	want := func(query string, caveats int) {
		t.Helper()
		out, err := n.AuditQuery.Search(t.Context(), n.RootCall("sys/audit/search"), query)
		if err != nil || len(out.Caveats) != caveats || out.Incomplete != (caveats > 0) || caveats > 0 && !strings.Contains(out.Caveats[0], "finding 1") {
			t.Errorf("%s: %v, %+v", query, err, out.AuditCoverage)
		}
	}
	verify(n)
	want("operation=killer*", 1)
	want("operation=filler*", 1)
	n.Succeeds(n.Proof.Acknowledge(t.Context(), n.RootCall("sys/audit-log/acknowledge"), wire.AuditAcknowledgeRequest{Findings: []uint64{1}, Reason: "a drill"}))
	want("operation=killer*", 1)
	want("operation=filler*", 0)
}
