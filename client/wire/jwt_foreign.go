package wire

import "time"

// ForeignIssuer describes an external identity provider whose tokens Signet verifies. A write replaces all of its
// settings.
//
// It is the body of PUT jwt/foreign/:issuer. The response data is [ForeignIssuerData].
type ForeignIssuer struct {
	// The accepted values of the `iss` claim.
	Issuer Audience `json:"issuer,omitzero" api:"required" widens:"add unset=other"`
	// The https URL of the provider's JWKS.
	JWKSURL String `json:"jwks_url,omitzero" api:"required"`
	// The CA certificates for the JWKS URL, in PEM. By default, Signet uses the server's system CAs.
	JWKSCAPEM String `json:"jwks_ca_pem,omitzero"`
	// The accepted signature algorithms.
	Algs []string `json:"algs,omitzero" api:"required" enum:"ES256 ES384 ES512 RS256 RS384 RS512 PS256 PS384 PS512 EdDSA Ed25519" widens:"add unset=other"`
	// The accepted audiences. A token's `aud` claim must contain one of them.
	Audience Audience `json:"audience,omitzero" api:"required" widens:"add unset=other"`
	// The claim to compare with the audiences instead of `aud`, such as `client_id` for Amazon Cognito. It is a name or
	// a JSON pointer.
	AudienceClaim String `json:"audience_claim,omitzero"`
	// How Signet names the provider's users, such as `corp:{{sub}}`. The prefix must end with `:`, `|`, or `/`, and
	// must not overlap with the prefix of another foreign issuer.
	Subject String `json:"subject,omitzero" api:"required"`
	// The longest accepted token lifetime, at most 31 days.
	MaxTTL Duration `json:"max_ttl,omitzero" api:"required" widens:"up"`
	// The clock skew to tolerate in verification, at most 60 seconds.
	Leeway Duration `json:"leeway,omitzero" default:"30s" api:"zero" widens:"up"`
	// Claims that a token must have. Each key is a JSON pointer such as `/typ`, and the claim must have one of the
	// listed values. Use a rule to tell the provider's access tokens from its ID tokens.
	Claims map[string][]string `json:"claims,omitzero"`
}

// ForeignIssuerData is a foreign issuer's settings and status.
//
// It is the response data for GET and PUT jwt/foreign/:issuer.
type ForeignIssuerData struct {
	Name string `json:"name"` // The foreign issuer's name.
	ForeignIssuer
	CreationTime time.Time `json:"creation_time"` // When it was created.
	UpdateTime   time.Time `json:"update_time"`   // When it was last written.
	// Whether a restore brought it back. If so, it accepts no tokens until you write it again.
	Closed bool `json:"closed,omitzero"`
	// Why this node's latest fetch of the JWKS failed. It is absent if the fetch succeeded.
	KeysError string `json:"keys_error,omitzero"`
}
