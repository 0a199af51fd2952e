package wire

import "time"

// The types of token. A batch token is not stored, so creating it needs no write. It has no accessor,
// and cannot be renewed, be revoked by itself or create tokens.
const (
	ServiceToken = "service"
	BatchToken   = "batch"
)

// TokenCreateRequest is the body of POST auth/token/create, auth/token/create-orphan and
// auth/token/create/:role. The response is an [Envelope] with Auth and null data.
type TokenCreateRequest struct {
	// ID would set a custom token value. It is rejected, because ignoring it would give the caller
	// a different token than it expects.
	ID              Secret     `json:"id,omitzero"`
	Policies        StringList `json:"policies,omitzero"` // the new token's policies; defaults to those of the parent token
	Meta            Map        `json:"meta,omitzero"`
	TTL             Duration   `json:"ttl,omitzero"`
	Lease           Duration   `json:"lease,omitzero"` // old name for ttl
	ExplicitMaxTTL  Duration   `json:"explicit_max_ttl,omitzero"`
	Period          Duration   `json:"period,omitzero"`
	NoParent        Bool       `json:"no_parent,omitzero"`
	NoDefaultPolicy Bool       `json:"no_default_policy,omitzero"`
	Renewable       Bool       `json:"renewable,omitzero"` // whether the token can be renewed; default true
	DisplayName     string     `json:"display_name,omitzero"`
	NumUses         Int        `json:"num_uses,omitzero"` // number of requests the token may make; 0 or absent means unlimited
	Type            string     `json:"type,omitzero"`     // "service" or "batch"; defaults to the role's type, or else "service"
	EntityAlias     string     `json:"entity_alias,omitzero"`
}

// TokenRequest is the body of POST auth/token/lookup, PUT auth/token/revoke and PUT
// auth/token/revoke-orphan.
type TokenRequest struct {
	Token Secret `json:"token,omitzero"`
}

// AccessorRequest is the body of POST auth/token/lookup-accessor and auth/token/revoke-accessor.
type AccessorRequest struct {
	Accessor string `json:"accessor,omitzero"`
}

// RenewRequest is the body of PUT auth/token/renew, PUT renew-self and POST renew-accessor. Set the
// Token field for renew, the Accessor field for renew-accessor, and neither for renew-self. The
// response is an [Envelope] with a complete Auth.
type RenewRequest struct {
	Token     Secret   `json:"token,omitzero"`
	Accessor  string   `json:"accessor,omitzero"`
	Increment Duration `json:"increment,omitzero"` // requested TTL; if absent or 0, the token's original TTL is used
}

// TokenData is the response data for lookup, lookup-self and lookup-accessor.
type TokenData struct {
	// ID echoes the token that the caller sent, because Vault's login command reads it. It is empty
	// for lookup-accessor.
	ID             Secret            `json:"id"`
	Accessor       string            `json:"accessor"`          // empty for a batch token
	AuditID        string            `json:"audit_id,omitzero"` // a batch token's name in the accessor field of audit records
	Policies       []string          `json:"policies"`
	Path           string            `json:"path"` // API path that created the token
	Meta           map[string]string `json:"meta"`
	DisplayName    string            `json:"display_name"`
	NumUses        int64             `json:"num_uses"` // remaining uses; 0 means unlimited, and -1 means that this request used up the token
	Orphan         bool              `json:"orphan"`
	CreationTime   int64             `json:"creation_time"` // when the token was created, in Unix seconds
	CreationTTL    int64             `json:"creation_ttl"`  // the token's original TTL in seconds
	ExpireTime     *time.Time        `json:"expire_time"`   // null if the token never expires
	IssueTime      time.Time         `json:"issue_time"`
	TTL            int64             `json:"ttl"` // remaining lifetime in seconds; 0 means no expiry
	ExplicitMaxTTL int64             `json:"explicit_max_ttl"`
	Period         int64             `json:"period,omitzero"` // TTL in seconds that a periodic token gets on each renewal
	Role           string            `json:"role,omitzero"`   // role the token was created with
	BoundCIDRs     []string          `json:"bound_cidrs,omitempty"`
	Application    string            `json:"application,omitzero"` // application that owns the token
	LastRenewal    *time.Time        `json:"last_renewal,omitzero"`
	// LastRenewalTime is LastRenewal in unix seconds.
	LastRenewalTime int64  `json:"last_renewal_time,omitzero"`
	EntityID        string `json:"entity_id"`
	Type            string `json:"type"` // "service" or "batch"
	Renewable       bool   `json:"renewable"`
}

// RevokePathRequest is the body of PUT sys/leases/revoke-prefix/:prefix.
type RevokePathRequest struct {
	Sync Bool `json:"sync,omitzero"` // accepted for Vault's clients; the revocation is always complete when the response is sent
}

// RevokedTokens is the response data for PUT sys/leases/revoke-prefix/:prefix.
type RevokedTokens struct {
	Tokens int `json:"tokens"` // service tokens revoked, including descendants; 0 for a request repeated under its idempotency key
}
