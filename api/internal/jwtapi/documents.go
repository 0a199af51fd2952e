package jwtapi

import (
	"net/http"
	"strconv"
	"strings"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/kms/jwt"
)

// DocumentRoutes returns the routes for issuers' public documents. These paths are not below /v1/.
// Clients derive the discovery paths from the issuer URL, which is expected to end in
// /issuers/{issuer} (RFC 8414, section 3; OpenID Connect Discovery 1.0, section 4).
func DocumentRoutes() []*rest.Route {
	at := func(path, operation, summary, media string, kind jwt.DocumentKind) *rest.Route {
		document := rest.ResponseOf[rest.Bare[issuerMetadata]]()
		if kind == jwt.DocumentJWKS {
			document = rest.ResponseOf[rest.Bare[JWKS]]()
		}
		document.Media = media
		cached := rest.RawResponse("").When("304", "The copy that `If-None-Match` names is current.")
		return &rest.Route{Methods: "GET HEAD OPTIONS", Path: path, Operation: operation, Auth: rest.Public,
			Summary: summary, Handler: rest.Direct(serveDocument(media, kind), document, cached)}
	}
	return []*rest.Route{
		at("/issuers/{issuer}/jwks.json", "jwt/jwks",
			"Read an issuer's public keys.", "application/jwk-set+json", jwt.DocumentJWKS),
		at("/issuers/{issuer}/.well-known/openid-configuration", "jwt/discovery",
			"Read an issuer's OpenID Connect discovery document.", "application/json", jwt.DocumentOpenID),
		at("/.well-known/oauth-authorization-server/issuers/{issuer}", "jwt/discovery",
			"Read an issuer's authorization server metadata (RFC 8414).", "application/json", jwt.DocumentOAuth),
	}
}

// serveDocument returns a handler for a pre-encoded document. CORS allows any origin, because the
// documents are public and do not depend on credentials.
func serveDocument(mediaType string, kind jwt.DocumentKind) func(rq *rest.Request) error {
	typ, origins, nosniff := []string{mediaType}, []string{"*"}, []string{"nosniff"}
	return func(rq *rest.Request) error {
		h := rq.W.Header()
		h["Access-Control-Allow-Origin"], h["X-Content-Type-Options"] = origins, nosniff
		if rq.HTTP.Method == http.MethodOptions {
			rq.Server.KMS.Core.Count("jwt/documents")
			delete(h, "Content-Type")
			h.Set("Access-Control-Allow-Methods", "GET, HEAD")
			h.Set("Access-Control-Allow-Headers", "If-None-Match")
			h.Set("Access-Control-Max-Age", "86400")
			h.Set("Allow", "GET, HEAD, OPTIONS")
			rq.WriteHeader(http.StatusNoContent)
			return nil
		}
		d, err := issuerDocument(rq, kind)
		if err != nil {
			return err
		}
		h["Etag"] = []string{d.ETag}
		h["Cache-Control"] = []string{"public, max-age=" + strconv.FormatInt(d.MaxAge, 10)}
		if matchesETag(rq.HTTP.Header["If-None-Match"], d.ETag) {
			delete(h, "Content-Type")
			rq.WriteHeader(http.StatusNotModified)
			return nil
		}
		h["Content-Type"] = typ
		h["Content-Length"] = []string{strconv.Itoa(len(d.Body))}
		rq.WriteHeader(http.StatusOK)
		if rq.HTTP.Method == http.MethodGet {
			_, _ = rq.W.Write(d.Body) // a write error only means that the client disconnected
		}
		return nil
	}
}

// matchesETag reports whether any If-None-Match header line matches etag. It uses weak comparison,
// so a W/ prefix in the header is ignored (RFC 9110, sections 8.8.3.2 and 13.1.2). After a syntax
// error it skips the rest of the line. At worst, the document is then sent unnecessarily.
func matchesETag(lines []string, etag string) bool {
	for _, line := range lines {
		if strings.Trim(line, " \t") == "*" {
			return true
		}
		for {
			line = strings.TrimPrefix(strings.TrimLeft(line, " \t,"), "W/")
			if line == "" || line[0] != '"' {
				break
			}
			end := strings.IndexByte(line[1:], '"')
			if end < 0 {
				break
			}
			if line[:end+2] == etag {
				return true
			}
			line = strings.TrimLeft(line[end+2:], " \t")
			if line != "" && line[0] != ',' {
				break
			}
		}
	}
	return false
}

// issuerDocument returns a public document for the issuer named in the path.
func issuerDocument(rq *rest.Request, kind jwt.DocumentKind) (jwt.Document, error) {
	rq.WithoutRecord()
	if err := rq.BeginWithoutAudit(); err != nil {
		return jwt.Document{}, err
	}
	return rq.Server.KMS.JWT.IssuerDocument(rq.Call, rq.Vars["issuer"], kind)
}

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
