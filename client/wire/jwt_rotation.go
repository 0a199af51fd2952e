package wire

import "time"

// RotationData is the response data for GET jwt/rotation/:issuer, jwt/rotate and
// jwt/rotation/:issuer/cancel. It lists past and scheduled events for the issuer's live key
// versions. Times are not rounded.
type RotationData struct {
	Issuer         string          `json:"issuer"`                   // the issuer's name
	ActiveVersion  int             `json:"active_version"`           // the signing version; 0 if there is none
	PendingVersion int             `json:"pending_version,omitzero"` // set while a rotation is in progress
	ActiveAt       time.Time       `json:"active_at,omitzero"`       // when the pending version begins to sign
	NextRotation   time.Time       `json:"next_rotation,omitzero"`   // when the next version is published automatically
	Timeline       []RotationEvent `json:"timeline"`                 // in chronological order
}

// RotateIssuerRequest is the body of POST jwt/rotate/:issuer. The response data is [RotationData].
type RotateIssuerRequest struct {
	Import *IssuerImport `json:"import,omitzero"` // rotate to this key instead of generating one
}

// Events in the life of a key version.
const (
	EventPublished   = "published"   // added to the JWKS
	EventActive      = "active"      // starts signing
	EventSuspended   = "suspended"   // neither signs nor verifies; removed from the JWKS until resumed
	EventRetired     = "retired"     // stops signing, but still verifies
	EventCompromised = "compromised" // removed from the JWKS; its tokens are rejected
	EventRemoved     = "removed"     // removed from the JWKS; the private key is erased
)

// RotationEvent is one entry in a rotation timeline.
type RotationEvent struct {
	Time     time.Time `json:"time"`
	Event    string    `json:"event"` // one of the Event constants
	Version  int       `json:"version"`
	KID      string    `json:"kid,omitzero"`      // absent if the version does not exist yet
	Expected bool      `json:"expected,omitzero"` // a future event, which may happen slightly late but never early
	Imported bool      `json:"imported,omitzero"` // the private key was generated outside Signet
}

// CompromiseRequest is the body of POST jwt/compromise/:issuer. The response data is
// [CompromiseData].
type CompromiseRequest struct {
	KID    String `json:"kid,omitzero"`     // the compromised key version; required
	DryRun Bool   `json:"dry_run,omitzero"` // report the impact without changing anything
}

// CompromiseData describes the impact of marking a key version as compromised.
type CompromiseData struct {
	DryRun      bool         `json:"dry_run"`
	Version     int          `json:"version"`
	KID         string       `json:"kid"`
	State       string       `json:"state"`                 // the version's current state
	SignedSince time.Time    `json:"signed_since,omitzero"` // absent if the version never signed
	SignedUntil time.Time    `json:"signed_until,omitzero"`
	TokensEnd   time.Time    `json:"tokens_end,omitzero"` // latest expiry of any token it signed; all are rejected from now on
	CachedUntil time.Time    `json:"cached_until"`        // external verifiers may have the version in a cached JWKS until this time
	NextVersion int          `json:"next_version"`        // the version that takes over signing; 0 if there is none or it has yet to be generated
	NextKID     string       `json:"next_kid,omitzero"`
	NextUnknown bool         `json:"next_unknown"` // verifiers with a cached JWKS may not know the next version until cached_until
	Profiles    []string     `json:"profiles"`     // profiles whose tokens may be affected
	Rotation    RotationData `json:"rotation"`     // the current rotation schedule
}

// VersionStateRequest is the body of POST <mount>/keys/:name/state, which takes Version and returns
// [KeyData], and of POST jwt/issuers/:issuer/state, which takes KID or Version and returns
// [IssuerData].
type VersionStateRequest struct {
	Version Int    `json:"version,omitzero"`
	KID     String `json:"kid,omitzero"`    // issuer keys only
	State   String `json:"state,omitzero"`  // one of the State constants
	Reason  String `json:"reason,omitzero"` // for the audit log; at most 256 bytes
}
