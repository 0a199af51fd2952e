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
