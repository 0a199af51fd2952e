package jwt

import (
	"crypto/sha256"
	"encoding/base64"
	"strings"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/jose"
)

// DocumentKind is one of an issuer's public documents.
type DocumentKind int

// The public documents.
const (
	DocumentJWKS   DocumentKind = iota // RFC 7517, section 5
	DocumentOpenID                     // OpenID Connect Discovery 1.0, section 4: what a verifier needs of it
	DocumentOAuth                      // RFC 8414, section 3.2: likewise
)

// Document is a public document, which is the same bytes on every node.
type Document struct {
	Body   []byte // not to be changed
	ETag   string // strong, of the content, with its quotes (RFC 9110, section 8.8.3)
	MaxAge int64  // seconds that it may be kept; 0: not without asking again
}

// documents are those of one revision of an issuer.
type documents [3]Document

// IssuerDocument returns a public document. No token is asked for, and nothing is
// recorded but a count. The call needs nobody behind it; it is there since only a node
// that may answer knows which keys are published. Errors: errs.NotFound for an issuer
// that is not in use, which may be Doubted, and those of Confirm.
func (s *Service) IssuerDocument(c *node.Call, name string, kind DocumentKind) (Document, error) {
	i := c.View.Issuer(name)
	if i == nil || i.Deleted != 0 {
		if s.node.NeedsLatest(c, errs.NotFound) {
			return Document{}, errs.Stale(errs.NotFound)
		}
		s.node.Count("jwt/documents")
		return Document{}, errs.Errorf(errs.NotFound, "there is no issuer %s", gate.Scrub(name))
	}
	s.node.Count("jwt/documents")
	found := viewOf(c.View, i)
	d := found.documents()[kind]
	d.MaxAge = found.maxAge(max(clock.Now().UnixNano(), c.View.Time))
	return d, s.node.Confirm(c)
}

// maxAge is for how many seconds from now, unix nanoseconds, verifiers may keep
// what they get: as an activation nears, never past it, so that whoever holds a set
// without the new key asks again before that key signs.
func (i *issuerView) maxAge(now int64) int64 { return i.ServedMaxAge(i.pending, now) }

// jwksURI is where verifiers find the keys; "" if only the issuer could say it, and is a name
// or a URL that nobody should fetch keys from, as that of a former signer may be.
func (i *issuerView) jwksURI() string {
	if i.JWKSURI != "" || checkWebURL("issuer", i.URL, false) != nil {
		return i.JWKSURI
	}
	return strings.TrimSuffix(i.URL, "/") + "/jwks.json"
}

func newDocuments(i *issuerView) *documents {
	var out documents
	for kind, body := range map[DocumentKind][]byte{DocumentJWKS: i.jwks(), DocumentOpenID: i.metadata(true), DocumentOAuth: i.metadata(false)} {
		sum := sha256.Sum256(body)
		out[kind] = Document{Body: body, ETag: `"` + base64.RawURLEncoding.EncodeToString(sum[:]) + `"`}
	}
	return &out
}

// jwks is the set of the published versions, in the order of their numbers. An
// issuer that signs with a shared secret publishes none.
func (i *issuerView) jwks() []byte {
	var keys [][]byte
	for _, v := range i.versions {
		if !v.State.Published() || jose.Alg(i.Alg).Symmetric() {
			continue
		}
		// A version whose key is not one of its alg's was never one of this
		// issuer's, and is no key to verify with.
		if key, err := jose.PublicJWK(v.Public, jose.Alg(i.Alg), v.KID); err == nil {
			keys = append(keys, key)
		}
	}
	return jose.AppendJWKS(nil, keys...)
}

// metadata says what a verifier needs and no more: nobody logs in here.
// response_types_supported and, for OpenID, subject_types_supported are required members.
func (i *issuerView) metadata(openID bool) []byte {
	m := map[string]any{"issuer": i.URL, "response_types_supported": []string{"none"}}
	if at := i.jwksURI(); at != "" {
		m["jwks_uri"] = at
	}
	if openID {
		m["id_token_signing_alg_values_supported"] = []string{i.Alg}
		m["subject_types_supported"] = []string{"public"}
	}
	// Of an issuer whose URL is elsewhere nobody here knows where clients reach the API.
	host, here := strings.CutSuffix(strings.TrimSuffix(i.URL, "/"), "/issuers/"+i.Name)
	if here && strings.Count(host, "/") == len("//") {
		m["introspection_endpoint"] = host + "/v1/jwt/introspect/" + i.Name
		m["introspection_endpoint_auth_methods_supported"] = []string{"client_secret_basic", "Bearer"}
		m["revocation_endpoint"] = host + "/v1/jwt/revocation/" + i.Name
		m["revocation_endpoint_auth_methods_supported"] = []string{"client_secret_basic"}
	}
	return document(m)
}

// document encodes what is always encodable: URLs were checked to be ASCII.
func document(v any) []byte {
	body, err := json.Marshal(v, json.Deterministic(true))
	if err != nil {
		panic("kms: a public document does not encode: " + err.Error())
	}
	return body
}
