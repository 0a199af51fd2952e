package dpop

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/jose"
)

// Headers of RFC 9449, in the canonical form of net/http.
const (
	Header      = "Dpop"
	NonceHeader = "Dpop-Nonce"
)

// MaxProof is the maximum length of a proof in bytes.
const MaxProof = 8 << 10

// ErrProof is wrapped by the errors for which a client gets invalid_dpop_proof. Their texts quote nothing
// from the proof.
var ErrProof = errors.New("the DPoP proof is invalid")

func invalid(why string) error { return fmt.Errorf("%w: %s", ErrProof, why) }

// Algs returns the algorithms that a proof may have.
func Algs() []string {
	return []string{"ES256", "ES384", "ES512", "RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "EdDSA", "Ed25519"}
}

// Request is the HTTP request that a proof must be for.
type Request struct {
	Proofs      []string // the values of the header DPoP
	Method      string
	URL         string // as the client addressed it; query and fragment are ignored
	AccessToken string // as the client sent it; empty at a token endpoint
}

// Proof is a proof whose signature and request have been checked.
type Proof struct {
	Thumbprint string // of the client's key (RFC 7638)
	Nonce      string // empty if the proof has none

	jti    string
	issued float64
}

// Parse checks a request's proof as RFC 9449, section 4.3, requires, except for its time and its use.
// Errors wrap ErrProof.
func Parse(r Request) (*Proof, error) {
	switch {
	case len(r.Proofs) == 0:
		return nil, invalid("the DPoP header is missing")
	case len(r.Proofs) > 1:
		return nil, invalid("the request has more than one DPoP header")
	case len(r.Proofs[0]) > MaxProof:
		return nil, invalid("it is longer than 8 KiB")
	}
	t, err := jose.Parse(r.Proofs[0])
	if err != nil {
		return nil, invalid(err.Error())
	}
	if !jose.TypeEqual(t.Header.Typ, "dpop+jwt") {
		return nil, invalid("its typ is not dpop+jwt")
	}
	var claims struct {
		JTI   string   `json:"jti"`
		HTM   string   `json:"htm"`
		HTU   string   `json:"htu"`
		IAT   *float64 `json:"iat"`
		ATH   string   `json:"ath"`
		Nonce string   `json:"nonce"`
	}
	switch {
	case json.Unmarshal(t.Payload, &claims) != nil:
		return nil, invalid("its claims must be one JSON object in which iat is a number, and jti, htm, htu, ath and nonce are strings")
	case claims.JTI == "" || claims.HTM == "" || claims.HTU == "" || claims.IAT == nil:
		return nil, invalid("it needs the claims jti, htm, htu and iat")
	case claims.HTM != r.Method:
		return nil, invalid("its htm is not the request's method")
	case !sameURL(claims.HTU, r.URL):
		return nil, invalid("its htu is not the request's URL")
	case r.AccessToken != "" && claims.ATH != TokenHash(r.AccessToken):
		return nil, invalid("its ath is not the hash of the access token")
	}
	thumbprint, err := signerOf(t)
	if err != nil {
		return nil, err
	}
	return &Proof{Thumbprint: thumbprint, Nonce: claims.Nonce, jti: claims.JTI, issued: *claims.IAT}, nil
}

// signerOf returns the thumbprint of the key in a proof's header, if that key has signed the proof.
func signerOf(t *jose.Token) (string, error) {
	var header struct {
		JWK jsontext.Value `json:"jwk"`
	}
	if json.Unmarshal(t.Header.Raw, &header) != nil || header.JWK == nil {
		return "", invalid("its header has no jwk")
	}
	if algs := Algs(); !slices.Contains(algs, string(t.Header.Alg)) {
		return "", invalid("its alg is not one of " + strings.Join(algs, ", "))
	}
	key, err := jose.ParseJWK(header.JWK)
	if err == nil && key.CheckVerify(t.Header.Alg) != nil {
		// Tolerate how libraries state a key's purpose. Its numbers must be canonical, or thumbprints would differ.
		key, err = jose.ParseForeignJWK(header.JWK)
	}
	if err == nil {
		err = key.CheckVerify(t.Header.Alg)
	}
	if err != nil {
		return "", invalid("its jwk: " + err.Error())
	}
	if !key.Verifies(t) {
		return "", invalid("its signature doesn't match the jwk in its header")
	}
	thumbprint, err := key.Thumbprint()
	if err != nil {
		return "", invalid("its jwk: " + err.Error())
	}
	return thumbprint, nil
}

// TokenHash returns the ath of an access token (RFC 9449, section 4.2).
func TokenHash(accessToken string) string {
	sum := sha256.Sum256([]byte(accessToken))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

// ValidThumbprint reports whether text has the form of a dpop_jkt: a SHA-256 hash in base64url.
func ValidThumbprint(text string) bool {
	sum, err := base64.RawURLEncoding.Strict().DecodeString(text)
	return err == nil && len(sum) == sha256.Size && len(text) == base64.RawURLEncoding.EncodedLen(sha256.Size)
}

func sameURL(a, b string) bool {
	a = normalURL(a)
	return a != "" && a == normalURL(b)
}

// normalURL drops query and fragment, and normalizes as in RFC 3986, sections 6.2.2 and 6.2.3. Dot segments
// stay, since servers differ on them. It returns "" for anything but an absolute HTTP URL.
func normalURL(text string) string {
	u, err := url.Parse(withoutQuery(text))
	if err != nil || u.Host == "" || u.User != nil || u.Scheme != "http" && u.Scheme != "https" {
		return ""
	}
	host := strings.ToLower(u.Host)
	if port := u.Port(); port == "" || port == "80" && u.Scheme == "http" || port == "443" && u.Scheme == "https" {
		host = strings.TrimSuffix(host, ":"+port)
	}
	// EscapedPath alone would turn %2F into a slash in a path that also has a character such as |.
	segments := strings.Split(strings.TrimPrefix(cmp.Or(u.RawPath, u.EscapedPath()), "/"), "/")
	for i, segment := range segments { // one by one, because an escaped slash is no slash
		plain, _ := url.PathUnescape(segment) // url.Parse has checked the escapes
		segments[i] = url.PathEscape(plain)
	}
	return u.Scheme + "://" + host + "/" + strings.Join(segments, "/")
}

// withoutQuery drops a URL's query and fragment.
func withoutQuery(text string) string {
	if end := strings.IndexAny(text, "?#"); end >= 0 {
		return text[:end]
	}
	return text
}
