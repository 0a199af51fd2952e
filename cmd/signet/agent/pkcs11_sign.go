package agent

import (
	"bytes"
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"encoding/asn1"
	"errors"
	"fmt"
	"math/big"
	"slices"

	"github.com/signet-kms/signet/client"
)

// The agent offers no mechanism that hashes, so tools hash large files themselves.
const (
	ckmRSAPKCS    = 0x0001
	ckmRSAPKCSPSS = 0x000d
	ckmECDSA      = 0x1041
	ckmEdDSA      = 0x1057

	ckfSign           = 0x800
	ckfECPrimeField   = 0x100000
	ckfECNamedCurve   = 0x800000
	ckfECUncompressed = 0x1000000
)

type abilities struct {
	mechanisms          []uint64
	names               string
	bits, signatureSize int
}

func abilitiesOf(public crypto.PublicKey) abilities {
	switch public := public.(type) {
	case *rsa.PublicKey:
		return abilities{[]uint64{ckmRSAPKCS, ckmRSAPKCSPSS}, "CKM_RSA_PKCS or CKM_RSA_PKCS_PSS", public.N.BitLen(), public.Size()}
	case *ecdsa.PublicKey:
		bits := public.Params().BitSize
		return abilities{[]uint64{ckmECDSA}, "CKM_ECDSA", bits, (bits + 7) / 8 * 2}
	}
	return abilities{[]uint64{ckmEdDSA}, "CKM_EDDSA", 255, ed25519.SignatureSize}
}

// mechanismInfo returns a CK_MECHANISM_INFO.
func (can abilities) mechanismInfo(mechanism uint64) ([]byte, result) {
	if slices.Contains(can.mechanisms, mechanism) {
		flags := uint64(ckfSign)
		if mechanism == ckmECDSA {
			flags |= ckfECPrimeField | ckfECNamedCurve | ckfECUncompressed
		}
		return ulongs(uint64(can.bits), uint64(can.bits), flags), ckrOK
	}

	// Java uses PSS only if the token knows the digest in its parameters. Without flags, no tool tries to hash with it.
	for _, known := range rsaHashes {
		if known.mechanism == mechanism && slices.Contains(can.mechanisms, ckmRSAPKCSPSS) {
			return ulongs(0, 0, 0), ckrOK
		}
	}
	return nil, ckrMechanismInvalid
}

// rsaHashes has each hash function's numbers in PKCS #11, and the last number of its object identifier.
var rsaHashes = []struct {
	hash           crypto.Hash
	mechanism, mgf uint64
	oid            byte
}{
	{crypto.SHA224, 0x255, 5, 4}, {crypto.SHA256, 0x250, 2, 1}, {crypto.SHA384, 0x260, 3, 2}, {crypto.SHA512, 0x270, 4, 3},
}

// A rejection is an error in a tool's request.
type rejection struct {
	error
	rv result
}

func reject(rv result, format string, args ...any) error {
	return rejection{fmt.Errorf(format, args...), rv}
}

func resultOf(err error) result {
	if r, ok := errors.AsType[rejection](err); ok {
		return r.rv
	}
	if response, ok := errors.AsType[*client.Error](err); ok && response.Status < 500 {
		return ckrFunctionRejected
	}
	return ckrDeviceError
}

// signPKCS11 checks the key and the mechanism. It returns the signature's size for opSignInit, and the signature for
// opSign.
func signPKCS11(ctx context.Context, k *key, h pkcs11Header, data []byte) (_ []byte, err error) {
	v, o := k.lookUp(h.Object)
	if o == nil || o.class != ckoPrivateKey {
		return nil, reject(ckrKeyHandleInvalid, "the tool uses a key version that isn't in this slot; restart the tool")
	}
	can := abilitiesOf(v.Public())
	if !slices.Contains(can.mechanisms, h.Type) {
		return nil, reject(ckrMechanismInvalid, "the tool asked for mechanism %#x, but the key needs %s", h.Type, can.names)
	}
	var opts crypto.SignerOpts
	if h.Type == ckmRSAPKCSPSS {
		if opts, err = pssOptions(h, can.signatureSize); err != nil {
			return nil, err
		}
	}
	if h.Operation == opSignInit {
		return ulongs(uint64(can.signatureSize)), nil
	}
	if h.Type == ckmRSAPKCS {
		if opts, data, err = parseDigestInfo(data); err != nil {
			return nil, err
		}
	}
	signature, err := v.SignContext(ctx, data, opts)
	switch {
	case errors.Is(err, client.ErrSignerOptions):
		return nil, reject(ckrDataLenRange, "the tool sent %d bytes, which isn't the size of the digest; "+
			"hash the data first, with SHA-224, SHA-256, SHA-384, or SHA-512", len(data))
	case err == nil && h.Type == ckmECDSA:
		return concatenate(signature, can.signatureSize/2)
	}
	return signature, err
}

func pssOptions(h pkcs11Header, keySize int) (*rsa.PSSOptions, error) {
	for _, known := range rsaHashes {
		if known.mechanism != h.Hash || known.mgf != h.MGF {
			continue
		}
		// The API takes a length of 0 to mean the longest salt, which the tool's verifier would reject.
		if longest := keySize - known.hash.Size() - 2; h.SaltLength == 0 || h.SaltLength > uint64(longest) {
			return nil, reject(ckrMechanismParamInvalid, "the PSS salt must have 1 to %d bytes", longest)
		}
		return &rsa.PSSOptions{Hash: known.hash, SaltLength: int(h.SaltLength)}, nil
	}
	return nil, reject(ckrMechanismParamInvalid, "PSS needs the same SHA-2 function for the digest and for MGF1")
}

// parseDigestInfo accepts exactly the encodings of RFC 8017, section 9.2. The server encodes the digest again, so any
// other input would get a signature over different bytes.
func parseDigestInfo(data []byte) (crypto.Hash, []byte, error) {
	for _, known := range rsaHashes {
		size := byte(known.hash.Size())
		prefix := []byte{0x30, 17 + size, 0x30, 13, 6, 9, 0x60, 0x86, 0x48, 1, 0x65, 3, 4, 2, known.oid, 5, 0, 4, size}
		if digest, ok := bytes.CutPrefix(data, prefix); ok {
			return known.hash, digest, nil
		}
	}
	return 0, nil, reject(ckrDataInvalid, "CKM_RSA_PKCS needs a DigestInfo with a SHA-2 digest; tell the tool to use SHA-256")
}

// concatenate converts an ECDSA signature from DER to R and S, with size bytes each. The server could return this form
// too, but an audit search then wouldn't find the DER signature that the tool writes.
func concatenate(der []byte, size int) ([]byte, error) {
	var signature struct{ R, S *big.Int }
	if _, err := asn1.Unmarshal(der, &signature); err != nil || max(signature.R.BitLen(), signature.S.BitLen()) > 8*size {
		return nil, client.ErrBadAnswer
	}
	return append(signature.R.FillBytes(make([]byte, size)), signature.S.FillBytes(make([]byte, size))...), nil
}
