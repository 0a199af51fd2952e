package clusterstate

import "time"

// Report collects the effects of a restore into a running cluster, by record type.
type Report struct {
	Keys, Versions, Issuers, Profiles, Clients, Grants, Policies, TokenRoles, Quotas Change
	Applications, AppRoles, SecretIDs, Tokens, JoinTokens, Revocations, Settings     Change
	LoginRoles                                                                       Change // roles of the external auth methods
	ForeignIssuers, ApprovalRules                                                    Change
}

// Changes lists the record types that the restore affected.
func (r *Report) Changes() (out []Change) {
	add := func(recordType string, c Change) {
		if c.Restored.Count+c.Changed.Count+c.Revoked.Count+c.Withheld.Count != 0 {
			c.RecordType = recordType
			out = append(out, c)
		}
	}
	add("keys", r.Keys)
	add("key_versions", r.Versions)
	add("approval_rules", r.ApprovalRules)
	add("issuers", r.Issuers)
	add("foreign_issuers", r.ForeignIssuers)
	add("profiles", r.Profiles)
	add("clients", r.Clients)
	add("grants", r.Grants)
	add("policies", r.Policies)
	add("token_roles", r.TokenRoles)
	add("quotas", r.Quotas)
	add("applications", r.Applications)
	add("approles", r.AppRoles)
	add("login_roles", r.LoginRoles)
	add("secret_ids", r.SecretIDs)
	add("tokens", r.Tokens)
	add("join_tokens", r.JoinTokens)
	add("revocations", r.Revocations)
	add("settings", r.Settings)
	return out
}

// Change summarises a merge's effect on one record type.
type Change struct {
	RecordType string
	Restored   Names // missing records that were brought back
	Changed    Names // records reverted to the backup's version
	Revoked    Names // credentials, keys or key versions that the merge removed
	Withheld   Names // records not fully restored, because they were destroyed, revoked or restricted after the backup
}

// MaxNames limits the length of Names.First.
const MaxNames = 50

// Names counts records and lists the first few by name.
type Names struct {
	Count int
	First []string
}

// Add counts one record.
func (n *Names) Add(name string) {
	if n.Count++; len(n.First) < MaxNames {
		n.First = append(n.First, name)
	}
}

// NeedsRestore reports whether a record is missing or differs from the backup. It adds such records to the restore report.
func (c *Change) NeedsRestore(name string, there, alike bool) bool {
	switch {
	case alike:
		return false
	case there:
		c.Changed.Add(name)
	default:
		c.Restored.Add(name)
	}
	return true
}

// AddShared updates the restore report for a record that is in both the cluster and the backup. Set held to true if part of
// the record was not restored. The record is then listed as Withheld, even if other parts changed.
func (c *Change) AddShared(name string, changed, held bool) {
	switch {
	case held:
		c.Withheld.Add(name)
	case changed:
		c.Changed.Add(name)
	}
}

// DisasterReport reports the effects of a disaster-recovery restore. Each list holds at most MaxNames
// key names.
type DisasterReport struct {
	Keys      int      `json:"disabled_keys"`     // keys with versions that the restore suspended
	Suspended int      `json:"disabled_versions"` // versions suspended until an EnableRestored command
	Names     []string `json:"disabled_key_names"`
	Kept      int      `json:"suspended_before"` // versions suspended by an operator before the restore

	Cancelled  int `json:"pending_erased"`         // pending versions erased because they are imports of a compromised key
	Marked     int `json:"encryptions_spent"`      // versions marked exhausted because their encryption count is unknown
	Tokens     int `json:"tokens_revoked"`         // auth tokens revoked
	SecretIDs  int `json:"secret_ids_revoked"`     // AppRole secret IDs revoked
	Families   int `json:"refresh_tokens_revoked"` // refresh token families ended
	JoinTokens int `json:"join_tokens_revoked"`    // node join tokens revoked
	Roles      int `json:"roles_closed"`           // roles that now require a secret ID
	LoginRoles int `json:"login_roles_closed"`     // roles of external methods, which admit nobody until they are written again

	ForeignIssuers int `json:"foreign_issuers_closed,omitzero"` // they accept no token until they are written again

	Destroyed        int      `json:"keys_kept_destroyed"` // keys destroyed by the tombstones
	DestroyedKeys    []string `json:"keys_kept_destroyed_names"`
	Ended            int      `json:"versions_kept_dead"` // versions destroyed, compromised, retired or suspended by the tombstones
	EndedKeys        []string `json:"versions_kept_dead_names"`
	Lost             int      `json:"keys_lost"` // keys lost because they are newer than the backup
	LostKeys         []string `json:"keys_lost_names"`
	LostVersions     int      `json:"versions_lost"` // versions lost because they are newer than the backup
	LostVersionNames []string `json:"versions_lost_names"`
	Blocked          int      `json:"applications_blocked"` // applications blocked by the tombstones
	Issued           int      `json:"revocations_kept"`     // revocation entries added by the tombstones

	Deleted      int       `json:"keys_kept_deleted"` // keys that are deleted, and will be destroyed unless they are undeleted
	DeletedKeys  []string  `json:"keys_kept_deleted_names"`
	FirstDestroy time.Time `json:"first_destroy_time,omitzero"` // when the first of them is due
}

// AppendName adds a name to one of a DisasterReport's lists, unless the list is full or ends with it.
func AppendName(names []string, name string) []string {
	if len(names) >= MaxNames || len(names) > 0 && names[len(names)-1] == name {
		return names
	}
	return append(names, name)
}
