package pgpcmd

import (
	"bytes"
	"encoding/asn1"
	"math/big"

	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/seal/pgp"
)

// RawSignature returns the bytes that the server returned, and hashed for the audit log, when it made the OpenPGP
// signature in a file. The file may be a detached or cleartext signature, or a Git object. The result is nil if it
// has no signature.
func RawSignature(file []byte) []byte {
	if text, err := savedtext.Decode(file); err == nil {
		file = text
	}
	if bytes.HasPrefix(file, []byte("tree ")) { // a commit's signature is in its header, and its message may quote another
		file, _, _ = bytes.Cut(file, []byte("\n\n"))
	}
	if at := bytes.LastIndex(file, []byte("-----BEGIN PGP SIGNATURE-----")); at >= 0 {
		file, _ = pgp.Decode(file[at:])
	}
	p, err := packet.Read(bytes.NewReader(file))
	sig, ok := p.(*packet.Signature)
	switch {
	case err != nil || !ok:
	case sig.RSASignature != nil:
		return padded(sig.RSASignature.Bytes(), 128)
	case sig.EdDSASigR != nil:
		return append(padded(sig.EdDSASigR.Bytes(), 32), padded(sig.EdDSASigS.Bytes(), 32)...)
	case sig.ECDSASigR != nil:
		r, s := new(big.Int).SetBytes(sig.ECDSASigR.Bytes()), new(big.Int).SetBytes(sig.ECDSASigS.Bytes())
		der, _ := asn1.Marshal([]*big.Int{r, s}) // numbers can't fail
		return der
	}
	return nil
}

// padded restores the leading zeros of a number whose size is a multiple of unit bytes.
func padded(number []byte, unit int) []byte {
	return append(make([]byte, (unit-len(number)%unit)%unit), number...)
}
