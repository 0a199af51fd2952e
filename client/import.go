package client

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"

	"github.com/tink-crypto/tink-go/v2/kwp/subtle"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
)

// ErrWrappingKey is returned by [WrapKey] for an invalid wrapping key.
var ErrWrappingKey = errors.New("the wrapping key is not a 4096-bit RSA public key in PEM")

// WrapKey encrypts a private key for import, using the server's public key from
// [Transit.WrappingKey]. The key argument is PKCS #8 DER, or the raw bytes of a symmetric key.
// WrapKey does not erase it.
//
// Once the import is done, erase the plaintext key and its source. Discard the wrapped key too:
// anyone with permission to import could import it again and use it.
func WrapKey(wrappingKey string, key []byte) (wire.KeyImport, error) {
	block, rest := pem.Decode(savedtext.PEM([]byte(wrappingKey)))
	if block == nil || block.Type != "PUBLIC KEY" || len(rest) != 0 || savedtext.CheckPEM([]byte(wrappingKey)) != nil {
		return wire.KeyImport{}, ErrWrappingKey
	}
	parsed, err := x509.ParsePKIXPublicKey(block.Bytes)
	if err != nil {
		return wire.KeyImport{}, ErrWrappingKey
	}
	public, ok := parsed.(*rsa.PublicKey)
	if !ok || public.N.BitLen() != 4096 {
		return wire.KeyImport{}, ErrWrappingKey
	}
	kek := make([]byte, 32)
	defer clear(kek)
	_, _ = rand.Read(kek) // does not fail: crypto/rand ends the process instead
	out, err := rsa.EncryptOAEP(sha256.New(), rand.Reader, public, kek, nil)
	if err != nil {
		return wire.KeyImport{}, fmt.Errorf("wrap the key: %w", err)
	}
	cipher, err := subtle.NewKWP(kek)
	if err != nil {
		return wire.KeyImport{}, fmt.Errorf("wrap the key: %w", err)
	}
	if len(key) < subtle.MinWrapSize {
		return wire.KeyImport{}, fmt.Errorf("can't wrap the key: it has %d bytes, but must have 16 to 8192; "+
			"if it is an HMAC secret, pad it with zero bytes to 64 bytes (in the CLI, use --pad-secret), "+
			"which doesn't change its HMACs, and rotate it soon, because a short secret is easier to guess", len(key))
	}
	wrapped, err := cipher.Wrap(key)
	if err != nil {
		return wire.KeyImport{}, fmt.Errorf("can't wrap the key: it has %d bytes, but must have 16 to 8192", len(key))
	}
	return wire.KeyImport{Ciphertext: wire.BytesOf(append(out, wrapped...)), HashFunction: wire.StringOf("SHA256")}, nil
}

// WrappingKey returns the PEM public key used to wrap keys for import. The key stays the same for
// the life of the cluster. The cluster generates it on first use, which takes a few seconds.
func (t Transit) WrappingKey(ctx context.Context) (string, error) {
	path, err := t.path("wrapping_key")
	if err != nil {
		return "", err
	}
	cl := call{method: http.MethodGet, path: path}
	out, err := fetch[wire.WrappingKey](ctx, t.c, cl)
	if err == nil && out.PublicKey == "" {
		err = cl.badResponse("missing key")
	}
	return out.PublicKey, err
}

// Wrap fetches the server's wrapping key and calls [WrapKey]. The plaintext key is never sent.
func (t Transit) Wrap(ctx context.Context, key []byte) (wire.KeyImport, error) {
	public, err := t.WrappingKey(ctx)
	if err != nil {
		return wire.KeyImport{}, err
	}
	return WrapKey(public, key)
}

// Wrap is [Transit.Wrap] for the key of an issuer.
func (j JWT) Wrap(ctx context.Context, key []byte) (wire.KeyImport, error) {
	return j.c.Transit("").Wrap(ctx, key)
}

// ImportKey creates a key from external key material wrapped by [Transit.Wrap], from req.PublicKey alone, or from
// a key in a device (see [Sys.Devices]). It fails if the name is already in use.
func (t Transit) ImportKey(ctx context.Context, name string, req wire.KeyImportRequest) (wire.KeyData, error) {
	return t.writeKey(ctx, req, name, "import")
}

// ImportVersion adds or completes a version of an imported key. Unlike the shorter [Transit.ImportKeyVersion],
// [Transit.ImportPublicKeyVersion], and [Transit.CompleteKeyVersion], it accepts every option, such as req.JWTKID.
func (t Transit) ImportVersion(ctx context.Context, name string, req wire.KeyImportVersionRequest) (wire.KeyData, error) {
	return t.writeKey(ctx, req, name, "import_version")
}

// ImportKeyVersion adds external key material as a new version of an imported key. The new version
// signs and encrypts from now on.
func (t Transit) ImportKeyVersion(ctx context.Context, name string, key wire.KeyImport) (wire.KeyData, error) {
	return t.writeKey(ctx, wire.KeyImportVersionRequest{KeyImport: key}, name, "import_version")
}

// ImportPublicKeyVersion adds a version that has only a public key, given as SPKI PEM, to an imported
// key.
func (t Transit) ImportPublicKeyVersion(ctx context.Context, name, publicKey string) (wire.KeyData, error) {
	return t.writeKey(ctx, wire.KeyImportVersionRequest{PublicKey: wire.StringOf(publicKey)}, name, "import_version")
}

// CompleteKeyVersion gives a version that has only a public key its private key, wrapped by
// [Transit.Wrap].
func (t Transit) CompleteKeyVersion(ctx context.Context, name string, version int, key wire.KeyImport) (wire.KeyData, error) {
	return t.writeKey(ctx, wire.KeyImportVersionRequest{KeyImport: key, Version: wire.IntOf(version)}, name, "import_version")
}

// RestoreKey stores a key from a key backup of Vault or OpenBao, with all its versions. If name is
// empty, the key keeps the name that it has in the backup. Only TLS protects the backup's private keys
// on their way. RestoreKey does not erase the backup.
func (t Transit) RestoreKey(ctx context.Context, name string, req wire.KeyRestoreRequest) (wire.KeyData, error) {
	names := []string{"restore"}
	if name != "" {
		names = append(names, name)
	}
	path, err := t.path(names...)
	if err != nil {
		return wire.KeyData{}, err
	}
	return t.keyData(ctx, call{method: http.MethodPost, path: path, body: req, mutates: true})
}

// RotateTo is like [JWT.Rotate], but rotates to a device key, or to a key wrapped by [JWT.Wrap]. To create an
// issuer with an external key, set Import in [wire.IssuerRequest].
func (j JWT) RotateTo(ctx context.Context, issuer string, key wire.IssuerImport) (wire.RotationData, error) {
	return j.rotate(ctx, wire.RotateIssuerRequest{Import: &key}, "jwt/rotate", issuer)
}
