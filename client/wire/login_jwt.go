package wire

// JWTAuthConfigRequest is the body of POST auth/:mount/config for the methods jwt and oidc. It replaces
// all settings, and has exactly one source of keys.
type JWTAuthConfigRequest struct {
	OIDCDiscoveryURL     String     `json:"oidc_discovery_url,omitzero"`
	OIDCDiscoveryCAPEM   String     `json:"oidc_discovery_ca_pem,omitzero"`
	JWKSURL              String     `json:"jwks_url,omitzero"`
	JWKSCAPEM            String     `json:"jwks_ca_pem,omitzero"`
	JWKSPairs            []JWKSPair `json:"jwks_pairs,omitzero"`
	JWTValidationPubkeys PublicKeys `json:"jwt_validation_pubkeys,omitzero"`

	BoundIssuer      String     `json:"bound_issuer,omitzero"` // required, unless discovery supplies it
	JWTSupportedAlgs StringList `json:"jwt_supported_algs,omitzero"`
	DefaultRole      String     `json:"default_role,omitzero"`

	OIDCClientID     String `json:"oidc_client_id,omitzero"`
	OIDCClientSecret Secret `json:"oidc_client_secret,omitzero"`

	// Vault's clients send these. Only the values that describe what Signet does are accepted.
	OIDCResponseMode  String         `json:"oidc_response_mode,omitzero"`
	OIDCResponseTypes StringList     `json:"oidc_response_types,omitzero"`
	NamespaceInState  Bool           `json:"namespace_in_state,omitzero"`
	ProviderConfig    map[string]any `json:"provider_config,omitzero"`
}

// JWKSPair is the URL of a JWK Set, with the CA certificates of its server.
type JWKSPair struct {
	JWKSURL   string `json:"jwks_url"`
	JWKSCAPEM string `json:"jwks_ca_pem"`
}

// JWTAuthConfigData is the response data for GET auth/:mount/config. It never has the client secret.
type JWTAuthConfigData struct {
	OIDCDiscoveryURL     string         `json:"oidc_discovery_url"`
	OIDCDiscoveryCAPEM   string         `json:"oidc_discovery_ca_pem"`
	JWKSURL              string         `json:"jwks_url"`
	JWKSCAPEM            string         `json:"jwks_ca_pem"`
	JWKSPairs            []JWKSPair     `json:"jwks_pairs"`
	JWTValidationPubkeys []string       `json:"jwt_validation_pubkeys"`
	BoundIssuer          string         `json:"bound_issuer"`
	JWTSupportedAlgs     []string       `json:"jwt_supported_algs"`
	DefaultRole          string         `json:"default_role"`
	OIDCClientID         string         `json:"oidc_client_id"`
	OIDCResponseMode     string         `json:"oidc_response_mode"`
	OIDCResponseTypes    []string       `json:"oidc_response_types"`
	NamespaceInState     bool           `json:"namespace_in_state"`
	ProviderConfig       map[string]any `json:"provider_config"`
}

// JWTRoleRequest is the body of POST auth/:mount/role/:role for the methods jwt and oidc. Absent fields
// are left unchanged.
type JWTRoleRequest struct {
	TokenSettings

	RoleType             String      `json:"role_type,omitzero"`  // "jwt" or "oidc"
	UserClaim            String      `json:"user_claim,omitzero"` // the claim that names the caller in the audit log
	UserClaimJSONPointer Bool        `json:"user_claim_json_pointer,omitzero"`
	BoundAudiences       StringList  `json:"bound_audiences,omitzero"`
	BoundSubject         String      `json:"bound_subject,omitzero"`
	BoundClaims          BoundClaims `json:"bound_claims,omitzero"`
	BoundClaimsType      String      `json:"bound_claims_type,omitzero"` // "string" or "glob"
	ClaimMappings        KeyValues   `json:"claim_mappings,omitzero"`    // claim → key of the token's metadata
	GroupsClaim          String      `json:"groups_claim,omitzero"`

	// Leeways are Vault's defaults if 0, and none if negative.
	ClockSkewLeeway  Leeway `json:"clock_skew_leeway,omitzero"`
	ExpirationLeeway Leeway `json:"expiration_leeway,omitzero"`
	NotBeforeLeeway  Leeway `json:"not_before_leeway,omitzero"`

	AllowedRedirectURIs StringList `json:"allowed_redirect_uris,omitzero"`
	OIDCScopes          StringList `json:"oidc_scopes,omitzero"`
	MaxAge              Duration   `json:"max_age,omitzero"`              // longest time since the person authenticated at the provider
	VerboseOIDCLogging  Bool       `json:"verbose_oidc_logging,omitzero"` // true is refused, because it would log tokens
}

// JWTRoleData is the response data for GET auth/:mount/role/:role. Times are in seconds.
type JWTRoleData struct {
	TokenSettingsData

	RoleType             string            `json:"role_type"`
	UserClaim            string            `json:"user_claim"`
	UserClaimJSONPointer bool              `json:"user_claim_json_pointer"`
	BoundAudiences       []string          `json:"bound_audiences"`
	BoundSubject         string            `json:"bound_subject"`
	BoundClaims          BoundClaims       `json:"bound_claims"`
	BoundClaimsType      string            `json:"bound_claims_type"`
	ClaimMappings        map[string]string `json:"claim_mappings"`
	GroupsClaim          string            `json:"groups_claim"`
	ClockSkewLeeway      int64             `json:"clock_skew_leeway"`
	ExpirationLeeway     int64             `json:"expiration_leeway"`
	NotBeforeLeeway      int64             `json:"not_before_leeway"`
	AllowedRedirectURIs  []string          `json:"allowed_redirect_uris"`
	OIDCScopes           []string          `json:"oidc_scopes"`
	MaxAge               int64             `json:"max_age"`
	VerboseOIDCLogging   bool              `json:"verbose_oidc_logging"` // always false
}

// OIDCAuthURLRequest is the body of POST auth/:mount/oidc/auth_url, which begins a person's login.
type OIDCAuthURLRequest struct {
	Role        String `json:"role,omitzero"`
	RedirectURI String `json:"redirect_uri,omitzero"`
	ClientNonce Secret `json:"client_nonce,omitzero"` // a random value that the callback must repeat
}

// OIDCAuthURLData is the response data for an [OIDCAuthURLRequest]. As in Vault, the URL is empty if
// the role or the redirect URI is not accepted.
type OIDCAuthURLData struct {
	AuthURL string `json:"auth_url"`
}

// OIDCCallbackRequest finishes a person's login. It is the body of POST auth/:mount/oidc/callback, or
// the query of a GET.
type OIDCCallbackRequest struct {
	State       Secret `json:"state,omitzero"`
	Code        Secret `json:"code,omitzero"`
	ClientNonce Secret `json:"client_nonce,omitzero"`
	Issuer      String `json:"iss,omitzero"` // the iss parameter that came with the code, if any (RFC 9207)
}
