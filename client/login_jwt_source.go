package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
)

// ServiceAccountTokenPath is where Kubernetes puts a Pod's token by default.
const ServiceAccountTokenPath = "/var/run/secrets/kubernetes.io/serviceaccount/token"

// MaxJWTInput is the size limit of a text that holds a JWT, in bytes.
const MaxJWTInput = 256 << 10

// ErrNoJWT is returned, before anything is sent, if the JWT for a login cannot be read.
var ErrNoJWT = errors.New("no JWT to log in with")

// JWTSource yields the JWT for one login.
type JWTSource func(context.Context) (Secret, error)

// JWTFile reads the file at path for each login, with [ExtractJWT]. The file's mode is not checked, since
// platforms choose it. Errors match [ErrNoJWT].
func JWTFile(path string) JWTSource {
	return func(context.Context) (Secret, error) {
		if _, err := ExtractJWT([]byte(path), ""); err == nil && len(path) > 64 { // the error of Open would quote it
			return Secret{}, fmt.Errorf("%w: expected the path of a file, but the value is a JWT", ErrNoJWT)
		}
		f, err := os.Open(savedtext.ExpandHome(path))
		if err != nil {
			return Secret{}, fmt.Errorf("%w: %w", ErrNoJWT, err)
		}
		defer func() { _ = f.Close() }()
		raw, err := io.ReadAll(io.LimitReader(f, MaxJWTInput+1))
		if err != nil {
			return Secret{}, fmt.Errorf("%w: %w", ErrNoJWT, err)
		}
		return ExtractJWT(raw, path)
	}
}

// compactJWT matches the form of RFC 7515, section 7.1, whose header begins with "{".
var compactJWT = regexp.MustCompile(`^e[wy][\w-]+\.[\w-]+\.[\w-]*$`)

// ExtractJWT returns the one JWT in saved text. The text may be in UTF-16, have quotes or "Bearer", or be
// a token service's whole JSON response. Errors match [ErrNoJWT], and call the text name instead of quoting it.
func ExtractJWT(raw []byte, name string) (Secret, error) {
	decoded, err := savedtext.Decode(raw)
	var fault string
	switch text := strings.TrimSpace(string(decoded)); {
	case len(raw) > MaxJWTInput:
		fault = fmt.Sprintf("is longer than %d KiB", MaxJWTInput>>10)
	case err != nil:
		fault = "cannot be read: " + err.Error()
	case compactJWT.MatchString(savedtext.JWT(text)):
		return wire.SecretOf(savedtext.JWT(text)), nil
	case text == "":
		fault = "is empty"
	case text == "null":
		fault = "contains null, which jq prints for a missing field: did the request for the token fail?"
	case text[0] == '{':
		fault = "contains JSON without exactly one JWT; check whether the token service returned an error"
	case strings.HasPrefix(text, "ZXl"):
		fault = "contains a base64-encoded JWT, as in a Kubernetes Secret; decode it first"
	default:
		fault = "doesn't contain exactly one signed JWT (three parts separated by dots)"
	}
	return Secret{}, fmt.Errorf("%w: %s %s", ErrNoJWT, name, fault)
}
