package kubeauth

import (
	"encoding/base64"
	"regexp"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/auth/internal/field"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
)

// shortReviewerLife is the remaining lifetime below which a reviewer's token is probably a mistake: kubectl
// issues one for an hour by default.
const shortReviewerLife = 30 * 24 * time.Hour

// placeholder matches a template's placeholder, an unexpanded variable or command, and the path of a token's file.
var placeholder = regexp.MustCompile(`^(<.*>|\{\{.*\}\}|\$\{.*\}|\$\(.*\)|\$[A-Z_]+|@?\.{0,2}/(.*/)?(token|.*\.\w+)|@.*\.\w+)$`)

// checkReviewer rejects a token_reviewer_jwt that cannot work, and warns about one that may not. It allows a token
// that is not a JWT, because API servers also accept static tokens and those of proxies such as Rancher.
func checkReviewer(c *node.Call, text string) error {
	const name = "token_reviewer_jwt"
	token, err := jose.Parse(text)
	switch {
	case text == "":
		return nil
	case isEncodedJWT(text):
		return field.Errorf(name, "token_reviewer_jwt is still in base64, as it is stored in a Secret: decode it with base64 -d")
	case placeholder.MatchString(text):
		return field.Errorf(name, "token_reviewer_jwt is a placeholder, a variable, or a file name: send the token itself")
	case !isBearer(text):
		return field.Errorf(name, "token_reviewer_jwt must be one token, without spaces or line breaks")
	case err != nil:
		c.WarnAs(errs.NeedsAction, "token_reviewer_jwt is not a JWT, or is incomplete; unless the API server accepts "+
			"this kind of token, every login will fail")
		return nil
	}
	claims, err := jose.ParseClaims(token.Payload)
	if err != nil { // the token of a Secret has no exp
		return nil
	}
	severity := errs.Minor
	switch left := time.Unix(claims.Expires.Unix(), 0).Sub(c.OutsideNow()); {
	case left <= 0:
		return field.Errorf(name, "token_reviewer_jwt expired at %s: create a new one with kubectl create token", formatDate(claims.Expires))
	case left < shortReviewerLife:
		severity = errs.NeedsAction
	}
	c.WarnAs(severity, "token_reviewer_jwt expires at "+formatDate(claims.Expires)+", after which all logins will fail")
	return nil
}

// isEncodedJWT reports whether text is a JWT in base64, which may be wrapped.
func isEncodedJWT(text string) bool {
	decoded, _ := base64.RawStdEncoding.DecodeString(strings.TrimRight(strings.Join(strings.Fields(text), ""), "="))
	_, err := jose.Parse(strings.TrimSpace(string(decoded)))
	return err == nil
}

// isBearer reports whether token can stand in an Authorization header.
func isBearer(token string) bool {
	return !strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r > '~' })
}
