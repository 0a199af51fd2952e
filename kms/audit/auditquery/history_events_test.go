package auditquery_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/mount"
	"github.com/signet-kms/signet/kms/snapshot"
)

// summariesOf returns the summaries of a history, and marks the incomplete changes with "(?)".
func summariesOf(n *kmstest.Node, query string) (summaries []string) {
	n.T.Helper()
	for _, change := range historyOf(n, query) {
		if change.Incomplete {
			change.Summary += " (?)"
		}
		summaries = append(summaries, change.Summary)
	}
	return summaries
}

// undoByRestore takes a backup, calls change, and restores the backup.
func undoByRestore(n *kmstest.Node, change func()) {
	n.T.Helper()
	const path = "sys/storage/raft/snapshot"
	backup, err := n.Snapshot.Backup(n.T.Context(), n.RootCall(path))
	n.Succeeds(err)
	var file bytes.Buffer
	n.Succeeds(backup.Write(&file))

	change()

	_, err = n.Snapshot.RestoreBackup(n.T.Context(), n.RootCall(path), &file, snapshot.RestoreOptions{})
	n.Succeeds(err)
}

// recordWrite appends the outcome of a write, and returns a time just after it for a query.
func recordWrite(n *kmstest.Node, operation, path string, fields map[string]string) string {
	n.T.Helper()
	r := &audit.Record{Type: audit.TypeOutcome, Operation: operation, Path: path, Outcome: "ok", Fields: fields}
	n.Succeeds(n.Core.Audit.Append(r))
	for !time.Now().After(r.Time.Add(time.Microsecond)) { // some clocks have only microseconds
		time.Sleep(time.Microsecond)
	}
	return r.Time.Add(time.Nanosecond).Format(time.RFC3339Nano)
}

func TestRestoreAppearsOnlyInTheHistoriesThatItChanged(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	from := fromNow()
	writePolicy(n, "vendor", `path "transit/*" { capabilities = ["update"] }`)
	writePolicy(n, "steady", `path "a" { capabilities = ["read"] }`)
	n.Role("web", wire.AppRoleRequest{TokenNumUses: wire.IntOf(1)})

	undoByRestore(n, func() {
		writePolicy(n, "vendor", `path "transit/verify/a" { capabilities = ["update"] }`)
		n.Role("web", wire.AppRoleRequest{TokenNumUses: wire.IntOf(2)})
		move := wire.RemountRequest{From: wire.StringOf("auth/approle"), To: wire.StringOf("auth/ci")}
		_, err := n.Mounts.Move(t.Context(), n.RootCall("sys/remount"), move)
		n.Succeeds(err)
		engine := mount.Ref{Kind: mount.Engines, Path: "team"}
		transit := wire.EnableMountRequest{Type: wire.StringOf("transit")}
		n.Succeeds(n.Mounts.Enable(t.Context(), n.RootCall("sys/mounts/team"), engine, transit))
	})

	const moved = "moved the mount auth/approle to auth/ci"
	for query, want := range map[string][]string{
		"kind=policy&name=steady": {"created policy steady"},
		"kind=auth&name=ci":       {moved},
		"kind=policy&name=vendor": {
			"restored a backup, which changed policy vendor (?)", "updated policy vendor", "created policy vendor",
		},
		"kind=role&name=ci/web": {
			"restored a backup, which changed role ci/web (?)", moved,
			"updated role approle/web", "created role approle/web",
		},
		"kind=all" + from: {
			"restored a backup (?)", "created mount team", moved,
			"updated role approle/web", "updated policy vendor",
			"created role approle/web", "created policy steady", "created policy vendor",
		},
	} {
		wantEqual(t, query, want, summariesOf(n, query))
	}

	all := historyOf(n, "kind=all")
	wantEqual(t, "objects", []string{"It changed policy vendor.", "It changed role ci/web."}, all[0].Notes[:2])
	wantEqual(t, "kind", "role", all[3].Kind)
}

func TestRestoreOfTooManyObjects(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	const count = 180
	nameOf := func(i int) string { return fmt.Sprintf("%03d%s", i, strings.Repeat(".long-name", 12)) }
	writeAll := func(capability string) {
		for i := range count {
			writePolicy(n, nameOf(i), `path "a" { capabilities = ["`+capability+`"] }`)
		}
	}
	writeAll("read")
	n.Role("web", wire.AppRoleRequest{})
	undoByRestore(n, func() { writeAll("list") })

	first := summariesOf(n, "kind=policy&name="+nameOf(0))[0]
	wantEqual(t, "a named policy", "restored a backup, which changed policy "+nameOf(0)+" (?)", first)
	last := summariesOf(n, "kind=policy&name="+nameOf(count-1))[0]
	wantEqual(t, "an unnamed policy", "restored a backup, which may have reverted this object (?)", last)
	wantEqual(t, "a role", []string{"created role approle/web"}, summariesOf(n, "kind=role&name=web"))
}

func TestRestoresThatNameNoObjects(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	writePolicy(n, "earlier", `path "a" { capabilities = ["read"] }`)
	recordWrite(n, "node/restore", "", nil)
	recordWrite(n, "sys/storage/raft/restore", "sys/storage/raft/snapshot", map[string]string{"index": "7"})
	writePolicy(n, "later", `path "a" { capabilities = ["read"] }`)

	wantEqual(t, "an earlier policy", []string{
		"restored a backup, which may have reverted this object (?)",
		"recovered the cluster from a backup, which may have reverted this object (?)",
		"created policy earlier",
	}, summariesOf(n, "kind=policy&name=earlier"))
	wantEqual(t, "a later policy", []string{
		"created policy later",
		"recovered the cluster from a backup, which didn't have this object",
	}, summariesOf(n, "kind=policy&name=later"))
}

func TestHistoriesOfSwappedMounts(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	create := func(at string) string {
		fields := map[string]string{"mount": "auth/" + at, "role": "r", wire.AuditSettings: "{}"}
		return recordWrite(n, "auth/jwt/role/write", "auth/"+at+"/role/r", fields)
	}
	move := func(from, to string) string {
		fields := map[string]string{"mount": "auth/" + from, "to": "auth/" + to}
		return recordWrite(n, "sys/mounts/move", "sys/remount", fields)
	}
	create("new") // belongs to a mount that is gone
	recordWrite(n, "sys/mounts/delete", "sys/auth/new", map[string]string{"mount": "auth/new"})
	create("ci")
	beforeSwap := create("new")
	move("ci", "old")
	move("new", "ci")

	for query, want := range map[string][]string{
		"ci/r": {
			"moved the mount auth/new to auth/ci", "moved another mount at auth/ci to auth/old", "created role new/r",
		},
		"old/r":                  {"moved the mount auth/ci to auth/old", "created role ci/r"},
		"ci/r&to=" + beforeSwap:  {"created role ci/r"},
		"old/r&to=" + beforeSwap: {"created role ci/r"},
	} {
		wantEqual(t, query, want, summariesOf(n, "kind=role&name="+query))
	}

	note := historyOf(n, "kind=role&name=ci/r&to="+beforeSwap)[0].Notes[0]
	wantEqual(t, "note", "After this period, the mount was moved to auth/old.", note)
}

func TestHistoryFollowsAnUndeletedMount(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	writeRule := func(fields map[string]string) {
		recordWrite(n, "transit/approval-rule/write", "team/keys/k/approval-rule", fields)
	}
	writeRule(map[string]string{wire.AuditSettings: "{}"})
	recordWrite(n, "sys/mounts/delete", "sys/mounts/team", map[string]string{"mount": "team", "mount_accessor": "1"})
	writeRule(map[string]string{wire.AuditSettings: "{}", wire.AuditPrevious: "{}"})
	recordWrite(n, "sys/mounts/delete", "sys/mounts/team", map[string]string{"mount": "team", "mount_accessor": "2"})
	recordWrite(n, "sys/mounts/undelete", "", map[string]string{"mount": "team", "to": "back", "mount_accessor": "1"})

	wantEqual(t, "history", []string{
		"undeleted the mount team to back",
		"disabled the mount team and everything in it",
		"created the approval rule of key team/k",
	}, summariesOf(n, "kind=approval-rule&name=back/k"))
}

// Release 0.7.0 recorded the query of a redirect URI in plaintext.
func TestHidingAURLDoesNotLookLikeAMissingChange(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	write := func(settings, previous string) {
		fields := map[string]string{
			"mount": "auth/oidc", "role": "r", wire.AuditSettings: settings, wire.AuditPrevious: previous,
		}
		recordWrite(n, "auth/oidc/role/write", "auth/oidc/role/r", fields)
	}

	// Escaping the slashes gets the plaintext past this release's log.
	write(`{"allowed_redirect_uris":"https:\/\/a.example/cb?tenant=1","token_ttl":"1m0s"}`, "")
	hidden := "https://a.example/cb?hmac-sha256:" + strings.Repeat("0a", 32)
	write(`{"allowed_redirect_uris":"`+hidden+`","token_ttl":"2m0s"}`, `{"token_ttl":"1m0s"}`)

	created := historyOf(n, "kind=role&name=oidc/r")[1]
	wantEqual(t, "the URI", "https://a.example/cb?tenant=1", created.Settings["allowed_redirect_uris"])
	wantEqual(t, "notes", 0, len(created.Notes))
}
