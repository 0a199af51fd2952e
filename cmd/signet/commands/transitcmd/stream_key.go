package transitcmd

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"strings"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

const dataKeySize = 32

// A binding says what distinguishes the ciphertext of a stream's data key from an ordinary ciphertext of the same
// transit key. Without one, anyone who knows the plaintext of an ordinary ciphertext could use it as a data key, and
// forge a stream. Version 1 has none.
//
// The header names the binding, so a forger can choose it. streamKey.open checks that it suits the transit key.
type binding string

const (
	// bindAAD puts purpose in front of the associated data.
	bindAAD binding = "aad"
	// bindContext puts purpose in front of the context. It is for imported versions of convergent keys, which
	// don't encrypt with associated data.
	bindContext binding = "context"
	// bindRSA adds nothing to the request. RSA keys accept neither field, and their ciphertexts are never authentic.
	bindRSA binding = "rsa"
)

// purpose contains NUL bytes, which no command-line argument can, so --aad and --context cannot imitate it.
const purpose = "\x00" + streamV2 + "\x00"

var errStreamForged = cli.WithHints(errors.New("the stream is forged: its first line contains an ordinary ciphertext instead of a data key"),
	"use another copy, and find out who could write to this file")

// A streamKey is a transit key, with the values of --aad, --context and --key-version.
type streamKey struct {
	transit      client.Transit
	name         string
	aad, context wire.Bytes
	version      wire.Int
}

// bound returns the associated data and the context of a request about a data key.
func (k streamKey) bound(b binding) (aad, keyContext wire.Bytes) {
	prefixed := func(field wire.Bytes) wire.Bytes {
		value, _ := field.Value() // the flags store only valid values
		return wire.BytesOf(append([]byte(purpose), value...))
	}
	switch {
	case b == bindAAD:
		return prefixed(k.aad), k.context
	case b == bindContext && k.context.IsSet():
		return k.aad, prefixed(k.context)
	}
	return k.aad, k.context
}

// generate returns a new data key and the header that contains its ciphertext. It calls encrypt rather than datakey,
// so that a stream needs the same policy as a small file. That policy may not allow reading the transit key, so the
// binding is found by trial.
func (k streamKey) generate(ctx context.Context) (h streamHeader, dataKey []byte, err error) {
	dataKey = make([]byte, dataKeySize)
	_, _ = rand.Read(dataKey) // never fails: crypto/rand crashes the process instead
	encrypt := func(b binding) (streamHeader, error) {
		req := wire.EncryptRequest{Plaintext: wire.BytesOf(append([]byte(streamV2), dataKey...)), KeyVersion: k.version}
		req.AssociatedData, req.Context = k.bound(b)
		out, err := k.transit.Encrypt(ctx, k.name, req)
		return streamHeader{streamV2, b, out.Ciphertext}, err
	}
	if h, err = encrypt(bindAAD); cli.CodeOf(err) == wire.KeyTypeUnsupported && !k.aad.IsSet() {
		if h, err = encrypt(bindContext); hasRSASize(h.ciphertext) {
			h.binding = bindRSA
		}
	}
	return h, dataKey, err
}

// open returns the data key in a header, or errStreamForged.
func (k streamKey) open(ctx context.Context, h streamHeader) ([]byte, error) {
	req := wire.DecryptRequest{Ciphertext: h.ciphertext}
	req.AssociatedData, req.Context = k.bound(h.binding)
	plaintext, err := k.transit.Decrypt(ctx, k.name, req)
	if err != nil {
		return nil, err
	}
	if h.format == streamV1 {
		// The content that a forger knows is most often text. A random key is text with a probability of 2^-44.
		if len(plaintext) != dataKeySize || isText(plaintext) {
			return nil, errStreamForged
		}
		return plaintext, nil
	}
	dataKey, labeled := bytes.CutPrefix(plaintext, []byte(streamV2))
	if !labeled || len(dataKey) != dataKeySize || h.binding == bindRSA && !hasRSASize(h.ciphertext) {
		return nil, errStreamForged
	}
	if h.binding == bindContext {
		// A key that is not derived ignores the context, so it binds nothing. A derived key rejects this request.
		req.Context = wire.Bytes{}
		if _, err := k.transit.Decrypt(ctx, k.name, req); err == nil {
			return nil, errStreamForged
		} else if cli.CodeOf(err) != wire.BadRequest {
			return nil, err
		}
	}
	return dataKey, nil
}

// rewrap returns h with the data key encrypted under another version. The format and the binding don't change.
func (k streamKey) rewrap(ctx context.Context, h streamHeader) (streamHeader, error) {
	req := wire.RewrapRequest{Ciphertext: h.ciphertext, KeyVersion: k.version}
	req.AssociatedData, req.Context = k.bound(h.binding)
	out, err := k.transit.Rewrap(ctx, k.name, req)
	h.ciphertext = out.Ciphertext
	return h, err
}

// hasRSASize reports whether the ciphertext of a labeled data key is an RSA key's. Those have at least 256 bytes, and
// an AEAD's have at most 88. The length of the text would not do, because the server ignores spaces around it.
func hasRSASize(ciphertext string) bool {
	raw, err := base64.StdEncoding.DecodeString(ciphertext[strings.LastIndexByte(ciphertext, ':')+1:])
	return err == nil && len(raw) >= 256
}

// isText reports whether b contains only printable ASCII characters, tabs and line breaks.
func isText(b []byte) bool {
	return !bytes.ContainsFunc(b, func(r rune) bool { return (r < ' ' || r > '~') && !strings.ContainsRune("\t\r\n", r) })
}
