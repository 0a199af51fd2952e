package stream

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"strings"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
)

// A Key names the transit key that protects a stream. Transit and Name are required. To read or rewrap a stream, use
// the Context and AssociatedData with which it was written.
type Key struct {
	Transit client.Transit
	Name    string

	// Context is the CLI's --context. A derived key requires it. Other keys ignore it, which the client reports as
	// [client.Config.Warn] describes.
	Context string
	// AssociatedData is the CLI's --aad.
	AssociatedData string
	// Version is the key version that encrypts the data key of a new or rewrapped stream. 0 means the current version.
	Version int
	// AllowVersion1 accepts streams in format version 1, which can be forged. Otherwise, they fail with [ErrVersion1].
	AllowVersion1 bool
}

// A binding says what distinguishes the ciphertext of a stream's data key from an ordinary ciphertext of the same
// transit key. Without one, anyone who knows the plaintext of an ordinary ciphertext could use it as a data key, and
// forge a stream. Version 1 has none.
//
// The header names the binding, so a forger can choose it. Key.open checks that it suits the transit key.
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
const purpose = "\x00" + formatV2 + "\x00"

// bound returns the associated data and the context of a request about a data key.
func (k Key) bound(b binding) (aad, keyContext wire.Bytes) {
	switch {
	case b == bindAAD:
		return optional(purpose + k.AssociatedData), optional(k.Context)
	case b == bindContext && k.Context != "":
		return optional(k.AssociatedData), optional(purpose + k.Context)
	}
	return optional(k.AssociatedData), optional(k.Context)
}

// generate returns a new data key and the header that contains its ciphertext. It calls encrypt rather than datakey,
// so that a stream needs the same policy as a small file. That policy may not allow reading the transit key, so the
// binding is found by trial.
func (k Key) generate(ctx context.Context) (h header, dataKey []byte, err error) {
	dataKey = make([]byte, dataKeySize)
	_, _ = rand.Read(dataKey) // never fails: crypto/rand crashes the process instead

	h, err = k.encrypt(ctx, dataKey, bindAAD)
	if hasCode(err, wire.KeyTypeUnsupported) && k.AssociatedData == "" {
		h, err = k.encrypt(ctx, dataKey, bindContext)
		if hasRSASize(h.ciphertext) {
			h.binding = bindRSA
		}
	}
	return h, dataKey, err
}

func (k Key) encrypt(ctx context.Context, dataKey []byte, b binding) (header, error) {
	req := wire.EncryptRequest{Plaintext: wire.BytesOf(append([]byte(formatV2), dataKey...)), KeyVersion: k.version()}
	req.AssociatedData, req.Context = k.bound(b)

	out, err := k.Transit.Encrypt(ctx, k.Name, req)
	return header{format: formatV2, binding: b, ciphertext: out.Ciphertext}, err
}

// open returns the data key in a header, or ErrForged.
func (k Key) open(ctx context.Context, h header) ([]byte, error) {
	req := wire.DecryptRequest{Ciphertext: h.ciphertext}
	req.AssociatedData, req.Context = k.bound(h.binding)
	plaintext, err := k.Transit.Decrypt(ctx, k.Name, req)
	if err != nil {
		return nil, err
	}

	if h.format == formatV1 {
		// The content that a forger knows is most often text. A random key is text with a probability of 2^-44.
		if len(plaintext) != dataKeySize || isText(plaintext) {
			return nil, ErrForged
		}
		return plaintext, nil
	}

	dataKey, labeled := bytes.CutPrefix(plaintext, []byte(formatV2))
	posesAsRSA := h.binding == bindRSA && !hasRSASize(h.ciphertext)
	if !labeled || len(dataKey) != dataKeySize || posesAsRSA {
		return nil, ErrForged
	}

	if h.binding == bindContext {
		// A key that is not derived ignores the context, so it binds nothing. A derived key rejects this request.
		req.Context = wire.Bytes{}
		_, err := k.Transit.Decrypt(ctx, k.Name, req)
		if err == nil {
			return nil, ErrForged
		}
		if !hasCode(err, wire.BadRequest) {
			return nil, err
		}
	}
	return dataKey, nil
}

// rewrap returns h with the data key encrypted under another version. The format and the binding don't change.
func (k Key) rewrap(ctx context.Context, h header) (header, error) {
	req := wire.RewrapRequest{Ciphertext: h.ciphertext, KeyVersion: k.version()}
	req.AssociatedData, req.Context = k.bound(h.binding)

	out, err := k.Transit.Rewrap(ctx, k.Name, req)
	h.ciphertext = out.Ciphertext
	return h, err
}

func (k Key) version() wire.Int {
	if k.Version == 0 {
		return wire.Int{}
	}
	return wire.IntOf(k.Version)
}

// optional returns a request field that is absent if text is empty.
func optional(text string) wire.Bytes {
	if text == "" {
		return wire.Bytes{}
	}
	return wire.BytesOf([]byte(text))
}

func hasCode(err error, code wire.Code) bool {
	rejection, ok := errors.AsType[*client.Error](err)
	return ok && rejection.Code == code
}

// hasRSASize reports whether the ciphertext of a labeled data key is an RSA key's. Those have at least 256 bytes, and
// an AEAD's have at most 88. The length of the text would not do, because the server ignores spaces around it.
func hasRSASize(ciphertext string) bool {
	raw, err := base64.StdEncoding.DecodeString(ciphertext[strings.LastIndexByte(ciphertext, ':')+1:])
	return err == nil && len(raw) >= 256
}

// isText reports whether b contains only printable ASCII characters, tabs and line breaks.
func isText(b []byte) bool {
	return !bytes.ContainsFunc(b, func(r rune) bool {
		return (r < ' ' || r > '~') && !strings.ContainsRune("\t\r\n", r)
	})
}
