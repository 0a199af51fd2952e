package jwtapi

// These types describe an issuer's documents in the OpenAPI document. Package jwt encodes the documents, and the tests
// of package api compare its output with these types.
type (
	// JWKS is a JSON Web Key Set (RFC 7517).
	JWKS struct {
		Keys []JWK `json:"keys"` // The public keys of the published versions, oldest first.
	}
	// JWK is the public key of one key version.
	JWK struct {
		KID string `json:"kid"`          // The key ID, which matches the `kid` header of the tokens that the key signs.
		KTY string `json:"kty"`          // The key type: `EC`, `RSA`, `OKP`, or `AKP`.
		Alg string `json:"alg"`          // The JOSE algorithm that the key signs with.
		Use string `json:"use,omitzero"` // Always `sig`.
		Crv string `json:"crv,omitzero"` // The curve of an `EC` or `OKP` key.
		X   string `json:"x,omitzero"`   // The x coordinate of an `EC` key, or the `OKP` public key, in base64url.
		Y   string `json:"y,omitzero"`   // The y coordinate of an `EC` key, in base64url.
		N   string `json:"n,omitzero"`   // The modulus of an `RSA` key, in base64url.
		E   string `json:"e,omitzero"`   // The exponent of an `RSA` key, in base64url.
		Pub string `json:"pub,omitzero"` // The ML-DSA public key of an `AKP` key, in base64url.
	}
	// issuerMetadata is a discovery document (RFC 8414, and OpenID Connect Discovery 1.0). It names only the endpoints
	// and features that the issuer's clients can use.
	issuerMetadata struct {
		Issuer        string `json:"issuer"`                          // The `iss` claim of the issuer's tokens.
		JWKS          string `json:"jwks_uri,omitzero"`               // The URL of the JWKS.
		Authorization string `json:"authorization_endpoint,omitzero"` // The URL of the issuer's own login page.
		EndSession    string `json:"end_session_endpoint,omitzero"`   // The URL of the issuer's own logout page.
		Token         string `json:"token_endpoint,omitzero"`         // The URL of the token endpoint.
		Introspection string `json:"introspection_endpoint,omitzero"` // The URL of the introspection endpoint.
		Revocation    string `json:"revocation_endpoint,omitzero"`    // The URL of the revocation endpoint.
		UserInfo      string `json:"userinfo_endpoint,omitzero"`      // The URL of the UserInfo endpoint.

		ResponseTypes []string `json:"response_types_supported"`          // `code` if there is a login page, or else `none`.
		ResponseModes []string `json:"response_modes_supported,omitzero"` // `query` if there is a login page.
		GrantTypes    []string `json:"grant_types_supported,omitzero"`    // The grant types of the issuer's clients.
		SubjectTypes  []string `json:"subject_types_supported,omitzero"`  // Always `public`.
		Scopes        []string `json:"scopes_supported,omitzero"`         // The scopes that OpenID Connect clients can request.
		Claims        []string `json:"claims_supported,omitzero"`         // The claims that those scopes reveal.
		// How clients can authenticate at the token endpoint.
		TokenAuth []string `json:"token_endpoint_auth_methods_supported,omitzero"`
		// How callers can authenticate at the introspection endpoint.
		IntrospectionAuth []string `json:"introspection_endpoint_auth_methods_supported,omitzero"`
		// How clients can authenticate at the revocation endpoint.
		RevocationAuth []string `json:"revocation_endpoint_auth_methods_supported,omitzero"`
		// The algorithm that signs, followed by those of the other keys in the JWKS.
		IDTokenAlgs []string `json:"id_token_signing_alg_values_supported,omitzero"`
		DPoPAlgs    []string `json:"dpop_signing_alg_values_supported,omitzero"` // The accepted algorithms of DPoP proofs.
		PKCEMethods []string `json:"code_challenge_methods_supported,omitzero"`  // Always `S256`.
		RequestURI  bool     `json:"request_uri_parameter_supported,omitzero"`   // Always false.
		// Whether the login page adds `iss` to its redirect (RFC 9207).
		SendsIssuer bool `json:"authorization_response_iss_parameter_supported,omitzero"`
	}
)
