package seal

import (
	"regexp"
	"strings"
	"unicode"

	"github.com/signet-kms/signet/seal/pgp"
)

// AShare is the result of Identify for a share.
const AShare = "a share"

// lookalikes are the values that operators handle together with shares.
var lookalikes = []struct {
	form *regexp.Regexp
	name string
}{
	{regexp.MustCompile(`^(?:01[0-9a-fA-F]{94}|A[Q-Za-f][A-Za-z0-9+/]{62})$`), AShare},
	{regexp.MustCompile(`^sg[tb]\.[\w-]+$`), "an auth token"},
	{regexp.MustCompile(`^sgw\.[\w-]+$`), "a wrapping token"},
	{regexp.MustCompile(`^sgs\.[\w-]+$`), "a secret ID"},
	{regexp.MustCompile(`^sgo\.[\w-]+$`), "an opaque access token"},
	{regexp.MustCompile(`^sgj1\.[\w.-]+$`), "a join token"},
	{regexp.MustCompile(`^hv[sbr]\.[\w-]+$`), "a Vault token"},
	{regexp.MustCompile(`^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$`), "a nonce or another ID"},
}

// Identify names what text appears to be, such as "a share" or "an auth token", for the message
// about a value in the wrong place. It judges by form alone, and returns "" for any other text.
func Identify(text string) string {
	text = strings.TrimSpace(text)
	for _, l := range lookalikes {
		if len(text) <= maxText && l.form.MatchString(text) {
			return l.name
		}
	}
	return ""
}

// reworded is an error with its own message in place of that of the sentinel that it matches.
type reworded struct {
	error
	text string
}

func (r reworded) Error() string { return "seal: " + r.text }
func (r reworded) Unwrap() error { return r.error }

// explainMalformed returns err, which says why text does not decode as a share, or else an error of
// the same kind that says what text is instead.
func explainMalformed(text string, err error) error {
	switch kind := Identify(text); {
	case text == "":
		return reworded{err, "no share was given: send one in the field 'key'"}
	case pgp.IsMessage(text):
		return reworded{err, "this is a PGP message, not yet a share: decrypt it first with 'base64 -d | gpg --decrypt' (for hex, 'xxd -r -p' replaces 'base64 -d')"}
	case kind != "":
		return reworded{err, "this is " + kind + ", not a share: a share has 96 characters in hex or 64 in base64, and comes from init or the last rekey"}
	case vaultShare.MatchString(text):
		return reworded{err, strings.TrimPrefix(err.Error(), "seal: ") + "; Vault's unseal keys have this length, and do not unseal Signet"}
	}
	return err
}

// vaultShare matches 33 bytes, or the 32 of a sole share, in hex or base64.
var vaultShare = regexp.MustCompile(`^(?:[0-9a-f]{64}(?:[0-9a-f]{2})?|[A-Za-z0-9+/]{43}[A-Za-z0-9+/=])$`)

// strayName describes a character that is hard to find by looking. It returns "" for a visible
// ASCII character, which may be a part of the secret.
func strayName(r rune) string {
	switch {
	case r == '\n' || r == '\r':
		return "a line break"
	case unicode.IsSpace(r):
		return "white space"
	case !unicode.IsGraphic(r):
		return "invisible"
	case r > unicode.MaxASCII:
		return "not ASCII"
	}
	return ""
}
