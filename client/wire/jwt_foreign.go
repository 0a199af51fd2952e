package wire

import "time"

// ForeignIssuer is the body of PUT jwt/foreign/:issuer. It describes an issuer outside Signet, whose tokens
// jwt/verify and jwt/authorize then accept under this name. A PUT replaces it as a whole. The response data
// is [ForeignIssuerData].
type ForeignIssuer struct {
	Issuer    Audience            `json:"issuer,omitzero"`      // accepted values of iss, a string or a list; required
	JWKSURL   String              `json:"jwks_url,omitzero"`    // required
	JWKSCAPEM String              `json:"jwks_ca_pem,omitzero"` // CA certificates for jwks_url; default the system's
	Algs      []string            `json:"algs,omitzero"`        // accepted algorithms; required
	Audience  Audience            `json:"audience,omitzero"`    // aud must have one of these; required
	Subject   String              `json:"subject,omitzero"`     // the form of a subject here, such as corp:{{sub}}; its beginning begins no other issuer's; required
	MaxTTL    Duration            `json:"max_ttl,omitzero"`     // longest accepted lifetime, at most 31 days; required
	Leeway    Duration            `json:"leeway,omitzero"`      // tolerated clock skew: at most 60 s, default 30 s
	Claims    map[string][]string `json:"claims,omitzero"`      // JSON pointer → values, one of which that claim must have; tells access tokens from ID tokens
}

// ForeignIssuerData is the response data for GET and PUT jwt/foreign/:issuer.
type ForeignIssuerData struct {
	Name string `json:"name"`
	ForeignIssuer
	CreationTime time.Time `json:"creation_time"`
	UpdateTime   time.Time `json:"update_time"`
	Closed       bool      `json:"closed,omitzero"`     // a restore brought it back, and it accepts no token until it is written again
	KeysError    string    `json:"keys_error,omitzero"` // why this node's latest fetch of the keys failed; absent if it succeeded
}
