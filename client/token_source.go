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

// TokenFileName is the file in the home directory that `signet login` writes.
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

// EnvironmentToken reads the token from SIGNET_TOKEN or, if that is unset, from the file at
// [TokenFilePath]. It looks the token up again for every call.
func EnvironmentToken() TokenSource {
	return func(ctx context.Context) (Secret, error) {
		if text := savedtext.Secret(os.Getenv("SIGNET_TOKEN")); text != "" {
			return checkToken(text)
		}
		path, err := TokenFilePath()
		if err != nil {
			return Secret{}, err
		}
		return FileToken(path)(ctx)
	}
}

// FileToken reads the token from path, which must be a regular file accessible only to its owner
// (mode 0600 or stricter; not checked on Windows). The source returns [ErrNoToken] if the file does
// not exist and [ErrTokenFile] for other failures.
func FileToken(path string) TokenSource {
	return func(context.Context) (Secret, error) {
		// Open the file before checking its permissions, so that it cannot be swapped between the
		// check and the read.
		f, err := os.OpenFile(path, os.O_RDONLY|openFlags, 0)
		if errors.Is(err, fs.ErrNotExist) {
			return Secret{}, ErrNoToken
		}
		if err != nil {
			return Secret{}, fmt.Errorf("%w: %w", ErrTokenFile, err)
		}
		defer func() { _ = f.Close() }()
		info, err := f.Stat()
		if err != nil {
			return Secret{}, fmt.Errorf("%w: %w", ErrTokenFile, err)
		}
		if !info.Mode().IsRegular() {
			return Secret{}, fmt.Errorf("%w: %s is not a regular file", ErrTokenFile, path)
		}
		if perm := info.Mode().Perm(); perm&othersModes != 0 {
			return Secret{}, fmt.Errorf("%w: %s has mode %04o, others could read it: chmod 600 it, and revoke the token if they could have", ErrTokenFile, path, perm)
		}
		text, err := io.ReadAll(io.LimitReader(f, maxToken+1))
		if err != nil {
			return Secret{}, fmt.Errorf("%w: %w", ErrTokenFile, err)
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

// TokenFilePath returns the path of the token file in the user's home.
func TokenFilePath() (string, error) {
	home, err := os.UserHomeDir()
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrTokenFile, err)
	}
	return filepath.Join(home, TokenFileName), nil
}

// WriteTokenFile atomically writes token to path with mode 0600. Its errors match [ErrTokenFile].
func WriteTokenFile(path string, token Secret) (err error) {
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
	_, err = io.WriteString(f, token.Reveal()+"\n")
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}

// maxToken is the size limit for a token, in bytes. The server issues no longer batch token.
const maxToken = 4096

var errBadToken = fmt.Errorf("a token is one line of printable characters, without spaces and at most %d", maxToken)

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
