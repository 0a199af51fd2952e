package wire

import (
	"time"

	"github.com/go-json-experiment/json/jsontext"
)

// WrapInfo describes a wrapping token, which is exchanged once for the response that it wraps.
type WrapInfo struct {
	Token        Secret    `json:"token"`
	Accessor     string    `json:"accessor"` // looks up or revokes the token, but cannot unwrap it
	TTL          int64     `json:"ttl"`      // seconds from CreationTime
	CreationTime time.Time `json:"creation_time"`
	CreationPath string    `json:"creation_path"` // path of the request whose response is wrapped
	// WrappedAccessor is the accessor of the token or secret id in the response, if it has one.
	WrappedAccessor string `json:"wrapped_accessor,omitzero"`
}

// WrappedResponse replaces the [Envelope] of a request with [HeaderWrapTTL].
type WrappedResponse struct {
	RequestID     string    `json:"request_id"`
	LeaseID       string    `json:"lease_id"`       // always ""
	Renewable     bool      `json:"renewable"`      // always false
	LeaseDuration int       `json:"lease_duration"` // always 0
	Data          *struct{} `json:"data"`           // always null
	WrapInfo      *WrapInfo `json:"wrap_info"`
	Warnings      Warnings  `json:"warnings"`
	Auth          *struct{} `json:"auth"` // always null
}

// WrapRequest is the body of sys/wrapping/wrap: any JSON object, which becomes the data of the
// wrapped response.
type WrapRequest map[string]jsontext.Value

// WrappingData is the response data of sys/wrapping/lookup.
type WrappingData struct {
	CreationPath string    `json:"creation_path"`
	CreationTime time.Time `json:"creation_time"`
	CreationTTL  int64     `json:"creation_ttl"` // seconds from CreationTime
}

// WrappingOwners is the response data of GET sys/wrapping/owners.
type WrappingOwners struct {
	Owners   []WrappingOwner `json:"owners"`    // the 1,000 with the most bytes, largest first
	Omitted  int             `json:"omitted"`   // number of further owners
	Bytes    int             `json:"bytes"`     // of all owners
	MaxBytes int             `json:"max_bytes"` // the cluster's limit
}

// WrappingOwner describes the wrapped responses of an application, a role, or a token with its
// descendants.
type WrappingOwner struct {
	ID        string `json:"id"` // for DELETE sys/wrapping/owners/:name
	Name      string `json:"name"`
	Responses int    `json:"responses"`
	Bytes     int    `json:"bytes"`
	// TokenAccessor names the owner's service token that holds the most bytes, if one is left.
	TokenAccessor string `json:"token_accessor,omitzero"`
	TokenBytes    int    `json:"token_bytes,omitzero"`
}
