package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
)

// TokenFileName is the file in the home directory to which `signet login` writes its token.
const TokenFileName = ".signet-token"

// Errors returned by token sources and [WriteTokenFile].
var (
	ErrNoToken   = errors.New("no token: set SIGNET_TOKEN or log in")
	ErrTokenFile = errors.New("the token file cannot be used")
)

// TokenSource yields the token for a call. It returns [ErrNoToken] if there is
// none. It may be called from several goroutines at once.
type TokenSource func(context.Context) (Secret, error)

// StaticToken always yields token.
func StaticToken(token Secret) TokenSource {
	return func(context.Context) (Secret, error) {
		if token.Reveal() == "" {
			return Secret{}, ErrNoToken
		}
		return token, nil
	}
}

// CurrentToken returns the token that the client's next call would send. Its source may log in for that.
func (c *Client) CurrentToken(ctx context.Context) (Secret, error) {
	if c.token == nil {
		return Secret{}, ErrNoToken
	}
	ctx = withoutRequestID(ctx) // a login isn't the call that the program asked about
	token, err := c.token(context.WithValue(ctx, callerKey{}, c))
	if err != nil {
		return Secret{}, err
	}
	return checkToken(token.Reveal())
}

type callerKey struct{}

// callerOf returns the client that asks a token source for a token, or nil. [TokenSource] has no
// parameter for it.
func callerOf(ctx context.Context) *Client {
	c, _ := ctx.Value(callerKey{}).(*Client)
	return c
}

// FileToken reads the token from path, which must be a regular file accessible only to its owner
// (mode 0600 or stricter; not checked on Windows). The source returns [ErrNoToken] if the file does
// not exist and [ErrTokenFile] for other failures.
func FileToken(path string) TokenSource {
	return func(context.Context) (Secret, error) {
		text, err := readPrivateFile(path, maxToken+1)
		if err != nil {
			return Secret{}, err
		}
		if text, err = savedtext.Decode(text); err != nil {
			return Secret{}, fmt.Errorf("%w: %s: %w", ErrTokenFile, path, err)
		}
		token, err := checkToken(savedtext.Secret(string(text)))
		if errors.Is(err, errBadToken) {
			return Secret{}, fmt.Errorf("%w: %s: %w", ErrTokenFile, path, err)
		}
		return token, err
	}
}

// readPrivateFile returns up to limit bytes of a file that only its owner can access, or nil if there is none.
func readPrivateFile(path string, limit int64) ([]byte, error) {
	// Open the file before checking its permissions, so that it cannot be swapped between the
	// check and the read.
	f, err := os.OpenFile(path, os.O_RDONLY|openFlags, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrTokenFile, err)
	}
	defer func() { _ = f.Close() }()
	info, err := f.Stat()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrTokenFile, err)
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%w: %s is not a regular file", ErrTokenFile, path)
	}
	if perm := info.Mode().Perm(); perm&othersModes != 0 {
		return nil, fmt.Errorf("%w: %s has mode %04o, so other users can access it; run chmod 600 on it, "+
			"and revoke the token if someone may have read it", ErrTokenFile, path, perm)
	}
	text, err := io.ReadAll(io.LimitReader(f, limit))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrTokenFile, err)
	}
	return text, nil
}

// TokenFilePath returns the path of the token file in the user's home.
func TokenFilePath() (string, error) {
	home, err := os.UserHomeDir()
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrTokenFile, err)
	}
	return filepath.Join(home, TokenFileName), nil
}

// WriteTokenFile atomically writes token to path with mode 0600. Its errors match [ErrTokenFile].
// To tie the token to a server, use [StoreToken].
func WriteTokenFile(path string, token Secret) error { return writePrivateFile(path, token.Reveal()) }

func writePrivateFile(path, text string) (err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("%w: %w", ErrTokenFile, err)
		}
	}()
	// CreateTemp uses mode 0600 and O_EXCL, so other users can never read the token and it is never
	// written through a planted file or link.
	f, err := os.CreateTemp(filepath.Dir(path), TokenFileName+"-*")
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(f.Name()) }() // fails harmlessly after the rename
	_, err = io.WriteString(f, text+"\n")
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}

// maxToken is the size limit for a token, in bytes. The server issues no longer batch token.
const maxToken = 4096

var errBadToken = fmt.Errorf("a token must be one line of at most %d printable characters, without spaces", maxToken)

// checkToken rejects a token that is not a valid header value (a pasted line break, a binary file).
// Such a token must not reach net/http, which might quote it in an error message.
func checkToken(text string) (Secret, error) {
	if text == "" {
		return Secret{}, ErrNoToken
	}
	if len(text) > maxToken || strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return Secret{}, errBadToken
	}
	return wire.SecretOf(text), nil
}
