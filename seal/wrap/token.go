package wrap

import (
	"fmt"
	"io"
	"os"
	"strings"
	"syscall"

	"github.com/signet-kms/signet/client/redact"
	"github.com/signet-kms/signet/client/savedtext"
)

// maxToken is the maximum size of a token file in bytes.
const maxToken = 4 << 10

// token is the credential for the external KMS, given either directly or as a file path. Printing a
// token does not reveal it.
type token struct {
	redact.Secret
	hidden func() string // returns the configured token; nil if the token comes from a file
	file   string
}

func fixedToken(text string) token { return token{hidden: func() string { return text }} }

// read returns the token. The file is reread on every call, so that an external agent can replace
// it. Errors include the file's path but never its contents.
func (t token) read() (string, error) {
	if t.hidden != nil {
		return t.hidden(), checkTokenKind(t.hidden(), "token")
	}
	f, err := os.OpenFile(t.file, os.O_RDONLY|syscall.O_NONBLOCK, 0) // without O_NONBLOCK, opening a named pipe would hang
	if err != nil {
		return "", err
	}
	defer f.Close()
	info, err := f.Stat()
	switch {
	case err != nil:
		return "", err
	case !info.Mode().IsRegular():
		return "", fmt.Errorf("%s is not a regular file", t.file)
	}
	if err := savedtext.CheckPrivate(t.file, info); err != nil {
		return "", err
	}
	b, err := io.ReadAll(io.LimitReader(f, maxToken+1))
	if err != nil {
		return "", err
	}
	defer clear(b)
	if len(b) > maxToken {
		return "", fmt.Errorf("%s is too large for a token: the limit is %d bytes", t.file, maxToken)
	}
	decoded, err := savedtext.Decode(b)
	if err != nil {
		return "", fmt.Errorf("%s: %w", t.file, err)
	}
	text := savedtext.Secret(string(decoded))
	if !validToken(text) {
		return "", fmt.Errorf("%s must contain a token, as one line of printable characters", t.file)
	}
	return text, checkTokenKind(text, t.file)
}

// checkTokenKind rejects what people mistake for a token, because the KMS would only deny access. source names the
// setting or file that has the text.
func checkTokenKind(text, source string) error {
	switch scheme, _, isReference := strings.Cut(text, "://"); {
	case strings.HasPrefix(text, "sgw."):
		return fmt.Errorf("%s contains a wrapping token; unwrap it with 'signet unwrap', and use the token inside", source)
	case strings.HasPrefix(text, "sgs."):
		return fmt.Errorf("%s contains a secret ID; log in with 'signet approle login', and use the resulting token", source)
	case isReference && (scheme == "env" || scheme == "file" || scheme == "string"):
		return fmt.Errorf(`%s contains a reference with %s://, which Signet doesn't resolve; `+
			`write token = "${NAME}" for an environment variable, or token_file = "PATH" for a file`, source, scheme)
	}
	return nil
}

// CheckTokenFile checks that a transit seal could read a token from the file at path.
func CheckTokenFile(path string) error {
	_, err := token{file: path}.read()
	return err
}

func validToken(s string) bool {
	return s != "" && !strings.ContainsFunc(s, func(r rune) bool { return r <= ' ' || r > '~' })
}
