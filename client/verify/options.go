package verify

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/jose"
)

// Option is a setting for [New]. Empty values are errors, since they tend to come from unset variables.
type Option func(*settings) error

type settings struct {
	required    jose.Requirements // without Now and Scope
	anyAudience bool
	typ         string
	jwksURL     string
	client      *http.Client
	log         *slog.Logger
	revocation  *Revocation

	publicURL     string // set if the service checks proofs
	nonceKey      []byte
	gatewayHeader string // set if a gateway checks proofs; in canonical form
}

// defaultLeeway is that of a new issuer, in seconds.
const defaultLeeway = 30

// Audience names the service: a token's aud must contain this value. [New] needs it, or [AnyAudience].
func Audience(audience string) Option {
	return func(s *settings) error {
		switch {
		case audience == "":
			return errors.New("the Audience is empty")
		case s.required.Audience != "":
			return errors.New("there can be only one Audience")
		}
		s.required.Audience = audience
		return nil
	}
}

// AnyAudience accepts tokens that were issued for other services. The caller must check [Claims.Audience].
func AnyAudience() Option {
	return func(s *settings) error { s.anyAudience = true; return nil }
}

// Type requires the header typ, such as "at+jwt" for an access token (RFC 9068). Set it if the issuer signs
// other kinds of token for the same audience. The token endpoint's ID tokens are refused in any case.
func Type(typ string) Option {
	return func(s *settings) error {
		if s.typ = typ; typ == "" {
			return errors.New("the Type is empty")
		}
		return nil
	}
}

// Leeway is how far the service's clock may differ from Signet's: 30 seconds by default, and at most 60.
func Leeway(d time.Duration) Option {
	return func(s *settings) error {
		if s.required.Leeway = int64(d / time.Second); d < 0 || d > jose.MaxLeeway*time.Second || d%time.Second != 0 {
			return fmt.Errorf("the Leeway must be 0 to %d whole seconds, not %s", jose.MaxLeeway, d)
		}
		return nil
	}
}

// MaxAge refuses a token whose iat is longer ago than d, as [Expired].
func MaxAge(d time.Duration) Option {
	return func(s *settings) error {
		if s.required.MaxAge = int64(d / time.Second); d <= 0 || d%time.Second != 0 {
			return fmt.Errorf("the MaxAge must be a positive number of whole seconds, not %s", d)
		}
		return nil
	}
}

// JWKSURL says where the issuer's keys are, in place of discovery. It suits a service that reaches Signet at
// an internal address, and an issuer whose iss is no URL. With [CheckRevocation], such a service also needs
// Revocation.URL.
func JWKSURL(url string) Option {
	return func(s *settings) error {
		s.jwksURL = url
		return checkURL("the JWKSURL", url)
	}
}

// HTTPClient sends the requests to Signet, for example with a private CA. Redirects are never followed.
func HTTPClient(c *http.Client) Option {
	return func(s *settings) error {
		if s.client = c; c == nil {
			return errors.New("the HTTPClient is nil")
		}
		return nil
	}
}

// Logger replaces slog.Default. It gets a warning when requests to Signet begin to fail, a note when they work
// again, and at the level Debug the cause of each refusal by [Verifier.Require].
func Logger(l *slog.Logger) Option {
	return func(s *settings) error {
		if s.log = l; l == nil {
			return errors.New("the Logger is nil")
		}
		return nil
	}
}

// DPoP makes the service check the proofs of bound tokens (RFC 9449). Unbound tokens still pass as Bearer.
//
// publicURL is what clients put before the path that the service receives: "https://api.example.com", or
// "https://example.com/orders" if a proxy strips that prefix. Host and X-Forwarded-* are never trusted.
func DPoP(publicURL string) Option {
	return func(s *settings) error {
		if s.publicURL = strings.TrimSuffix(publicURL, "/"); strings.Contains(publicURL, "?") {
			return errors.New("the public URL for DPoP must not have a query")
		}
		_, err := parseURL("the public URL for DPoP", publicURL)
		return err
	}
}

// NonceKey is the secret behind the nonces that [DPoP] gives to clients with a wrong clock: at least 32 random
// bytes. Give all instances of a service the same one. Without it, each accepts only its own nonces.
func NonceKey(key []byte) Option {
	return func(s *settings) error {
		if s.nonceKey = bytes.Clone(key); len(key) < nonceKeySize {
			return fmt.Errorf("the NonceKey must have at least %d bytes", nonceKeySize)
		}
		return nil
	}
}

// BehindGateway says that a gateway has checked the proof of each bound token, and passes the JWT in this
// header: "Authorization" with a scheme before it, or any other, such as "X-Signet-Token", without one. Bound
// tokens then pass without a proof.
//
// Use it only if the gateway always sets that header, and nobody can reach the service around the gateway.
func BehindGateway(header string) Option {
	return func(s *settings) error {
		if s.gatewayHeader = http.CanonicalHeaderKey(header); header == "" || strings.ContainsAny(header, " :") {
			return errors.New("BehindGateway needs the name of a header, such as Authorization or X-Signet-Token")
		}
		return nil
	}
}

func newSettings(issuer string, options []Option) (settings, error) {
	s := settings{required: jose.Requirements{Issuer: issuer, Leeway: defaultLeeway}, log: slog.Default()}
	for _, option := range options {
		if option == nil {
			return s, errors.New("an Option is nil")
		}
		if err := option(&s); err != nil {
			return s, err
		}
	}
	switch {
	case issuer == "":
		return s, errors.New("the issuer is empty")
	case s.anyAudience == (s.required.Audience != ""):
		return s, errors.New("pass exactly one of the options Audience and AnyAudience")
	case s.publicURL != "" && s.gatewayHeader != "":
		return s, errors.New("pass DPoP if this service checks proofs, or BehindGateway if a gateway does, " +
			"but not both")
	case s.publicURL == "" && s.nonceKey != nil:
		return s, errors.New("the NonceKey option requires the DPoP option")
	case s.jwksURL == "" && strings.Contains(issuer, "?"):
		return s, errors.New("the issuer must not have a query: pass the tokens' iss as the issuer, " +
			"and the discovery document's jwks_uri as JWKSURL")
	case s.jwksURL == "":
		return s, checkURL("without a JWKSURL, the issuer", issuer)
	}
	return s, nil
}

// parseURL parses an absolute HTTP URL. Its errors do not quote the text, which may hold a password.
func parseURL(what, text string) (*url.URL, error) {
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" || u.User != nil || strings.ContainsAny(text, "# ") || u.Scheme != "https" && u.Scheme != "http" {
		return nil, fmt.Errorf("%s must be a URL that begins with https://, without user info, spaces or a fragment", what)
	}
	return u, nil
}

// checkURL checks a URL whose answers are trusted, by the server's rule for an issuer's URL.
func checkURL(what, text string) error {
	u, err := parseURL(what, text)
	if err != nil {
		return err
	}
	if address, _ := netip.ParseAddr(u.Hostname()); u.Scheme == "http" && u.Hostname() != "localhost" && !address.IsLoopback() {
		return fmt.Errorf("%s must begin with https://; http:// is allowed only for a loopback host", what)
	}
	return nil
}

// sameOrigin reports whether two URLs have the same scheme, host and port.
func sameOrigin(a, b string) bool {
	u, errA := url.Parse(a)
	v, errB := url.Parse(b)
	return errA == nil && errB == nil && u.Scheme == v.Scheme && strings.EqualFold(u.Host, v.Host)
}

// below returns the URL of a document or an endpoint of the issuer.
func below(issuer, path string) string { return strings.TrimSuffix(issuer, "/") + "/" + path }
