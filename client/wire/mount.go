package wire

import "time"

// Mounts is the response data for GET sys/mounts, sys/auth and sys/audit, keyed by path. Paths end
// with "/".
type Mounts map[string]Mount

// Mount is one entry of [Mounts], and the response data for GET sys/mounts/:path and sys/auth/:path.
type Mount struct {
	Type        string            `json:"type"` // mount type, such as "transit", "system" or "token"
	Description string            `json:"description"`
	Accessor    string            `json:"accessor"`
	UUID        string            `json:"uuid"`
	Config      MountConfig       `json:"config"`
	Options     map[string]string `json:"options"`
	Local       bool              `json:"local"`
	SealWrap    bool              `json:"seal_wrap"`

	ExternalEntropyAccess bool `json:"external_entropy_access"`

	Path string `json:"path,omitzero"` // only for an audit device
}

// MountConfig holds a mount's settings. TTLs are in seconds; 0 means the server default. Only the
// TTLs and the token type of an auth method have an effect, and the listing visibility of jwt and oidc.
type MountConfig struct {
	DefaultLeaseTTL int64 `json:"default_lease_ttl"`
	MaxLeaseTTL     int64 `json:"max_lease_ttl"`
	ForceNoCache    bool  `json:"force_no_cache"`

	TokenType         string `json:"token_type,omitzero"` // auth methods only
	ListingVisibility string `json:"listing_visibility,omitzero"`

	// Lists is nil if all lists are empty. Its members appear in this object.
	Lists *MountLists `json:",embed"`
}

// MountLists holds Vault's list settings of a mount, which Signet only stores.
type MountLists struct {
	AuditNonHMACRequestKeys   []string `json:"audit_non_hmac_request_keys,omitempty"`
	AuditNonHMACResponseKeys  []string `json:"audit_non_hmac_response_keys,omitempty"`
	PassthroughRequestHeaders []string `json:"passthrough_request_headers,omitempty"`
	AllowedResponseHeaders    []string `json:"allowed_response_headers,omitempty"`
}

// MountTune is the response data for GET sys/mounts/:path/tune and sys/auth/:path/tune. Its TTLs are
// those in effect.
type MountTune struct {
	Description string `json:"description"`
	MountConfig
}

// EnableMountRequest is the body of POST sys/mounts/:path and sys/auth/:path.
type EnableMountRequest struct {
	Type        String        `json:"type,omitzero"` // "transit" for an engine, "approle", "jwt", "oidc", "kubernetes" or "cert" for an auth method
	Description String        `json:"description,omitzero"`
	Config      MountSettings `json:"config,omitzero"`

	// These are stored and reported, but have no effect.
	Options               Map  `json:"options,omitzero"`
	Local                 Bool `json:"local,omitzero"`
	SealWrap              Bool `json:"seal_wrap,omitzero"`
	ExternalEntropyAccess Bool `json:"external_entropy_access,omitzero"`
}

// MountSettings is the body of POST sys/mounts/:path/tune and sys/auth/:path/tune. Absent fields are
// left unchanged.
type MountSettings struct {
	Description     String   `json:"description,omitzero"`
	DefaultLeaseTTL MountTTL `json:"default_lease_ttl,omitzero"` // default lifetime of an auth method's tokens; 0 means the server's
	MaxLeaseTTL     MountTTL `json:"max_lease_ttl,omitzero"`     // their longest lifetime, likewise
	TokenType       String   `json:"token_type,omitzero"`        // of an AppRole mount: default-service, default-batch, service or batch

	// These are stored and reported, but have no effect.
	Options                   Map        `json:"options,omitzero"` // an empty value removes its option
	ForceNoCache              Bool       `json:"force_no_cache,omitzero"`
	ListingVisibility         String     `json:"listing_visibility,omitzero"`
	AuditNonHMACRequestKeys   StringList `json:"audit_non_hmac_request_keys,omitzero"`
	AuditNonHMACResponseKeys  StringList `json:"audit_non_hmac_response_keys,omitzero"`
	PassthroughRequestHeaders StringList `json:"passthrough_request_headers,omitzero"`
	AllowedResponseHeaders    StringList `json:"allowed_response_headers,omitzero"`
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
	Type        String `json:"type,omitzero"`
	Description String `json:"description,omitzero"`
}

// MountTuneRequest has the first fields of [MountSettings], and is a valid body in its place.
type MountTuneRequest struct {
	Description     String   `json:"description,omitzero"`
	DefaultLeaseTTL Duration `json:"default_lease_ttl,omitzero"`
	MaxLeaseTTL     Duration `json:"max_lease_ttl,omitzero"`
}

// RemountRequest is the body of POST sys/remount. The path of an auth method begins with "auth/".
type RemountRequest struct {
	From String `json:"from,omitzero"`
	To   String `json:"to,omitzero"`
}

// Remount is the response data for POST sys/remount. The move is complete when it is sent.
type Remount struct {
	MigrationID string `json:"migration_id"`
}

// RemountStatus is the response data for GET sys/remount/status/:id.
type RemountStatus struct {
	MigrationID   string      `json:"migration_id"`
	MigrationInfo RemountInfo `json:"migration_info"`
}

// RemountInfo describes a move.
type RemountInfo struct {
	SourceMount string `json:"source_mount"`
	TargetMount string `json:"target_mount"`
	Status      string `json:"status"` // always "success"
}

// DeletedMounts is the response data for GET sys/deleted-mounts.
type DeletedMounts struct {
	Mounts []DeletedMount `json:"mounts"`
}

// DeletedMount is a deleted transit mount whose keys are not destroyed yet.
type DeletedMount struct {
	Path         string    `json:"path"`
	Accessor     string    `json:"accessor"` // identifies the mount, since its path may be in use again
	Description  string    `json:"description"`
	Keys         int       `json:"keys"`
	DeletionTime time.Time `json:"deletion_time"`
	DestroyTime  time.Time `json:"destroy_time"` // when the first of its keys is due
}

// UndeleteMountRequest is the body of POST sys/deleted-mounts/:accessor/undelete.
type UndeleteMountRequest struct {
	Path String `json:"path,omitzero"` // default: the path that the mount had
}
