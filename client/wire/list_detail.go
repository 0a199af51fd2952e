package wire

import (
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
)

// MaxDetailPage is the default and the largest ?limit= of a LIST with ?detail=true.
const MaxDetailPage = 1000

// DetailedList is the response data for a LIST request with `detail=true`.
//
// T is [KeySummary] for :mount/keys, [IssuerData] for jwt/issuers, [ApplicationData] for identity/applications, and
// [TokenData] for auth/token/accessors.
type DetailedList[T any] struct {
	Keys    []string     `json:"keys"`          // The names on this page, sorted.
	KeyInfo map[string]T `json:"key_info"`      // The details of each object that you are allowed to read, by name.
	Next    string       `json:"next,omitzero"` // The `after` parameter for the next page. It is absent on the last page.
}

// KeySummary is a key's entry in a detailed list. It describes only the latest version and the default version.
type KeySummary struct {
	KeyData
	// The latest version and the default version, by number.
	//
	// It takes the place of KeyData.Keys, which is nil.
	Keys map[string]KeyVersionSummary `json:"keys"`
	// For an issuer's key, the seconds between the issuer's automatic rotations, or 0 if they are off.
	IssuerRotationPeriod Int `json:"issuer_rotation_period,omitzero"`
}

// KeyVersionSummary is a [KeyVersion] without its public key and certificate chain.
type KeyVersionSummary KeyVersion

// MarshalJSONTo omits the two fields, because empty ones would claim that the version has none.
func (v KeyVersionSummary) MarshalJSONTo(enc *jsontext.Encoder) error {
	if v.Name == "" {
		return KeyVersion(v).MarshalJSONTo(enc)
	}
	return json.MarshalEncode(enc, struct {
		Name         string    `json:"name"`
		CreationTime time.Time `json:"creation_time"`
		KID          string    `json:"kid"`
		State        string    `json:"state"`
		PublicOnly   bool      `json:"public_only,omitzero"`
		JWTKID       string    `json:"jwt_kid,omitzero"`
		Device       string    `json:"device,omitzero"`
		DeviceKey    string    `json:"device_key,omitzero"`
	}{v.Name, v.CreationTime, v.KID, v.State, v.PublicOnly, v.JWTKID, v.Device, v.DeviceKey})
}

// UnmarshalJSON accepts an object or a Unix time.
func (v *KeyVersionSummary) UnmarshalJSON(raw []byte) error {
	return (*KeyVersion)(v).UnmarshalJSON(raw)
}
