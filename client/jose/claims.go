package jose

import (
	"errors"
	"fmt"
	"iter"

	"github.com/signet-kms/signet/client/rawjson"
)

// ErrClaims is wrapped by every error about a malformed claims set, which makes a token invalid
// regardless of its signature. Messages name the claim but never include its value.
var ErrClaims = errors.New("the claims of the token are malformed")

// Claims is a strictly parsed claims set (RFC 7519, RFC 9068). Absent claims have zero values. Of
// the claims below, only scope may be an empty string in a token. An empty aud array counts as
// absent.
type Claims struct {
	Raw      []byte // the payload as it was signed
	Issuer   string
	Subject  string
	JTI      string
	ClientID string
	Scope    string // the token's scopes, space-separated even if the token uses an array
	Audience []string
	Expires  Date // the exp claim, which is always present
	NotBefore,
	IssuedAt Date
}

// ParseClaims parses the payload of a token whose signature has been verified. Names are
// case-sensitive, and claims without a field in Claims remain available in Raw. The caller must not
// modify payload afterwards. Errors wrap ErrClaims.
func ParseClaims(payload []byte) (*Claims, error) {
	if err := rawjson.CheckObject(payload); err != nil {
		return nil, fmt.Errorf("%w: the payload %w", ErrClaims, err)
	}
	c := &Claims{Raw: payload}
	var scp []byte
	for name, value := range c.Members() {
		if string(name) == "scp" {
			scp = value
		}
		if err := c.member(name, value); err != nil {
			return nil, fmt.Errorf("%w: %s %w", ErrClaims, name, err)
		}
	}
	if !c.Expires.Set() {
		return nil, fmt.Errorf("%w: exp is missing", ErrClaims)
	}
	// Some external issuers put scopes in a claim named scp, so fall back to it. Ignore scp in
	// Signet's own tokens, where requesters could set it as a custom claim to grant themselves
	// scopes.
	if c.Scope == "" && scp != nil && !issuedHere(c.JTI) {
		c.Scope, _ = scopesOf(scp)
	}
	return c, nil
}

// Members yields each claim's unescaped name and raw value, in token order. A name is valid only
// until the next iteration.
func (c *Claims) Members() iter.Seq2[[]byte, []byte] {
	return func(yield func(name, value []byte) bool) {
		for m := rawjson.Members(c.Raw); ; {
			quoted, value, ok := m.Next()
			if !ok || !yield(rawjson.Name(quoted), value) {
				return
			}
		}
	}
}

// KeyThumbprint returns cnf.jkt, which names the key of a DPoP-bound token (RFC 9449, section 6.1), or "".
// In a token of Signet it binds only if the Kind is Bound; otherwise cnf is an ordinary claim.
func (c *Claims) KeyThumbprint() string {
	for name, value := range c.Members() {
		if string(name) == "cnf" && value[0] == '{' {
			for name, value := range (&Claims{Raw: value}).Members() {
				if string(name) == "jkt" {
					text, _ := rawjson.Text(value)
					return text
				}
			}
		}
	}
	return ""
}

var (
	errClaimText     = errors.New("must be a string that is not empty")
	errClaimDate     = errors.New("must be a number of seconds since 1970, not negative and at most 2^53")
	errClaimAudience = errors.New("must be a string or an array of strings, none of them empty")
	errClaimScope    = errors.New("must be scopes with one space between them (RFC 6749, section 3.3), or an array of scopes")
)

func (c *Claims) member(name, value []byte) error {
	switch string(name) {
	case "iss":
		return claimText(&c.Issuer, value)
	case "sub":
		return claimText(&c.Subject, value)
	case "jti":
		return claimText(&c.JTI, value)
	case "client_id":
		return claimText(&c.ClientID, value)
	case "scope":
		var ok bool
		if c.Scope, ok = scopesOf(value); !ok {
			return errClaimScope
		}
		return nil
	case "aud":
		return c.audience(value)
	case "exp":
		return claimDate(&c.Expires, value)
	case "nbf":
		return claimDate(&c.NotBefore, value)
	case "iat":
		return claimDate(&c.IssuedAt, value)
	}
	return nil
}

func claimText(to *string, value []byte) error {
	text, ok := rawjson.Text(value)
	if !ok || text == "" {
		return errClaimText
	}
	*to = text
	return nil
}

func claimDate(to *Date, value []byte) error {
	d, ok := parseDate(value)
	if !ok {
		return errClaimDate
	}
	*to = d
	return nil
}

func (c *Claims) audience(value []byte) error {
	text, ok := rawjson.Text(value)
	switch {
	case !ok:
		c.Audience, ok = rawjson.Texts(value)
	case text == "":
		ok = false
	default:
		c.Audience = []string{text}
	}
	if !ok {
		return errClaimAudience
	}
	return nil
}

// ReservedClaims returns the names of the claims that only the server writes. They cannot be used
// as custom claims, either in a profile or in a request. Callers request sub, aud and scope through
// dedicated fields instead.
func ReservedClaims() []string {
	return []string{"aud", "client_id", "exp", "iat", "iss", "jti", "nbf", "scope", "sub"}
}
