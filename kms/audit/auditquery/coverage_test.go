package auditquery_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

// whileDown changes the node's files between two runs, and waits until the node has compared them with its tree.
func whileDown(n *kmstest.Node, change func() error) {
	n.T.Helper()
	n.Succeeds(n.Close())
	n.Succeeds(change())
	n.Open()
	n.Unseal()
	n.Checkpoint()
}

func replaceDirectory(n *kmstest.Node) {
	whileDown(n, func() error { return os.RemoveAll(n.AuditPath()) })
}

// rollBack puts an earlier copy of the audit directory back.
func rollBack(n *kmstest.Node) {
	saved := filepath.Join(n.T.TempDir(), "audit")
	whileDown(n, func() error { return os.CopyFS(saved, os.DirFS(n.AuditPath())) })
	n.AddRecords(50)
	n.Checkpoint()

	whileDown(n, func() error {
		n.Succeeds(os.RemoveAll(n.AuditPath()))
		return os.Rename(saved, n.AuditPath())
	})
}

func deleteOldestSegment(n *kmstest.Node) {
	n.RotateAuditLog()
	n.Succeeds(n.Close())
	files, err := filepath.Glob(n.AuditPath("audit-*"))
	n.Succeeds(err)
	for _, file := range files {
		n.Succeeds(os.Remove(file))
	}
	n.Open()
	n.Unseal()
	n.StopBackgroundWork() // a finding would come at an arbitrary time
}

func acknowledged(lose func(*kmstest.Node)) func(*kmstest.Node) {
	return func(n *kmstest.Node) {
		lose(n)
		request := wire.AuditAcknowledgeRequest{Findings: []uint64{1}, Reason: "the disk failed"}
		n.Succeeds(n.Proof.Acknowledge(n.T.Context(), n.RootCall("sys/audit-log/acknowledge"), request))
	}
}

// coverageOf reads all pages of a query.
func coverageOf(n *kmstest.Node, query string) (sum wire.AuditCoverage) {
	n.T.Helper()
	verb, parameters, _ := strings.Cut(query, "?")
	for after := ""; ; after = "&after=" + sum.Next {
		ctx, c := n.T.Context(), n.RootCall("sys/audit/"+verb)
		switch verb {
		case "search":
			sum.Extend(find(n, parameters+after).AuditCoverage)
		case "count":
			_, page := countsOf(n, parameters+after)
			sum.Extend(page)
		case "history":
			page, err := n.AuditQuery.History(ctx, c, parameters+after)
			n.Succeeds(err)
			sum.Extend(page.AuditCoverage)
		case "inventory":
			sum.Extend(readInventory(n, parameters+after).Usage.AuditCoverage)
		}
		if sum.Next == "" {
			return sum
		}
	}
}

func TestEveryQueryAgainstEveryGap(t *testing.T) {
	t.Parallel()
	for name, gap := range map[string]struct {
		make      func(*kmstest.Node)
		cause     string // what an incomplete answer says
		retention bool   // a query without a start remains complete
	}{
		"none":                   {make: func(*kmstest.Node) {}},
		"pruned":                 {make: (*kmstest.Node).PruneAuditLog, cause: "pruned", retention: true},
		"replaced":               {make: replaceDirectory, cause: "lost"},
		"replaced, acknowledged": {make: acknowledged(replaceDirectory), cause: "lost"},
		"cut":                    {make: rollBack, cause: "lost"},
		"cut, acknowledged":      {make: acknowledged(rollBack), cause: "lost"},
		"deleted segment":        {make: deleteOldestSegment, cause: "missing"},
		"disaster recovery":      {make: func(n *kmstest.Node) { n.LoseChanges(func() {}) }, cause: "rebuilt"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := kmstest.NewNode(t)
			before := fromNow()
			n.Key("old", "ed25519")
			n.Grant(`path "transit/*" { capabilities = ["update"] }`)
			_, old := n.Token(auth.TokenRequest{})
			n.Checkpoint()

			gap.make(n)
			n.AuditQuery.NeverHurry()
			after := fromNow()
			n.Key("young", "ed25519")
			n.Grant(`path "transit/sign/*" { capabilities = ["update"] }`)
			_, young := n.Token(auth.TokenRequest{})
			n.Succeeds(n.Core.Audit.Append(creation("auth/approle/login", "", "revoked")))
			n.Succeeds(n.Core.Audit.Append(creation("auth/oidc/login", "", "unmounted")))
			recordWrite(n, "sys/generate-root/finish", "", map[string]string{"accessor": "generated"})

			hasGap := gap.cause != ""
			want := func(query string, incomplete bool) {
				t.Helper()
				got := coverageOf(n, query)
				explained := strings.Contains(fmt.Sprint(got), gap.cause)
				if got.Incomplete != incomplete || incomplete && !explained {
					t.Errorf("%s: got %+v, want incomplete to be %t", query, got, incomplete)
				}
			}

			for _, query := range []string{
				"search?key=old", "search?key=old&order=oldest", "count?by=key", "history?kind=policy&name=p",
			} {
				want(query+before, hasGap)
				want(query, hasGap && !gap.retention)
				want(query+after, false)
			}
			for _, query := range []string{"search?", "search?" + after, "count?", "count?" + after} {
				descendants := query + "&descendants=true&accessor="
				want(descendants+old.Accessor, hasGap)
				want(descendants+"unknown", hasGap)
				want(descendants+young.Accessor, false)
				want(descendants+"revoked", false)
				want(descendants+"unmounted", false)
				want(descendants+"generated", false)
			}

			want("inventory?usage=keys"+before, hasGap)
			wantUnknown := func(key, period string, unknown bool) {
				t.Helper()
				usage := readInventory(n, "usage=keys&key="+key+period).Keys[0].Usage
				if (usage.Status == wire.UsageUnknown) != unknown {
					t.Errorf("the usage of %s with %s is %+v, want unknown to be %t", key, period, usage, unknown)
				}
			}
			wantUnknown("old", before, hasGap)
			wantUnknown("old", before+"&skip_removed=true", hasGap)
			want("inventory?usage=keys"+after, false)
			wantUnknown("old", after, false)
			if gap.retention || strings.HasSuffix(name, "acknowledged") {
				wantUnknown("young", before, false)
			}
		})
	}
}

func TestLostLogConcernsOnlyWhatReachesIt(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Checkpoint()
	acknowledged(replaceDirectory)(n)
	n.AuditQuery.NeverHurry()
	n.Grant(`path "transit/*" { capabilities = ["update"] }`)

	newest := find(n, "limit=1")
	wantEqual(t, "the newest record is incomplete", false, newest.Incomplete)
	wantEqual(t, "following is incomplete", false, find(n, "follow=true&after="+newest.Tail).Incomplete)
	wantEqual(t, "seqs are incomplete", false, find(n, "from_seq=1&to_seq=2&node="+newest.Nodes[0].Node).Incomplete)

	latest, err := n.AuditQuery.History(t.Context(), n.RootCall("sys/audit/history"), "kind=policy&name=p")
	n.Succeeds(err)
	wantEqual(t, "changes on the first page", 1, len(latest.Changes))
	wantEqual(t, "the latest change is incomplete", false, latest.Incomplete)

	// Retention would have removed the lost records by now.
	n.PruneAuditLog()
	wantEqual(t, "a count after pruning is incomplete", false, coverageOf(n, "count?by=key").Incomplete)
}

func TestCutLogCoversAnEarlierPeriod(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Checkpoint()
	acknowledged(rollBack)(n)

	earlier := time.Now().UTC().Add(-time.Hour).Format(time.RFC3339)
	if got := coverageOf(n, "count?to="+earlier); got.Incomplete {
		t.Errorf("a period that ends before the cut is incomplete: %+v", got)
	}
}

func TestPrunedSeqsAreAGap(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.AddRecords(5)
	n.PruneAuditLog()
	n.AuditQuery.NeverHurry()
	log := find(n, "limit=1").Nodes[0]

	for seqs, incomplete := range map[string]bool{
		"from_seq=1&to_seq=1":                 true,
		"from_seq=2&to_seq=3":                 true,
		"to_seq=3":                            true,
		"from_seq=1":                          true,
		fmt.Sprint("from_seq=", log.FirstSeq): false,
		fmt.Sprint("to_seq=", log.FirstSeq):   false,
	} {
		for _, query := range []string{"search?", "search?order=oldest&", "count?"} {
			query += seqs + "&node=" + log.Node
			wantEqual(t, query+" is incomplete", incomplete, coverageOf(n, query).Incomplete)
		}
	}
}
