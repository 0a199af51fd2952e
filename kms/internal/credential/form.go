package credential

import (
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"
)

// Form is a kind of value that a request is expected to hold.
type Form int

// The forms that a request can ask for.
const (
	formOther Form = iota
	FormToken
	FormWrapping
	FormSecretID
	FormAccessor // of a token of any type
	FormUUID     // a generated role id, or the accessor of a secret id
)

// forms lists what people send in the place of a credential. The first match counts. It is read-only.
var forms = []struct {
	form    Form
	pattern *regexp.Regexp
	length  int    // of every such value; 0 if it varies
	is      string // what the value is, and where it belongs
}{
	{formOther, regexp.MustCompile(`^(?i)bearer `), 0, "begins with \"Bearer\"; use that prefix only in the Authorization header, and only once"},
	{formOther, regexp.MustCompile("^[\"'`]"), 0, "begins with a quotation mark; remove the quotes, as jq -r does"},
	{formOther, regexp.MustCompile(`^(null$|None$|undefined$|\$[{(A-Za-z]|%\w+%$|\{\{|<)`), 0, "is a placeholder or an unset value; check the variable that it comes from"},
	{FormToken, regexp.MustCompile(`^sgt\.`), TokenLength, "is an auth token; use it directly as the client token, for example in SIGNET_TOKEN"},
	{FormToken, regexp.MustCompile(`^sgb\.`), 0, "is a batch token; use it directly as the client token, for example in SIGNET_TOKEN"},
	{FormWrapping, regexp.MustCompile(`^sgw\.`), wrappingLength, "is a wrapping token; unwrap it first, at sys/wrapping/unwrap or with signet unwrap"},
	{FormSecretID, regexp.MustCompile(`^sgs\.`), TokenLength, "is a secret ID; exchange it for a token with signet approle login"},
	{formOther, regexp.MustCompile(`^sgr\.`), 0, "is an OAuth refresh token, which only its issuer's token and revocation endpoints accept"},
	{formOther, regexp.MustCompile(`^sgc\.`), 0, "is an OAuth authorization code, which only its issuer's token endpoint accepts"},
	{formOther, regexp.MustCompile(`^sgo\.`), 0, "is an opaque access token, which gives no access to this API; to verify or revoke it, use the jwt/ endpoints"},
	{formOther, regexp.MustCompile(`^sgj1\.`), 0, "is a join token, which only lets a node join a cluster"},
	{formOther, regexp.MustCompile(`^eyJ[\w-]+\.`), 0, "is a JWT, which gives no access to this API; to verify or revoke it, use the jwt/ endpoints"},
	{formOther, regexp.MustCompile(`^(hv[sbr]\.|[sb]\.[\w-]{24})`), 0, "looks like a token from Vault or OpenBao, which Signet does not accept; check VAULT_TOKEN and ~/.vault-token"},
	{formOther, regexp.MustCompile(`^([0-9a-fA-F]{96}|A[A-Za-z0-9+/]{63})$`), 0, "looks like an unseal key share, which is only for unsealing a node, rekeying, or generating a root token"},
	{formOther, regexp.MustCompile(`^(-----BEGIN PGP|w[cV][A-Za-z0-9+/]{100})`), 0, "is still encrypted with OpenPGP; decrypt it first"},
	{FormAccessor, regexp.MustCompile(`^([0-9A-Za-z]{24}|[0-9a-f]{32}|batch:[0-9a-f]{24})$`), 0, "looks like an accessor, which only identifies a token; use it at an endpoint that ends in -accessor"},
	{FormUUID, regexp.MustCompile(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`), 0, "is a UUID, so it may be a role ID or the accessor of a secret ID"},
}

// Misplaced says why text is not what a request should hold, as in "is a join token, which …". It returns
// "" if text has the wanted form or none that is known. It judges by the form alone, and quotes nothing,
// so the result may go to any client.
func Misplaced(text string, want Form) string {
	if at := strings.IndexFunc(text, func(r rune) bool { return r < ' ' || r > '~' }); at >= 0 {
		r, _ := utf8.DecodeRuneInString(text[at:])
		return fmt.Sprintf("has the character U+%04X at position %d, which may be invisible; copy it again", r, at+1)
	}
	for _, f := range forms {
		switch {
		case !f.pattern.MatchString(text):
		case f.form != want:
			return f.is
		case f.length != 0 && len(text) != f.length:
			return fmt.Sprintf("has %d characters instead of %d; copy all of it, and nothing else", len(text), f.length)
		default:
			return ""
		}
	}
	return ""
}

// HasForm reports whether text begins or looks like a value of the given form.
func HasForm(text string, form Form) bool {
	for _, f := range forms {
		if f.pattern.MatchString(text) {
			return f.form == form
		}
	}
	return false
}
