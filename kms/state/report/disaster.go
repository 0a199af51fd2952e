package report

import "time"

// Disaster reports the effects of a disaster-recovery restore. Each list holds at most MaxNames
// key names.
type Disaster struct {
	Keys      int      `json:"disabled_keys"`     // keys with versions that the restore suspended
	Suspended int      `json:"disabled_versions"` // versions suspended until an EnableRestored command
	Names     []string `json:"disabled_key_names"`
	Kept      int      `json:"suspended_before"` // versions suspended by an operator before the restore

	Cancelled  int `json:"pending_erased"`         // pending versions erased because they were not yet due to sign
	Marked     int `json:"encryptions_spent"`      // versions marked exhausted because their encryption count is unknown
	Tokens     int `json:"tokens_revoked"`         // auth tokens revoked
	SecretIDs  int `json:"secret_ids_revoked"`     // AppRole secret IDs revoked
	Families   int `json:"refresh_tokens_revoked"` // refresh token families ended
	JoinTokens int `json:"join_tokens_revoked"`    // node join tokens revoked
	Roles      int `json:"roles_closed"`           // roles that now require a secret ID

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

// AppendName adds a name to one of a Disaster's lists, unless the list is full or ends with it.
func AppendName(names []string, name string) []string {
	if len(names) >= MaxNames || len(names) > 0 && names[len(names)-1] == name {
		return names
	}
	return append(names, name)
}
