package api

import (
	"encoding/base64"
	"strings"

	"github.com/signet-kms/signet/client/wire"
)

// clientHint returns the end of the description of invalid_client, which names a slip in the credentials,
// or "". It looks only at the request, so it tells nothing about which clients exist.
func (rq *request) clientHint() string {
	id, secret := rq.oauth.form["client_id"], rq.oauth.form["client_secret"]
	unescaped := strings.Contains(secret, " ") // a + that was not escaped
	scheme, credentials, _ := strings.Cut(rq.r.Header.Get("Authorization"), " ")
	if strings.EqualFold(scheme, "Basic") {
		var err error
		plain, _ := base64.StdEncoding.DecodeString(strings.TrimSpace(credentials))
		if id, secret, err = basicCredentials(credentials); err != nil {
			return "; the Authorization header is not HTTP Basic: it must have the base64 of client_id:client_secret, each URL-encoded first (RFC 6749, section 2.3.1)"
		}
		unescaped = strings.ContainsAny(string(plain), "+%")
	}
	switch {
	case id == "" && (scheme != "" || rq.r.Header.Get(wire.HeaderToken) != ""):
		return "; a token does not authenticate a client here: send HTTP Basic, or client_id and client_secret in the form"
	case id == "":
		return "; the request names no client: send HTTP Basic, or client_id and, unless the client is public, client_secret in the form"
	case strings.HasPrefix(id, "sgs."):
		return "; client_id holds a secret id: the client's name comes first, and the secret id is its client_secret"
	case strings.HasPrefix(secret, "sgt."), strings.HasPrefix(secret, "sgb."):
		return "; client_secret holds a Signet token: send a secret id of the client's role"
	case strings.HasPrefix(secret, "sgw."):
		return "; client_secret holds a wrapping token: unwrap it, and send the secret id"
	case strings.ContainsFunc(id, func(r rune) bool { return r <= ' ' || r > '~' || r == '"' || r == '\'' }):
		return "; client_id has white space, quotes or a character that is not ASCII, which no client's name has"
	case secret == "":
		return "; the request has no secret, in HTTP Basic or as client_secret, and only a public client needs none"
	case unescaped:
		return "; a + or % in a secret must be URL-encoded as %2B or %25, also in HTTP Basic (RFC 6749, section 2.3.1)"
	}
	return ""
}
