package oauth

import (
	"crypto/sha256"
	"encoding/base64"
	"net/url"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/profile"
	"github.com/signet-kms/signet/kms/state/grant"
)

// checkRedirectURI validates a URI that a client registers: https, http to a loopback host, or the
// scheme of a native application (RFC 8252, section 7). Error: errs.BadRequest.
func checkRedirectURI(text string) error {
	if err := jwt.CheckURI("redirect_uris", text); err != nil {
		return err
	}
	bad := func(why string) error {
		return errs.InField("redirect_uris", errs.Errorf(errs.BadRequest, "'redirect_uris': %s %s", jwt.QuoteTarget(text), why))
	}
	u, err := url.Parse(text)
	switch {
	case err != nil || u.Scheme == "" || u.Opaque != "":
		return bad("must be an absolute URI, such as https://shop.example/callback or com.example.shop:/callback")
	case u.User != nil || strings.Contains(text, "#"):
		return bad("must not have user info or a fragment (RFC 6749, section 3.1.2)")
	case strings.Contains(text, "*"):
		return bad("must not have a wildcard: redirect URIs match exactly (RFC 9700, section 2.1)")
	case u.Scheme == "https" && u.Hostname() == "":
		return bad("must have a host")
	case u.Scheme == "http" && !jwt.Loopback(u.Hostname()):
		return bad("must begin with https://; http:// is allowed only for a loopback host")
	case slices.Contains([]string{"javascript", "vbscript", "data", "blob", "file", "ftp", "ws", "wss"}, u.Scheme):
		return bad("has a scheme that cannot receive a code safely")
	}
	return nil
}

// mayRedirect reports whether a URI is one of the client's. The port of a loopback address may
// differ, because a native application listens on any free one (RFC 9700, section 2.1).
func mayRedirect(client *grant.Client, uri string) bool {
	return slices.Contains(withoutLoopbackPorts(client.RedirectURIs), withoutLoopbackPort(uri))
}

func withoutLoopbackPorts(uris []string) (portless []string) {
	for _, uri := range uris {
		portless = append(portless, withoutLoopbackPort(uri))
	}
	return portless
}

// withoutLoopbackPort removes the port from an http URI of a loopback host, and changes nothing else.
func withoutLoopbackPort(uri string) string {
	u, err := url.Parse(uri)
	if err != nil || !jwt.Loopback(u.Hostname()) || u.Port() == "" || len(u.Port()) > 5 {
		return uri
	}
	if rest, ok := strings.CutPrefix(uri, "http://"+u.Host); ok && u.User == nil {
		return "http://" + strings.TrimSuffix(u.Host, ":"+u.Port()) + rest
	}
	return uri
}

// checkCodeRequest validates the fields of a request for an authorization code. Error: errs.BadRequest.
func checkCodeRequest(client *grant.Client, r *wire.ConsentRequest) error {
	challenge, err := base64.RawURLEncoding.Strict().DecodeString(r.CodeChallenge)
	switch {
	case !client.May(grant.AuthorizationCode):
		return errs.Errorf(errs.BadRequest, "the client %s lacks the grant type authorization_code", client.Name)
	case r.RedirectURI == "":
		return errs.Invalid("redirect_uri", "is required to create an authorization code")
	case !mayRedirect(client, r.RedirectURI):
		return errs.Invalid("redirect_uri", "%s is not among the redirect_uris of the client %s%s; do not send the browser there",
			jwt.QuoteTarget(r.RedirectURI), client.Name, profile.NearMiss(withoutLoopbackPort(r.RedirectURI), withoutLoopbackPorts(client.RedirectURIs)))
	case r.CodeChallenge == "" && !client.MayOmitPKCE():
		return errs.Invalid("code_challenge", "is missing: the client %s needs PKCE with S256 (RFC 7636); "+
			"only a confidential client with 'allow_nonce_without_pkce' can omit it", client.Name)
	case r.CodeChallenge == "" && r.CodeChallengeMethod != "":
		return errs.Invalid("code_challenge", "is missing, although 'code_challenge_method' is given")
	case r.CodeChallenge == "":
		return nil // firstToken requires the nonce
	case r.CodeChallengeMethod != "" && r.CodeChallengeMethod != "S256":
		return errs.Invalid("code_challenge_method", "must be S256")
	case err != nil || len(challenge) != sha256.Size || len(r.CodeChallenge) != 43:
		return errs.Invalid("code_challenge", "must be the SHA-256 of the verifier as 43 characters of base64url, without padding (RFC 7636, section 4.2)")
	}
	return nil
}
