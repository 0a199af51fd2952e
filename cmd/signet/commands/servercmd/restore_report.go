//go:build linux || darwin

package servercmd

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/cmd/signet/cli"
	"github.com/signet-kms/signet/kms/snapshot"
)

// restoreReport is the result of a restore into an empty directory.
type restoreReport struct {
	Restored   bool               `json:"restored"`
	DryRun     bool               `json:"dry_run"`
	Backup     restoreBackup      `json:"backup"`
	Opens      restoreShares      `json:"opens_with"`
	Given      []int              `json:"shares_given"` // indexes of the valid unseal shares that were entered
	Tombstones *restoreTombstones `json:"tombstones,omitzero"`
	Accepted   bool               `json:"resurrection_accepted"`
	Changes    any                `json:"changes,omitzero"` // the restore's changes; nil if the backup was not decrypted
	New        *restoredCluster   `json:"cluster,omitzero"`

	table    []cli.Row // the Changes field, formatted as table rows
	rekeyed  bool      // whether the tombstones have newer shares than the backup
	refused  int       // number of shares that did not count
	unopened bool      // whether a dry run had input that did not open the backup
}

// sharesOrigin completes the phrase "the shares of".
func (r *restoreReport) sharesOrigin() string {
	if r.rekeyed {
		return fmt.Sprintf("generation %d, from after the rekey", r.Opens.Generation)
	}
	return "the backup"
}

// generationAdvice explains how to proceed with shares of another generation.
func (r *restoreReport) generationAdvice() string {
	older := "to use older shares, choose a backup that was saved while they were current"
	if r.rekeyed {
		older = "to use the backup's own shares, pass a tombstones file from before the rekey"
	}
	return fmt.Sprintf("this restore needs shares of generation %d; to use newer shares, pass --tombstones with a "+
		"file saved after the rekey that created them; %s", r.Opens.Generation, older)
}

type restoreBackup struct {
	ClusterID    string    `json:"cluster_id"`
	ClusterEpoch uint64    `json:"cluster_epoch"`
	Generation   uint64    `json:"generation"`
	Index        uint64    `json:"index"`
	Time         time.Time `json:"time"`
	Made         time.Time `json:"made"`
	Node         string    `json:"node"`
	Software     string    `json:"software"`
	SHA256       string    `json:"sha256"`
}

type restoreShares struct {
	Generation  uint32   `json:"share_generation"`
	Shares      int      `json:"shares"`
	Threshold   int      `json:"threshold"`
	Commitments []string `json:"commitments"` // first 8 hex digits of the commitment to each unseal share, in share order
	WrappedBy   []string `json:"wrapped_by"`
}

type restoreTombstones struct {
	Index        uint64    `json:"index"`
	Time         time.Time `json:"time"`
	Node         string    `json:"node"`
	After        string    `json:"after_backup"`
	Destroyed    int       `json:"destroyed_keys"`
	Versions     int       `json:"ended_versions"`
	Applications int       `json:"blocked_applications"`
	Revocations  int       `json:"revocations"`
}

type restoredCluster struct {
	NodeID     string        `json:"node_id"`
	Epoch      uint64        `json:"cluster_epoch"`
	Generation uint64        `json:"generation"`
	Index      uint64        `json:"index"`
	Term       uint64        `json:"term"`
	RootToken  client.Secret `json:"root_token"`
}

func restoreTable(r *restoreReport) func(io.Writer) error {
	b, s := r.Backup, r.Opens
	rows := []cli.Row{
		{"backup of", "cluster " + b.ClusterID}, {"made", b.Made}, {"state as of", fmt.Sprintf("%s, index %d, by %s, version %s", b.Time.Format(time.RFC3339), b.Index, b.Node, b.Software)},
		{"cluster epoch", b.ClusterEpoch}, {"restore generation", b.Generation}, {"sha256", b.SHA256},
		{"opens with", fmt.Sprintf("%d of %d shares of share generation %d", s.Threshold, s.Shares, s.Generation)},
	}
	for i, commitment := range s.Commitments {
		if i == shownShares {
			rows = append(rows, cli.Row{"", "…"})
			break
		}
		rows = append(rows, cli.Row{fmt.Sprintf("share %d", i+1), "commitment " + commitment + "…"})
	}
	for _, w := range s.WrappedBy {
		rows = append(rows, cli.Row{"or with", w})
	}
	if len(r.Given) > 0 {
		rows = append(rows, cli.Row{"given", "good shares " + strings.Trim(fmt.Sprint(r.Given), "[]")})
	}
	if r.unopened {
		rows = append(rows, cli.Row{"opened", fmt.Sprintf("NO: %d good shares of the %d needed, %d refused", len(r.Given), s.Threshold, r.refused)})
	}
	switch {
	case r.Tombstones != nil && r.Tombstones.Index < r.Backup.Index:
		t := r.Tombstones
		rows = append(rows, cli.Row{"tombstones", fmt.Sprintf("state as of %s, index %d: before the backup, so a restore takes them only if nothing changed in between; later changes are unknown", t.Time.Format(time.RFC3339), t.Index)})
	case r.Tombstones != nil:
		t := r.Tombstones
		rows = append(rows, cli.Row{"tombstones", fmt.Sprintf("state as of %s, index %d: its last change is %s after that of the backup; later changes are unknown", t.Time.Format(time.RFC3339), t.Index, t.After)})
	case r.Accepted:
		rows = append(rows, cli.Row{"tombstones", "none: it was accepted that destructions, revocations and blocks since the backup are undone"})
	default:
		rows = append(rows, cli.Row{"tombstones", "none: to restore, give --tombstones FILE or --accept-resurrection"})
	}
	rows = append(rows, r.table...)
	if n := r.New; n != nil {
		rows = append(rows, cli.Row{"node", n.NodeID}, cli.Row{"cluster epoch", n.Epoch}, cli.Row{"restore generation", n.Generation}, cli.Row{"index", n.Index}, cli.Row{"root token", n.RootToken.Reveal()})
	}
	return cli.Columns(rows...)
}

// shownShares is the maximum number of unseal shares that the printed report lists.
const shownShares = 16

// changeRows lists the changes made by a restore, omitting categories with none.
func changeRows(c *snapshot.Changes) []cli.Row {
	rows := []cli.Row{{"disabled", cli.Variantf("%v of %v, until each is enabled%s",
		cli.Count(c.Suspended, "version", "versions"), cli.Count(c.Keys, "key", "keys"), namesSuffix(c.Names, c.Keys))}}
	add := func(n int, label, singular, plural, suffix string) {
		if n > 0 {
			rows = append(rows, cli.Row{label, cli.Variantf("%v%s", cli.Count(n, singular, plural), suffix)})
		}
	}
	add(c.Kept, "suspended", "version that was suspended before", "versions that were suspended before", "")
	add(c.Cancelled, "erased", "version that was pending", "versions that were pending", "")
	add(c.Marked, "spent", "version that can no longer encrypt, because its encryption count is unknown; rotate its key",
		"versions that decrypt, when enabled, and encrypt no more: how often they did is not known; rotate their keys", "")
	add(c.Tokens, "revoked", "auth token", "auth tokens", "")
	add(c.SecretIDs, "revoked", "secret id", "secret ids", "")
	add(c.Families, "revoked", "refresh token family; its user logs in again, and the grant stays",
		"refresh token families; their users log in again, and their grants stay", "")
	add(c.JoinTokens, "revoked", "join token", "join tokens", "")
	add(c.Roles, "closed", "role that allowed logins without a secret id; it requires one now",
		"roles that took logins without a secret id; they ask for one now", "")
	add(c.LoginRoles, "closed", "role for JWTs, people, service accounts, or certificates; check it, and write it again to open it",
		"roles for JWTs, people, service accounts and certificates; check each, and write it again to open it", "")
	add(c.ForeignIssuers, "closed", "foreign issuer; check it, and write it again to open it",
		"foreign issuers; check each, and write it again to open it", "")
	add(c.Destroyed, "kept dead", "destroyed key", "destroyed keys", namesSuffix(c.DestroyedKeys, c.Destroyed))
	add(c.Ended, "kept dead", "version", "versions", namesSuffix(c.EndedKeys, len(c.EndedKeys)))
	destroyAt := c.FirstDestroy.Format(time.RFC3339)
	add(c.Deleted, "kept deleted", "key, to be destroyed at "+destroyAt+" unless it or its engine is undeleted",
		"keys, to be destroyed from "+destroyAt+" on unless they or their engines are undeleted", namesSuffix(c.DeletedKeys, c.Deleted))
	add(c.Blocked, "kept blocked", "application", "applications", "")
	add(c.Issued, "kept revoked", "issued token or cut-off", "tokens of issuers, and cut-offs", "")
	add(c.Lost, "lost", "key created since the backup, which a later backup restores unless a new key takes its name",
		"keys made since the backup, which a later backup brings back unless new keys take their names", namesSuffix(c.LostKeys, c.Lost))
	add(c.LostVersions, "lost", "version created since the backup, which a later backup restores",
		"versions made since the backup, which a later backup brings back", namesSuffix(c.LostVersionNames, c.LostVersions))
	return rows
}

// shownNames is the maximum number of names in a table row.
const shownNames = 10

func namesSuffix(list []string, all int) string {
	if len(list) == 0 {
		return ""
	}
	shown := list[:min(len(list), shownNames)]
	text := ": " + strings.Join(shown, ", ")
	if all > len(shown) {
		text += fmt.Sprintf(" and %d more", all-len(shown))
	}
	return text
}
