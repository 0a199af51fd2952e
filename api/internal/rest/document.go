package rest

import (
	"net/http"
	"strconv"
	"strings"
)

// MediaJWKS is the media type of a JSON Web Key Set (RFC 7517, section 8.5).
const MediaJWKS = "application/jwk-set+json"

// Document is an encoded public document.
type Document struct {
	Body   []byte
	ETag   string // in quotes
	MaxAge int64  // in seconds
}

// JWKFields describes, for the OpenAPI document, the fields that all of Signet's JWKs have in common.
type JWKFields struct {
	KID string `json:"kid"`          // The key ID, which matches the `kid` header of the tokens that the key signs.
	KTY string `json:"kty"`          // The key type: `EC`, `RSA`, `OKP`, or `AKP`.
	Use string `json:"use,omitzero"` // Always `sig`.
	Crv string `json:"crv,omitzero"` // The curve of an `EC` or `OKP` key.
	X   string `json:"x,omitzero"`   // The x coordinate of an `EC` key, or the `OKP` public key, in base64url.
	Y   string `json:"y,omitzero"`   // The y coordinate of an `EC` key, in base64url.
	N   string `json:"n,omitzero"`   // The modulus of an `RSA` key, in base64url.
	E   string `json:"e,omitzero"`   // The exponent of an `RSA` key, in base64url.
	Pub string `json:"pub,omitzero"` // The ML-DSA public key of an `AKP` key, in base64url.
}

// PublicDocument returns the handler of a public, cacheable document, such as a JWKS. find must count its request in
// the audit log, and counter is the name under which the handler counts CORS preflight requests. CORS allows any
// origin, because the document doesn't depend on credentials.
func PublicDocument(counter, media string, document Response, find func(*Request) (Document, error)) Handler {
	document.Media = media
	cached := RawResponse("").When("304", "The copy that `If-None-Match` names is current.")

	contentType := []string{media}
	anyOrigin := []string{"*"}
	nosniff := []string{"nosniff"}
	return Direct(func(rq *Request) error {
		h := rq.W.Header()
		h["Access-Control-Allow-Origin"] = anyOrigin
		h["X-Content-Type-Options"] = nosniff
		if rq.HTTP.Method == http.MethodOptions {
			rq.Server.KMS.Core.Count(counter)
			rq.allowDocumentRequests()
			return nil
		}

		rq.WithoutRecord()
		if err := rq.BeginWithoutAudit(); err != nil {
			return err
		}
		found, err := find(rq)
		if err != nil {
			return err
		}

		rq.sendDocument(contentType, found)
		return nil
	}, document, cached)
}

// allowDocumentRequests responds to a CORS preflight request.
func (rq *Request) allowDocumentRequests() {
	h := rq.W.Header()
	delete(h, "Content-Type")
	h.Set("Access-Control-Allow-Methods", "GET, HEAD")
	h.Set("Access-Control-Allow-Headers", "If-None-Match")
	h.Set("Access-Control-Max-Age", "86400")
	h.Set("Allow", "GET, HEAD, OPTIONS")
	rq.WriteHeader(http.StatusNoContent)
}

// sendDocument sends d, or only its headers if the client's copy is current.
func (rq *Request) sendDocument(contentType []string, d Document) {
	h := rq.W.Header()
	h["Etag"] = []string{d.ETag}
	h["Cache-Control"] = []string{"public, max-age=" + strconv.FormatInt(d.MaxAge, 10)}
	if matchesETag(rq.HTTP.Header["If-None-Match"], d.ETag) {
		delete(h, "Content-Type")
		rq.WriteHeader(http.StatusNotModified)
		return
	}

	h["Content-Type"] = contentType
	h["Content-Length"] = []string{strconv.Itoa(len(d.Body))}
	rq.WriteHeader(http.StatusOK)
	if rq.HTTP.Method == http.MethodGet {
		_, _ = rq.W.Write(d.Body) // a write error only means that the client disconnected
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
