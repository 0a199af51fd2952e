package jwt

import (
	"fmt"
	"math"
	"net/netip"
	"net/url"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/jose"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/kms/transit"
)

// Default settings of an issuer.
const (
	DefaultMaxAge = 5 * time.Minute
	DefaultLeeway = 30 * time.Second

	// DefaultLead is not a duration: it asks for a lead time of twice the max age of the JWKS.
	DefaultLead time.Duration = math.MinInt64
)

// What an issuer may be set to.
const (
	defaultAlg = jose.ES256

	minMaxAge = time.Second
	maxMaxAge = 24 * time.Hour
	maxLeeway = time.Minute
	maxPeriod = 10 * 365 * 24 * time.Hour

	maxIssuerURL = 1024 // bytes
)

// keyOf is the type and size of the key for an algorithm; asked "" is the default.
// Errors: errs.BadRequest, errs.UnknownKeyType.
func keyOf(alg jose.Alg, asked string) (typ stored.KeyType, size int, err error) {
	if !alg.Known() {
		return "", 0, errs.Errorf(errs.BadRequest, "'alg' is one of %v", jose.Algs())
	}
	switch alg.Kty() {
	case jose.KtyRSA:
		typ = stored.RSA2048
	case jose.KtyOKP:
		typ = stored.Ed25519
	case jose.KtyOct:
		typ = stored.HMAC
	default:
		typ = map[jose.Alg]stored.KeyType{jose.ES256: stored.ECDSAP256, jose.ES384: stored.ECDSAP384, jose.ES512: stored.ECDSAP521}[alg]
	}
	if asked != "" {
		typ = stored.KeyType(asked)
	}
	if keyring.CheckAlg(typ, alg) != nil {
		return "", 0, errs.Errorf(errs.UnknownKeyType, "'key_type' %s does not fit the alg %s; leave it out, or for RSA say rsa-2048, rsa-3072 or rsa-4096", stateerr.Quote(asked), alg)
	}
	return typ, alg.MinKeySize(), nil // an HMAC key is as long as its hash (RFC 7518, section 3.2)
}

// settings are what can be changed of an issuer, in seconds.
type settings struct {
	maxAge, leeway, lead, period int64
	jwksURI                      string
}

// apply changes what r says, and checks the whole.
func (s *settings) apply(r *wire.IssuerRequest) error {
	led := s.lead == 2*s.maxAge // nobody chose the lead, or they chose what nobody would have to
	lead := r.Rotation.LeadTime
	if lead.Set && lead.Value == DefaultLead {
		lead, led, s.lead = wire.Duration{}, true, 0
	}
	for _, f := range []struct {
		name string
		from wire.Duration
		to   *int64
	}{{"jwks_max_age", r.JWKSMaxAge, &s.maxAge}, {"leeway", r.Leeway, &s.leeway}, {"rotation.lead_time", lead, &s.lead}, {"rotation.period", r.Rotation.Period, &s.period}} {
		if !f.from.Set {
			continue
		}
		if f.from.Value < 0 || f.from.Value%time.Second != 0 {
			return errs.Errorf(errs.BadRequest, "'%s' is in whole seconds and not negative, not %s", f.name, f.from.Value)
		}
		*f.to = int64(f.from.Value / time.Second)
	}
	if !lead.Set && led {
		s.lead = max(s.lead, 2*s.maxAge)
	}
	if r.JWKSURI.Set {
		s.jwksURI = r.JWKSURI.Value
	}
	return s.check()
}

func (s *settings) check() error {
	between := func(n int64, low, high time.Duration) bool {
		return n >= int64(low/time.Second) && n <= int64(high/time.Second)
	}
	switch {
	case !between(s.maxAge, minMaxAge, maxMaxAge):
		return errs.Errorf(errs.BadRequest, "'jwks_max_age' is 1 s to 24 h, not %s", clock.Seconds(s.maxAge))
	case !between(s.leeway, 0, maxLeeway):
		return errs.Errorf(errs.BadRequest, "'leeway' is 0 to 60 s, not %s", clock.Seconds(s.leeway))
	case s.lead < 2*s.maxAge:
		return errs.Errorf(errs.BadRequest, "'rotation.lead_time' is at least twice jwks_max_age, %d s, not %s: verifiers must have seen a key before it signs", 2*s.maxAge, clock.Seconds(s.lead))
	case !between(s.lead, 0, transit.MaxLeadTime):
		return errs.Errorf(errs.BadRequest, "'rotation.lead_time' is at most 90 days, not %s", clock.Seconds(s.lead))
	case s.period != 0 && s.period < s.lead+s.maxAge:
		return errs.Errorf(errs.BadRequest, "'rotation.period' is 0 for never, or at least lead_time and jwks_max_age together, %d s, not %s: one rotation ends before the next begins", s.lead+s.maxAge, clock.Seconds(s.period))
	case !between(s.period, 0, maxPeriod):
		return errs.Errorf(errs.BadRequest, "'rotation.period' is at most 10 years, not %s", clock.Seconds(s.period))
	case s.jwksURI != "":
		return checkWebURL("jwks_uri", s.jwksURI, true)
	}
	return nil
}

// checkWebURL checks a URL that verifiers compare byte for byte, or fetch keys
// from: https, or http for a loopback host, with one spelling (RFC 8414, section
// 2). Errors: errs.BadRequest.
func checkWebURL(field, text string, query bool) error {
	if err := checkURI(field, text); err != nil {
		return err
	}
	bad := func(why string) error { return errs.Errorf(errs.BadRequest, "'%s' %s", field, why) }
	u, err := url.Parse(text)
	switch {
	case err != nil || u.Host == "" || u.Opaque != "" || u.String() != text:
		return bad("is not a URL in its one spelling, such as https://issuer.example/path")
	case u.User != nil || strings.Contains(text, "#") || !query && strings.Contains(text, "?"):
		return bad("has no user, no fragment, and no query where it is an issuer")
	case u.Scheme != "https" && (u.Scheme != "http" || !loopback(u.Hostname())):
		return bad("begins with https://; http:// is for a loopback host alone")
	case u.Hostname() == "" || u.Host != strings.ToLower(u.Host):
		return bad("has a host, in lower case")
	}
	for segment := range strings.SplitSeq(strings.TrimPrefix(u.Path, "/"), "/") {
		if segment == "." || segment == ".." {
			return bad(`has no "." or ".." in its path`)
		}
	}
	return nil
}

// checkURI checks the characters and the length alone. Error: errs.BadRequest.
func checkURI(field, text string) error {
	bad := func(why string) error { return errs.Errorf(errs.BadRequest, "'%s' %s", field, why) }
	if gate.LooksSecret(text) {
		return bad("holds what looks like a token or a share, and is shown to everybody")
	}
	if len(text) > maxIssuerURL {
		return bad(fmt.Sprintf("is at most %d bytes", maxIssuerURL))
	}
	for i := range len(text) {
		if c := text[i]; c <= ' ' || c >= 0x7f || strings.IndexByte("\"<>\\^`{|}", c) >= 0 {
			return bad("holds a character that no URL has; write it as %XX")
		}
	}
	return nil
}

// checkFormerIssuer checks the iss of a former signer, which is what its tokens have to the
// letter, be it a URL or a name. Error: errs.BadRequest.
func checkFormerIssuer(text string) error {
	switch {
	case gate.LooksSecret(text):
		return errs.Errorf(errs.BadRequest, "'issuer' holds what looks like a token or a share, and is shown to everybody")
	case len(text) > maxIssuerURL:
		return errs.Errorf(errs.BadRequest, "'issuer' is at most %d bytes", maxIssuerURL)
	case !utf8.ValidString(text) || strings.ContainsFunc(text, unicode.IsControl):
		return errs.Errorf(errs.BadRequest, "'issuer' is text without control characters")
	case strings.TrimSpace(text) != text:
		return errs.Errorf(errs.BadRequest, "'issuer' begins or ends with a space, which no token has")
	}
	return nil
}

func loopback(host string) bool {
	if host == "localhost" {
		return true
	}
	addr, err := netip.ParseAddr(host)
	return err == nil && addr.IsLoopback()
}
