package wire

import "time"

// RotationData is the response data for GET jwt/rotation/:issuer, jwt/rotate and
// jwt/rotation/:issuer/cancel. It lists past and scheduled events for the issuer's live key
// versions. Times are not rounded.
type RotationData struct {
	Issuer         string          `json:"issuer"`                   // the issuer's name
	ActiveVersion  int             `json:"active_version"`           // key version that currently signs; 0 if there is none
	PendingVersion int             `json:"pending_version,omitzero"` // key version that will sign next; set only during a rotation
	ActiveAt       time.Time       `json:"active_at,omitzero"`       // when the pending version begins to sign
	NextRotation   time.Time       `json:"next_rotation,omitzero"`   // when the next version is published automatically
	Timeline       []RotationEvent `json:"timeline"`                 // past and scheduled events, in chronological order
}

// RotateIssuerRequest is the body of POST jwt/rotate/:issuer. The response data is [RotationData].
type RotateIssuerRequest struct {
	Import  *IssuerImport `json:"import,omitzero"`   // existing key to use as the new version; if absent, a key is generated
	Alg     String        `json:"alg,omitzero"`      // JOSE algorithm of the new version; default that of the version that signs
	KeyType String        `json:"key_type,omitzero"` // by default derived from alg
}

// ActivateRequest is the body of POST jwt/rotation/:issuer/activate, which chooses the version of an
// outbound issuer that signs. The response data is [RotationData].
type ActivateRequest struct {
	Version Int `json:"version,omitzero"` // default the version that waits
}

// Events in the life of a key version.
const (
	EventPublished   = "published"   // the version is added to the JWKS
	EventActive      = "active"      // the version starts signing
	EventSuspended   = "suspended"   // the version leaves the JWKS and is unusable until resumed
	EventRetired     = "retired"     // the version stops signing, but still verifies
	EventCompromised = "compromised" // the version leaves the JWKS, and its tokens are rejected
	EventRemoved     = "removed"     // the version leaves the JWKS, and its private key is erased
)

// RotationEvent is one entry in a rotation timeline.
type RotationEvent struct {
	Time     time.Time `json:"time"`
	Event    string    `json:"event"` // one of the Event constants
	Version  int       `json:"version"`
	KID      string    `json:"kid,omitzero"`      // the version's key ID; absent if the version does not exist yet
	Expected bool      `json:"expected,omitzero"` // true for a future event, which may happen slightly late but never early
	Imported bool      `json:"imported,omitzero"` // true if the private key was generated outside Signet
	Alg      string    `json:"alg,omitzero"`      // absent if the version does not exist yet
}

// CompromiseRequest is the body of POST jwt/compromise/:issuer. The response data is
// [CompromiseData].
type CompromiseRequest struct {
	KID    String `json:"kid,omitzero"`     // key ID of the compromised version; required
	DryRun Bool   `json:"dry_run,omitzero"` // if true, the impact is reported but nothing changes
	Reason String `json:"reason,omitzero"`  // explanation to record in the audit log; at most 256 bytes
}

// CompromiseData describes the impact of marking a key version as compromised.
type CompromiseData struct {
	DryRun      bool         `json:"dry_run"`
	Version     int          `json:"version"`
	KID         string       `json:"kid"`
	State       string       `json:"state"`                 // the version's current state
	SignedSince time.Time    `json:"signed_since,omitzero"` // when the version started signing; absent if it never did
	SignedUntil time.Time    `json:"signed_until,omitzero"`
	TokensEnd   time.Time    `json:"tokens_end,omitzero"` // latest possible expiry of the tokens that the version signed
	CachedUntil time.Time    `json:"cached_until"`        // time until which external verifiers may still trust the version, because they cache the JWKS
	NextVersion int          `json:"next_version"`        // the version that takes over signing; 0 if there is none or it has yet to be generated
	NextKID     string       `json:"next_kid,omitzero"`
	NextUnknown bool         `json:"next_unknown"` // true if cached copies of the JWKS may lack next_version until cached_until
	Profiles    []string     `json:"profiles"`     // profiles whose tokens may be affected
	Rotation    RotationData `json:"rotation"`     // the current rotation schedule
}

// VersionStateRequest changes the state of a key version. POST <mount>/keys/:name/state selects the
// version by number and returns [KeyData]. POST jwt/issuers/:issuer/state selects it by number or
// key ID and returns [IssuerData].
type VersionStateRequest struct {
	Version Int    `json:"version,omitzero"`
	KID     String `json:"kid,omitzero"`    // key ID of the version to change; for issuer keys only
	State   String `json:"state,omitzero"`  // the new state, one of the State constants
	Reason  String `json:"reason,omitzero"` // explanation to record in the audit log; at most 256 bytes
}
