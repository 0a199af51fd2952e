package wire

import (
	"time"

	"github.com/go-json-experiment/json/jsontext"
)

// IssuerRequest is the body of PUT jwt/issuers/:issuer. It creates an issuer and its key, or
// updates the given fields of an existing issuer. The Issuer and Outbound fields cannot change
// after creation, and Alg and KeyType only by a rotation. The response data is [IssuerData].
type IssuerRequest struct {
	Issuer                String         `json:"issuer,omitzero"`       // exact URL for the iss claim; required on creation. An issuer with an imported key may keep its existing iss, even if that is not a URL
	Alg                   String         `json:"alg,omitzero"`          // JOSE algorithm; default ES256
	KeyType               String         `json:"key_type,omitzero"`     // type of the signing key; by default derived from alg (rsa-2048 for RSA algorithms)
	JWKSURI               String         `json:"jwks_uri,omitzero"`     // public URL of the JWKS; defaults to the issuer URL followed by /jwks.json
	JWKSMaxAge            Duration       `json:"jwks_max_age,omitzero"` // how long verifiers may cache the JWKS: 1 s to 24 h, default 5 min
	Leeway                Duration       `json:"leeway,omitzero"`       // clock skew tolerated by verify: at most 60 s, default 30 s
	Rotation              IssuerRotation `json:"rotation,omitzero"`
	DeletionAllowed       Bool           `json:"deletion_allowed,omitzero"`
	AuthorizationEndpoint String         `json:"authorization_endpoint,omitzero"` // URL of the issuer's own login page, named in the metadata; "" removes it
	Import                *IssuerImport  `json:"import,omitzero"`                 // existing key for a new issuer; if absent, a key is generated
	Outbound              Bool           `json:"outbound,omitzero"`               // the tokens are for a partner who has the key on record: issuer may be any text or none, and nothing is published or verified here
}

// IssuerImport is an external private key for an issuer, wrapped as in [KeyImport].
type IssuerImport struct {
	Ciphertext   Bytes  `json:"ciphertext,omitzero"`    // the wrapped key; required
	HashFunction String `json:"hash_function,omitzero"` // hash used for RSA-OAEP; default SHA256
	KID          String `json:"kid,omitzero"`           // key ID; defaults to the RFC 7638 thumbprint. Keep the key's existing kid so that tokens signed before the import stay valid

	// TokenTTL is the maximum lifetime of tokens signed before the import. After the next rotation,
	// the imported key stays published for this long, so that those tokens still verify. The
	// default and maximum is 10 years.
	TokenTTL Duration `json:"token_ttl,omitzero"`

	Certificate String `json:"certificate,omitzero"` // for an outbound issuer: the key's certificate chain in PEM, leaf first
}

// IssuerRotation is an issuer's key rotation schedule.
type IssuerRotation struct {
	Period   Duration `json:"period,omitzero"`    // time between automatic rotations; 0 disables them
	LeadTime Duration `json:"lead_time,omitzero"` // how long a new version is published before it signs; default and minimum is twice jwks_max_age
}

// IssuerData is the response data for GET jwt/issuers/:issuer and for requests that modify an
// issuer.
type IssuerData struct {
	Name                  string          `json:"name"`
	Issuer                string          `json:"issuer"`
	Alg                   string          `json:"alg"`
	KeyType               string          `json:"key_type"`
	JWKSURI               string          `json:"jwks_uri,omitzero"` // JWKS URL in the discovery documents. Absent if the issuer uses HMAC, or was imported with an iss that is not an https URL
	AuthorizationEndpoint string          `json:"authorization_endpoint,omitzero"`
	JWKSMaxAge            Duration        `json:"jwks_max_age"` // how long verifiers may cache the JWKS; this and the durations below are in seconds
	Leeway                Duration        `json:"leeway"`
	Rotation              IssuerRotation  `json:"rotation"`
	DeletionAllowed       bool            `json:"deletion_allowed"`
	CreationTime          time.Time       `json:"creation_time"`
	ActiveVersion         int             `json:"active_version"` // key version that currently signs; 0 if there is none
	LatestVersion         int             `json:"latest_version"`
	Versions              []IssuerVersion `json:"versions"` // the issuer's key versions, oldest first
	Revision              uint64          `json:"revision"` // counter that increases with every change to the issuer, its profiles or its key versions
	Documents             IssuerDocuments `json:"documents"`
	Outbound              bool            `json:"outbound,omitzero"`
}

// IssuerVersion describes a version of an issuer's key. Unknown or inapplicable times are omitted.
type IssuerVersion struct {
	Version           int       `json:"version"`
	KID               string    `json:"kid"`
	State             string    `json:"state"` // one of the State constants
	CreationTime      time.Time `json:"creation_time"`
	ActiveAt          time.Time `json:"active_at,omitzero"` // when a pending version starts signing
	ActivationTime    time.Time `json:"activation_time,omitzero"`
	SuspensionTime    time.Time `json:"suspension_time,omitzero"`
	RetirementTime    time.Time `json:"retirement_time,omitzero"`
	RemoveAt          time.Time `json:"remove_at,omitzero"` // when the version is removed from the JWKS, after its last token has expired
	CompromiseTime    time.Time `json:"compromise_time,omitzero"`
	DestructionTime   time.Time `json:"destruction_time,omitzero"`
	Imported          bool      `json:"imported,omitzero"` // true if the private key was generated outside Signet
	Alg               string    `json:"alg,omitzero"`
	KeyType           string    `json:"key_type,omitzero"`
	Issuer            string    `json:"issuer,omitzero"`             // the iss of this version's tokens, if the version of an outbound issuer has its own
	CertificateExpiry time.Time `json:"certificate_expiry,omitzero"` // set if the version has a certificate
}

// IssuerVersionRequest is the body of POST jwt/issuers/:issuer/versions/:version. It stores what the
// partner of an outbound issuer has on record for a version. Absent fields stay as they are. The response
// data is [IssuerKeyData].
type IssuerVersionRequest struct {
	KID         String                 `json:"kid,omitzero"`
	Issuer      String                 `json:"issuer,omitzero"`      // the iss of this version's tokens; "" selects the issuer's
	Certificate String                 `json:"certificate,omitzero"` // the key's certificate chain in PEM, leaf first
	SelfSign    *SelfSignedCertificate `json:"self_sign,omitzero"`   // instead of certificate: make one, signed by the version itself
}

// SelfSignedCertificate describes a certificate for a partner that takes keys only in that form.
type SelfSignedCertificate struct {
	CommonName String   `json:"common_name,omitzero"` // default the issuer's name
	TTL        Duration `json:"ttl,omitzero"`         // default one year
}

// IssuerKeyData is the response data for GET and POST jwt/issuers/:issuer/versions/:version. A shared
// secret has no public key.
type IssuerKeyData struct {
	IssuerVersion
	PublicKey   string         `json:"public_key,omitzero"` // SubjectPublicKeyInfo in PEM
	JWK         jsontext.Value `json:"jwk,omitzero"`
	Certificate string         `json:"certificate,omitzero"` // the chain in PEM, leaf first
}

// IssuerDocuments are the paths of an issuer's public documents on this server.
type IssuerDocuments struct {
	JWKS                     string `json:"jwks"`
	OpenIDConfiguration      string `json:"openid_configuration"`
	OAuthAuthorizationServer string `json:"oauth_authorization_server"`
}

// DocumentsOf returns the document paths for the named issuer.
func DocumentsOf(issuer string) IssuerDocuments {
	base := "/issuers/" + issuer
	return IssuerDocuments{base + "/jwks.json", base + "/.well-known/openid-configuration", "/.well-known/oauth-authorization-server" + base}
}

// DeletedIssuers is the response data for LIST jwt/issuers?deleted=true.
type DeletedIssuers = DeletedKeys

// Profile is the body of PUT jwt/issuers/:issuer/profiles/:profile, and part of the GET response. A
// PUT replaces the whole profile; absent fields take their defaults.
type Profile struct {
	Typ           String          `json:"typ,omitzero"`      // typ header of issued tokens; default at+jwt
	TTL           Duration        `json:"ttl,omitzero"`      // token lifetime if the request sets none; default 15 min
	MaxTTL        Duration        `json:"max_ttl,omitzero"`  // longest token lifetime that a request may set; default 1 h
	Audience      []string        `json:"audience,omitzero"` // allowed audiences; empty allows any
	Subject       String          `json:"subject,omitzero"`  // regular expression (RE2) for allowed subjects; empty allows any
	Scopes        []string        `json:"scopes,omitzero"`   // allowed scopes
	Claims        ProfileClaims   `json:"claims,omitzero"`
	MaxNBF        Duration        `json:"max_nbf,omitzero"`         // how far in the future nbf may be; default 0
	MaxTokenBytes Int             `json:"max_token_bytes,omitzero"` // maximum size of an issued token; default 8192
	Encrypt       *ProfileEncrypt `json:"encrypt,omitzero"`         // encryption settings; if absent, tokens are only signed
	AuditClaims   []string        `json:"audit_claims,omitzero"`    // claims audited in plaintext; all others are recorded as keyed hashes
	Format        String          `json:"format,omitzero"`          // jwt (the default), or opaque for tokens whose claims only Signet can read

	Omit        []string                  `json:"omit,omitzero"`         // outbound issuers: what tokens lack, of client_id, nbf, jti, iat, kid and typ
	Backdate    Duration                  `json:"backdate,omitzero"`     // outbound issuers: how far iat lies in the past; at most 5 min
	ScopeFormat String                    `json:"scope_format,omitzero"` // outbound issuers: list makes scope a JSON list, whose members may hold spaces
	Header      map[string]jsontext.Value `json:"header,omitzero"`       // outbound issuers: further header members; true for x5t, x5t#S256 or x5c takes the value from the key's certificate
}

// ProfileRequest is the whole body of PUT jwt/issuers/:issuer/profiles/:profile. With Merge, an existing
// profile keeps the fields that are absent or null. A list, claims.forced, claims.schema and encrypt are
// each replaced as a whole. A server that cannot merge refuses the request with [UnknownField].
type ProfileRequest struct {
	Profile
	Merge Bool     `json:"merge,omitzero"` // change only the given fields
	Clear []string `json:"clear,omitzero"` // with merge: fields to set to their defaults, such as subject or claims.allowed
}

// ProfileClaims holds a profile's claim rules.
type ProfileClaims struct {
	Forced    map[string]jsontext.Value `json:"forced,omitzero"` // claims the server sets; strings may contain templates
	Required  []string                  `json:"required,omitzero"`
	Allowed   []string                  `json:"allowed,omitzero"` // claims that callers may set; nil allows any that is not reserved, forced or forbidden; empty allows none
	Forbidden []string                  `json:"forbidden,omitzero"`
	Schema    jsontext.Value            `json:"schema,omitzero"`    // JSON Schema that a token's complete claims must satisfy
	PerLogin  []string                  `json:"per_login,omitzero"` // claims that stay with the login that got them, instead of being rights of the grant
}

// ProfileEncrypt configures how tokens are encrypted after signing. To choose the encryption key,
// set either the Recipient field to a public JWK or the TransitKey field to a key's name.
type ProfileEncrypt struct {
	Recipient  jsontext.Value `json:"recipient,omitzero"`
	TransitKey String         `json:"transit_key,omitzero"`
	Alg        String         `json:"alg,omitzero"`
	Enc        String         `json:"enc,omitzero"`
}

// ProfileData is the response data for GET and PUT jwt/issuers/:issuer/profiles/:profile.
type ProfileData struct {
	Name         string    `json:"name"`
	Issuer       string    `json:"issuer"` // the issuer's name
	CreationTime time.Time `json:"creation_time"`
	UpdateTime   time.Time `json:"update_time"`
	Profile      Profile   `json:"profile"`

	IDTokens   bool   `json:"id_tokens,omitzero"`    // GET only: logins with the scope openid get an ID token
	NoIDTokens string `json:"no_id_tokens,omitzero"` // GET only: why they get none, although the profile has that scope
}
