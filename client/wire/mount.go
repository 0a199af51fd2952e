package wire

import "time"

// Mounts is the response data for GET sys/mounts, sys/auth and sys/audit, keyed by path. Paths end
// with "/".
type Mounts map[string]Mount

// Mount is one entry of [Mounts], and the response data for GET sys/mounts/:path and sys/auth/:path.
type Mount struct {
	Type        string            `json:"type"`        // The type of the mount, such as `transit`, `system`, `token`, or `approle`.
	Description string            `json:"description"` // What the mount is for.
	Accessor    string            `json:"accessor"`    // An identifier that stays the same when the mount moves.
	UUID        string            `json:"uuid"`        // The unique ID of the mount. It is empty for some built-in mounts.
	Config      MountConfig       `json:"config"`      // The mount's settings.
	Options     map[string]string `json:"options"`     // The options that were given for the mount. Only an audit device uses them.
	Local       bool              `json:"local"`       // Stored for Vault's clients, but has no effect.
	SealWrap    bool              `json:"seal_wrap"`   // Stored for Vault's clients, but has no effect.

	ExternalEntropyAccess bool `json:"external_entropy_access"` // Stored for Vault's clients, but has no effect.

	Path string `json:"path,omitzero"` // The path of an audit device.
}

// MountConfig contains a mount's settings. They have an effect only for auth methods.
type MountConfig struct {
	// The default lifetime of an auth method's tokens, in seconds. 0 means the server's default of 32 days.
	DefaultLeaseTTL int64 `json:"default_lease_ttl"`
	// The maximum lifetime of an auth method's tokens, in seconds. 0 means the server's default of 32 days.
	MaxLeaseTTL  int64 `json:"max_lease_ttl"`
	ForceNoCache bool  `json:"force_no_cache"` // Stored for Vault's clients, but has no effect.

	// The type of an auth method's tokens: `default-service`, `default-batch`, `service`, or `batch`.
	TokenType string `json:"token_type,omitzero"`
	// Whether the console's login page offers an OIDC method (`unauth`) or not (`hidden`).
	ListingVisibility string `json:"listing_visibility,omitzero"`

	// Lists is nil if all lists are empty. Its members appear in this object.
	Lists *MountLists `json:",embed"`
}

// MountLists contains the lists that Signet stores for Vault's clients, but doesn't use.
type MountLists struct {
	AuditNonHMACRequestKeys   []string `json:"audit_non_hmac_request_keys,omitempty"`  // Stored, but has no effect.
	AuditNonHMACResponseKeys  []string `json:"audit_non_hmac_response_keys,omitempty"` // Stored, but has no effect.
	PassthroughRequestHeaders []string `json:"passthrough_request_headers,omitempty"`  // Stored, but has no effect.
	AllowedResponseHeaders    []string `json:"allowed_response_headers,omitempty"`     // Stored, but has no effect.
	AllowedManagedKeys        []string `json:"allowed_managed_keys,omitempty"`         // Stored, but has no effect.
	DelegatedAuthAccessors    []string `json:"delegated_auth_accessors,omitempty"`     // Stored, but has no effect.
}

// MountTune is the response data for GET sys/mounts/:path/tune and sys/auth/:path/tune. It reports the lifetimes that
// are in effect, so they are never 0.
type MountTune struct {
	Description string `json:"description"` // What the mount is for.
	MountConfig
}

// EnableMountRequest is the body of POST sys/mounts/:path and sys/auth/:path.
type EnableMountRequest struct {
	// The type of the mount. A secrets engine is always `transit`, and `file` is an audit device on a development node.
	// The other types are auth methods.
	Type        String        `json:"type,omitzero" enum:"jwt oidc kubernetes cert approle transit file" api:"required fixed"`
	Description String        `json:"description,omitzero" widens:"never"` // What the mount is for, in at most 1,024 bytes.
	Config      MountSettings `json:"config,omitzero"`                     // The mount's initial settings.

	// Stored and reported. Only an audit device uses them.
	Options               Map  `json:"options,omitzero" api:"compat"`
	Local                 Bool `json:"local,omitzero" api:"compat"`                   // Stored and reported, but has no effect.
	SealWrap              Bool `json:"seal_wrap,omitzero" api:"compat"`               // Stored and reported, but has no effect.
	ExternalEntropyAccess Bool `json:"external_entropy_access,omitzero" api:"compat"` // Stored and reported, but has no effect.
}

// MountSettings is the body of POST sys/mounts/:path/tune and sys/auth/:path/tune. Absent fields are
// left unchanged.
type MountSettings struct {
	Description String `json:"description,omitzero" widens:"never"` // What the mount is for. It can have up to 1,024 bytes.
	// The default lifetime of an auth method's tokens. 0 or `system` restores the server's default.
	DefaultLeaseTTL MountTTL `json:"default_lease_ttl,omitzero" default:"32d" widens:"up"`
	// The maximum lifetime of an auth method's tokens. 0 or `system` restores the server's default.
	MaxLeaseTTL MountTTL `json:"max_lease_ttl,omitzero" default:"32d" widens:"up"`
	// The type of an auth method's tokens. With `default-service` or `default-batch`, a role can choose another type.
	TokenType String `json:"token_type,omitzero" default:"default-service" enum:"default-service default-batch service batch"`

	// Stored and reported, but has no effect. An empty value removes its option, and an empty object removes all.
	Options      Map  `json:"options,omitzero" api:"compat"`
	ForceNoCache Bool `json:"force_no_cache,omitzero" api:"compat"` // Stored when the mount is enabled, but has no effect.
	// Whether the console's login page offers an OIDC method (`unauth`) or not (`hidden`).
	ListingVisibility String `json:"listing_visibility,omitzero" default:"hidden" enum:"hidden unauth" widens:"up"`
	// Stored and reported, but has no effect.
	AuditNonHMACRequestKeys StringList `json:"audit_non_hmac_request_keys,omitzero" api:"compat"`
	// Stored and reported, but has no effect.
	AuditNonHMACResponseKeys StringList `json:"audit_non_hmac_response_keys,omitzero" api:"compat"`
	// Stored and reported, but has no effect.
	PassthroughRequestHeaders StringList `json:"passthrough_request_headers,omitzero" api:"compat"`
	// Stored and reported, but has no effect.
	AllowedResponseHeaders StringList `json:"allowed_response_headers,omitzero" api:"compat"`
	// Stored and reported, but has no effect.
	AllowedManagedKeys StringList `json:"allowed_managed_keys,omitzero" api:"compat"`
	// Stored and reported, but has no effect.
	DelegatedAuthAccessors StringList `json:"delegated_auth_accessors,omitzero" api:"compat"`
}

// MountTTL is a [Duration] that also decodes from Vault's "system", as 0.
type MountTTL struct{ Duration }

// UnmarshalJSON returns [ErrWantDuration] for unsupported forms.
func (t *MountTTL) UnmarshalJSON(raw []byte) error {
	if string(raw) == `"system"` {
		t.Duration = DurationOf(0)
		return nil
	}
	return t.Duration.UnmarshalJSON(raw)
}

// MountRequest has the first fields of [EnableMountRequest], and is a valid body in its place.
type MountRequest struct {
	Type        String `json:"type,omitzero"`        // The type of the mount.
	Description String `json:"description,omitzero"` // What the mount is for.
}

// MountTuneRequest has the first fields of [MountSettings], and is a valid body in its place.
type MountTuneRequest struct {
	Description     String   `json:"description,omitzero"`       // What the mount is for.
	DefaultLeaseTTL Duration `json:"default_lease_ttl,omitzero"` // The default lifetime of an auth method's tokens.
	MaxLeaseTTL     Duration `json:"max_lease_ttl,omitzero"`     // The maximum lifetime of an auth method's tokens.
}

// RemountRequest is the body of POST sys/remount. The path of an auth method begins with "auth/".
type RemountRequest struct {
	From String `json:"from,omitzero" api:"required"` // The mount's current path.
	To   String `json:"to,omitzero" api:"required"`   // The mount's new path.
}

// Remount is the response data for POST sys/remount. The move is complete by the time you receive it.
type Remount struct {
	MigrationID string `json:"migration_id"` // The ID of the move, for `sys/remount/status`.
}

// RemountStatus is the response data for GET sys/remount/status/:id.
type RemountStatus struct {
	MigrationID   string      `json:"migration_id"`   // The ID of the move.
	MigrationInfo RemountInfo `json:"migration_info"` // The paths and status of the move.
}

// RemountInfo describes the move of a mount.
type RemountInfo struct {
	SourceMount string `json:"source_mount"` // The mount's previous path.
	TargetMount string `json:"target_mount"` // The mount's new path.
	Status      string `json:"status"`       // Always `success`.
}

// DeletedMounts is the response data for GET sys/deleted-mounts.
type DeletedMounts struct {
	Mounts []DeletedMount `json:"mounts"` // The deleted mounts that can still be undeleted.
}

// DeletedMount is a deleted transit mount whose keys are not destroyed yet.
type DeletedMount struct {
	Path         string    `json:"path"`          // The path that the mount had.
	Accessor     string    `json:"accessor"`      // Identifies the mount, because its path may be in use again.
	Description  string    `json:"description"`   // What the mount was for.
	Keys         int       `json:"keys"`          // The number of keys in the mount.
	DeletionTime time.Time `json:"deletion_time"` // When the mount was deleted.
	DestroyTime  time.Time `json:"destroy_time"`  // When the first of its keys is due to be destroyed.
}

// UndeleteMountRequest is the body of POST sys/deleted-mounts/:accessor/undelete.
type UndeleteMountRequest struct {
	Path String `json:"path,omitzero"` // The path for the mount, by default the one that it had.
}
