package jwt

import (
	"net/url"

	"github.com/signet-kms/signet/client/wire"
)

// checkIssuerURL is like checkWebURL for the named issuer's iss value. If dev is set, it also accepts the URL at which
// a development node publishes that issuer, under any host name. Such a node has no TLS, and other containers don't
// reach it through loopback.
func checkIssuerURL(name, text string, dev bool) error {
	if dev && isPlainOwnURL(name, text) {
		text = "https" + text[len("http"):]
	}
	return checkWebURL("issuer", text, false)
}

// isPlainOwnURL reports whether text is an http URL with the path at which a node publishes the named issuer.
func isPlainOwnURL(name, text string) bool {
	u, err := url.Parse(text)
	return err == nil && text == "http://"+u.Host+"/issuers/"+name
}

// withoutPlainDefault returns r without a jwks_uri that only repeats the default for an issuer at such an http URL.
// A read shows that default, so a write must accept it, although the setting itself needs https.
func withoutPlainDefault(r *wire.IssuerRequest, name, issuerURL string, dev bool) *wire.IssuerRequest {
	onlyForDev := dev && isPlainOwnURL(name, issuerURL) && checkIssuerURL(name, issuerURL, false) != nil
	if !onlyForDev || r.JWKSURI.Value != defaultJWKSURI(issuerURL) {
		return r
	}

	cleared := *r
	cleared.JWKSURI.Value = ""
	return &cleared
}
