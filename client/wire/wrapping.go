package wire

import (
	"time"

	"github.com/go-json-experiment/json/jsontext"
)

// WrapInfo describes a wrapping token, which is exchanged once for the response that it wraps.
type WrapInfo struct {
	Token        Secret    `json:"token"`         // The wrapping token.
	Accessor     string    `json:"accessor"`      // Identifies the token for a lookup or revocation, but can't unwrap it.
	TTL          int64     `json:"ttl"`           // Lifetime in seconds, counted from `creation_time`.
	CreationTime time.Time `json:"creation_time"` // When the wrapping token was created.
	CreationPath string    `json:"creation_path"` // Path of the request whose response is wrapped.
	// Accessor of the token or secret ID in the wrapped response, if it has one.
	WrappedAccessor string `json:"wrapped_accessor,omitzero"`
}

// WrappedResponse replaces the usual response if the request has the header `X-Vault-Wrap-TTL`.
type WrappedResponse struct {
	RequestID     string    `json:"request_id"`     // ID of the request in the audit log.
	LeaseID       string    `json:"lease_id"`       // Always empty.
	Renewable     bool      `json:"renewable"`      // Always false.
	LeaseDuration int       `json:"lease_duration"` // Always 0.
	Data          *struct{} `json:"data"`           // Always null.
	WrapInfo      *WrapInfo `json:"wrap_info"`      // The wrapping token and its details.
	Warnings      Warnings  `json:"warnings"`       // Warnings about the request, or null.
	Auth          *struct{} `json:"auth"`           // Always null.
}

// WrapRequest is the body of sys/wrapping/wrap: any JSON object, which becomes the data of the
// wrapped response.
type WrapRequest map[string]jsontext.Value

// WrappingData is the response data of sys/wrapping/lookup.
type WrappingData struct {
	CreationPath string    `json:"creation_path"` // Path of the request whose response is wrapped.
	CreationTime time.Time `json:"creation_time"` // When the wrapping token was created.
	CreationTTL  int64     `json:"creation_ttl"`  // Lifetime in seconds, counted from `creation_time`.
}

// WrappingOwners is the response data of GET sys/wrapping/owners.
type WrappingOwners struct {
	Owners   []WrappingOwner `json:"owners"`    // The 1,000 owners that use the most space, largest first.
	Omitted  int             `json:"omitted"`   // Number of owners that the list leaves out.
	Bytes    int             `json:"bytes"`     // Total size of all wrapped responses in bytes.
	MaxBytes int             `json:"max_bytes"` // The cluster's limit for that size.
}

// WrappingOwner describes the wrapped responses of an application, a role, or a token with its
// descendants.
type WrappingOwner struct {
	ID        string `json:"id"`        // ID to use in DELETE sys/wrapping/owners/:name.
	Name      string `json:"name"`      // Name of the owner, for people.
	Responses int    `json:"responses"` // Number of wrapped responses.
	Bytes     int    `json:"bytes"`     // Their total size in bytes.
	// Accessor of the owner's service token whose responses use the most space, if that token still exists.
	TokenAccessor string `json:"token_accessor,omitzero"`
	TokenBytes    int    `json:"token_bytes,omitzero"` // Size of that token's responses in bytes.
}
