package transit

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// maxChain is the size limit of a certificate chain in DER, in bytes.
const maxChain = 64 << 10

// ChainPEM returns a chain of DER certificates as PEM. As in Vault, it has no final line break.
func ChainPEM(chain [][]byte) string {
	var out []byte
	for _, der := range chain {
		out = append(out, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	return string(bytes.TrimSuffix(out, []byte("\n")))
}

// SetCertificate stores the certificate chain of a key version, in place of any earlier one. The
// first certificate must be for the version's public key. As in Vault, neither signatures nor dates
// are checked, but a chain that is out of order or has expired gets a warning. It requires the update capability.
//
// Errors: errs.KeyNotFound, errs.KeyDeleted, errs.KeyBound, errs.KeyTypeUnsupported, errs.BadRequest,
// errs.VersionTooNew, errs.VersionTooOld, errs.VersionState.
func (s *Service) SetCertificate(ctx context.Context, c *node.Call, ref KeyRef, req wire.CertificateRequest) (*wire.CertificateData, error) {
	chain, badPEM := pemBlocks("certificate_chain", req.CertificateChain.Value, keystate.MaxCertificates, "CERTIFICATE")

	op := node.Operation{Name: "transit/keys/set-certificate", Need: policy.Update}
	result, err := s.node.Write(ctx, c, op, func(a *gate.Admission) (state.Command, error) {
		k, err := certifiableKey(c, a, ref)
		if err := cmp.Or(err, badPEM); err != nil {
			return nil, err
		}
		v, err := amendableVersion(c, k, cmp.Or(req.Version.Value, int64(k.SignerNumber())), "a certificate")
		if err != nil {
			return nil, err
		}
		a.Record.KeyVersion = v.Number
		a.Record.KID = v.KID
		certs, err := checkChain(chain, v.Public, false)
		if err != nil {
			return nil, err
		}
		if leaf := certs[0].RawSubjectPublicKeyInfo; !bytes.Equal(leaf, v.Public) {
			return nil, leafMismatch(c, k, v, leaf)
		}
		warnOfChain(c, certs)
		noteCertificate(a, chain[0])
		return &keystate.AmendVersion{Mount: k.Mount, Name: k.Name, Number: v.Number, Public: v.Public, Certificates: chain}, nil
	})
	if err != nil {
		return nil, err
	}
	out := &wire.CertificateData{Name: ref.Name, CertificateChain: ChainPEM(chain) + "\n"}
	if k, ok := result.(*keystate.Key); ok {
		out.Type = KeyInfo{Key: k}.VaultType()
	}
	return out, nil
}

func noteCertificate(a *gate.Admission, der []byte) {
	sum := sha256.Sum256(der)
	a.Note("certificate_sha256", hex.EncodeToString(sum[:]))
}

// ChainFor returns the chain in the field 'certificate' as DER, for a version of an outbound issuer. Unlike
// SetCertificate it takes a leaf with CA:TRUE, which 'openssl req -x509' sets and partners ignore. Error: errs.BadRequest.
func ChainFor(c *node.Call, a *gate.Admission, v *keystate.KeyVersion, text string) ([][]byte, error) {
	if !v.Type.Asymmetric() {
		return nil, errs.Errorf(errs.BadRequest, "a symmetric key can't have a certificate")
	}
	chain, err := pemBlocks("certificate", text, keystate.MaxCertificates, "CERTIFICATE")
	if err != nil {
		return nil, err
	}
	certs, err := checkChain(chain, v.Public, true)
	if err != nil {
		return nil, err
	}
	if !bytes.Equal(certs[0].RawSubjectPublicKeyInfo, v.Public) {
		return nil, errs.Errorf(errs.BadRequest, "'certificate' doesn't match the public key of version %d", v.Number)
	}
	warnOfChain(c, certs)
	noteCertificate(a, chain[0])
	return chain, nil
}

// certifiableKey returns the key that ref names, if it can have a certificate.
func certifiableKey(c *node.Call, a *gate.Admission, ref KeyRef) (*keystate.Key, error) {
	a.Record.Key = ref.Name
	k, err := findUsableKey(c, ref, errs.Errorf(errs.KeyNotFound, "key with provided name '%s' not found", gate.Scrub(ref.Name)))
	switch {
	case err != nil:
		return nil, err
	case !k.Type.Signs():
		return nil, errs.Errorf(errs.KeyTypeUnsupported, "key type '%s' does not support signing, so it has no certificates", k.Type)
	case k.Derived:
		return nil, errs.Errorf(errs.KeyTypeUnsupported, "operation not supported on keys with derivation enabled: they have a public key for each context")
	}
	return k, nil
}

// checkChain parses a chain that is not empty, and checks that it has one leaf certificate, at its start.
// public is the key that the leaf should have, as SPKI DER; it serves only to explain a wrong order. With mayBeCA,
// the leaf may call itself a CA.
func checkChain(chain [][]byte, public []byte, mayBeCA bool) (certs []*x509.Certificate, err error) {
	size := 0
	for i, der := range chain {
		size += len(der)
		if size > maxChain || i >= keystate.MaxCertificates {
			return nil, errs.Errorf(errs.BadRequest, "a certificate chain can have at most %d certificates and %d KiB",
				keystate.MaxCertificates, maxChain>>10)
		}
		cert, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, errs.Errorf(errs.BadRequest, "certificate %d of the chain is not a valid X.509 certificate", i+1)
		}
		certs = append(certs, cert)
	}
	own := slices.IndexFunc(certs, func(cert *x509.Certificate) bool { return bytes.Equal(cert.RawSubjectPublicKeyInfo, public) })
	switch {
	case own > 0:
		return nil, errs.Errorf(errs.BadRequest, "certificate in the first position is not a leaf certificate for this key: the chain is in the wrong order; put certificate %d first, and each issuer after the certificate that it signed", own+1)
	case mayBeCA:
	case own == 0 && certs[0].IsCA:
		return nil, errs.Errorf(errs.BadRequest, "certificate in the first position is not a leaf certificate: it is for this key, but has CA:TRUE; have it issued with basicConstraints=CA:FALSE")
	case certs[0].IsCA:
		return nil, errs.Errorf(errs.BadRequest, "certificate in the first position is not a leaf certificate: it is a CA's; put the key's own certificate first")
	}
	for i, cert := range certs[1:] {
		if cert.BasicConstraintsValid && !cert.IsCA {
			return nil, errs.Errorf(errs.BadRequest, "provided certificate chain contains more than one leaf certificate: certificate %d is not a CA's", i+2)
		}
	}
	return certs, nil
}

// warnOfChain warns of the first certificate that has expired, and the first that its issuer does not follow.
func warnOfChain(c *node.Call, certs []*x509.Certificate) {
	now := c.OutsideNow()
	if i := slices.IndexFunc(certs, func(cert *x509.Certificate) bool { return now.After(cert.NotAfter) }); i >= 0 {
		c.Warn(fmt.Sprintf("certificate %d of the chain expired at %s", i+1, certs[i].NotAfter.Format(time.RFC3339)))
	}
	for i, next := range certs[1:] {
		if !bytes.Equal(certs[i].RawIssuer, next.RawSubject) {
			c.Warn(fmt.Sprintf("certificate %d of the chain is not the issuer of certificate %d; the chain was stored in this order, but verifiers expect each issuer after the certificate that it signed", i+2, i+1))
			return
		}
	}
}

// leafMismatch returns the error for a certificate that is not for v. It names the right version, if any.
func leafMismatch(c *node.Call, k *keystate.Key, v *keystate.KeyVersion, leaf []byte) error {
	hint := "request one with the key's csr endpoint"
	c.View.EachVersion(k, func(other *keystate.KeyVersion) {
		if bytes.Equal(other.Public, leaf) {
			hint = "it is for version " + strconv.Itoa(int(other.Number)) + ", so set 'version' to that"
		}
	})
	return errs.Errorf(errs.BadRequest, "the leaf certificate's public key does not match version %d of the key %s; %s", v.Number, k.Name, hint)
}

// ExportCertificates returns the certificate chains of the selected versions. It omits the versions
// that ExportPublicKey omits, and those without a chain. It requires the read capability.
//
// Errors: errs.NotFound, errs.KeyTypeUnsupported, errs.BadRequest if no version is left, errs.Busy.
func (s *Service) ExportCertificates(c *node.Call, ref KeyRef, r VersionRange) (out *wire.KeyExport, err error) {
	err = s.node.Read(c, node.Operation{Name: "transit/export", Need: policy.Read}, func(a *gate.Admission) error {
		a.Record.Key = ref.Name
		k, err := FindKey(c, ref, errs.NotFound)
		if err == nil {
			err = checkVisible(k)
		}
		switch {
		case err != nil:
			return err
		case !asSigner(c.View.State, k).Type.Signs():
			return errs.Errorf(errs.KeyTypeUnsupported, "certificate chain not supported for keys that do not support signing")
		case r.Signer:
			r.Only = k.SignerNumber()
		}
		key := describeKey(c.View.State, k, r)
		key.Versions = slices.DeleteFunc(key.Versions, func(v *keystate.KeyVersion) bool { return len(v.Certificates) == 0 })
		out = &wire.KeyExport{Name: k.Name, Type: key.VaultType(), Keys: map[string]string{}}
		for _, v := range keepPublished(c, key).Versions {
			out.Keys[strconv.Itoa(int(v.Number))] = ChainPEM(v.Certificates)
		}
		if len(out.Keys) == 0 {
			return errs.Errorf(errs.BadRequest, "none of the selected versions of the key %s is usable and has a "+
				"certificate chain; add one with 'signet key set-certificate'", k.Name)
		}
		return nil
	})
	return out, err
}
