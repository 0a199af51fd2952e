package transit

import (
	"bytes"
	"context"
	"encoding/pem"
	"slices"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// importMaterial returns an uncommitted version of k from a wrapped private key, a public key in PEM,
// or both, which must then match. For completes and size, see unwrapVersion.
func importMaterial(ctx context.Context, s *Service, c *node.Call, a *gate.Admission, k *keystate.Key, number uint32, wrapped wire.KeyImport, publicPEM string, completes *keystate.KeyVersion) (v *keystate.KeyVersion, size int, err error) {
	at := VersionID{k.Mount, k.Name, number}
	if publicPEM == "" {
		return unwrapVersion(ctx, s, c, a, at, k.Type, 0, withoutIssuer(wrapped), completes)
	}
	blocks, err := pemBlocks("public_key", publicPEM, 1, "PUBLIC KEY")
	if err != nil {
		return nil, 0, err
	}
	if warning, _ := savedtext.RepairWarning([]byte(publicPEM)); warning != "" {
		c.Warn("public_key: " + warning)
	}
	g, err := keyring.ImportPublic(k.Type, blocks[0])
	switch {
	case err != nil:
		return nil, 0, err
	case hasCiphertext(wrapped):
		v, size, err = unwrapVersion(ctx, s, c, a, at, k.Type, 0, withoutIssuer(wrapped), completes)
		if err == nil && !bytes.Equal(v.Public, g.Public) {
			return nil, 0, errs.Errorf(errs.KeyRejected, "'public_key' does not belong to the private key in 'ciphertext'; send one of the two")
		}
		return v, size, err
	case k.Derived:
		return nil, 0, errs.Errorf(errs.BadRequest, "a derived key cannot be imported as a public key: the key of each context is derived from the private key")
	}
	warnIgnored(c, wrapped.HashFunction.Value != "" && wrapped.HashFunction.Value != "SHA256", "hash_function", "a public key is not wrapped")
	a.Note("imported", "true")
	a.Note("public_only", "true")
	v, err = importedVersion(c, a, at, k.Type, g)
	return v, 0, err
}

// hasCiphertext reports whether i has a ciphertext, even an invalid one. Some clients send "" for none.
func hasCiphertext(i wire.KeyImport) bool {
	b, err := i.Ciphertext.Value()
	return len(b) != 0 || err != nil
}

// versionToComplete returns the public-only version whose private key the request may hold, or nil.
// It fails if the request names a version that cannot be completed.
func versionToComplete(c *node.Call, k *keystate.Key, req *wire.KeyImportVersionRequest) (*keystate.KeyVersion, error) {
	if !req.Version.Set {
		if v := c.View.Version(k.Mount, k.Name, k.Latest); v != nil && v.PublicOnly() && v.Amendable() && hasCiphertext(req.KeyImport) {
			return v, nil
		}
		return nil, nil
	}
	v, err := amendableVersion(c, k, req.Version.Value, "an import")
	switch {
	case err != nil:
		return nil, err
	case !v.PublicOnly():
		return nil, errs.Errorf(errs.BadRequest,
			"version %d already has a private key and cannot be updated; omit 'version' to add a version", v.Number)
	case !hasCiphertext(req.KeyImport):
		return nil, errs.Errorf(errs.BadRequest, "version %d has a public key already; send its private key as 'ciphertext', or omit 'version' to add a version", v.Number)
	}
	return v, nil
}

// maxPEM is the size limit of a PEM field, in bytes.
const maxPEM = 128 << 10

// pemBlocks returns the contents of the 1 to most blocks in a PEM field, which must have one of the
// given labels. Text between the blocks is ignored (RFC 7468, section 2). Errors never quote the
// field, which may hold a private key by mistake.
func pemBlocks(field, text string, most int, labels ...string) (blocks [][]byte, err error) {
	if len(text) > maxPEM {
		return nil, errs.Errorf(errs.BadRequest, "'%s' is larger than %d KiB", field, maxPEM>>10)
	}
	all := savedtext.PEM([]byte(text))
	if bytes.Contains(all, []byte("PRIVATE KEY-----")) {
		return nil, errs.Errorf(errs.BadRequest,
			"'%s' contains a private key, which was not stored; send only the %s blocks", field, labels[0])
	}
	for block, rest := pem.Decode(all); block != nil && slices.Contains(labels, block.Type); block, rest = pem.Decode(rest) {
		blocks = append(blocks, block.Bytes)
	}
	switch {
	case len(blocks) == 0 || len(blocks) != bytes.Count(all, []byte("-----BEGIN ")): // pem.Decode skips a damaged block
		return nil, errs.Errorf(errs.BadRequest, "'%s' must be PEM with only complete blocks that begin with -----BEGIN %s-----%s", field, labels[0], explainPEM(all, labels))
	case len(blocks) > most:
		return nil, errs.Errorf(errs.BadRequest, "'%s' has %d PEM blocks, and the limit is %d", field, len(blocks), most)
	}
	if err := savedtext.CheckPEM(all); err != nil {
		return nil, errs.Invalid(field, "can't be read: %v", err)
	}
	return blocks, nil
}

// explainPEM returns the end of the error for a text that has a well-known block without one of the wanted labels.
func explainPEM(text []byte, wanted []string) string {
	for _, other := range [][2]string{
		{"CERTIFICATE", "a certificate: 'openssl x509 -pubkey -noout' gives its public key, and 'openssl x509 -x509toreq' a request"},
		{"CERTIFICATE REQUEST", "a certificate request: a CA makes the certificate from it"},
		{"PUBLIC KEY", "a bare public key"},
		{"RSA PUBLIC KEY", "an RSA public key in PKCS #1: convert it with 'openssl rsa -RSAPublicKey_in -pubout'"},
		{"PKCS7", "a PKCS #7 bundle: convert it with 'openssl pkcs7 -print_certs'"},
	} {
		if !slices.Contains(wanted, other[0]) && bytes.Contains(text, []byte("-----BEGIN "+other[0]+"-----")) {
			return "; it contains " + other[1]
		}
	}
	return ""
}
