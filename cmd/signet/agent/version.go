package agent

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"errors"
	"io"

	"github.com/signet-kms/signet/client"
)

// A version is a key version that tools can sign with.
type version struct {
	*client.Signer
	objects []object // the private key comes first
}

// Sign is like SignContext, for the ssh package.
func (v *version) Sign(_ io.Reader, input []byte, opts crypto.SignerOpts) ([]byte, error) {
	return v.SignContext(context.Background(), input, opts)
}

// SignContext fails if the signature doesn't match the public key that the tool has. A request names only the key and
// its version, which can mean another key after a mount was moved or a cluster was replaced.
func (v *version) SignContext(ctx context.Context, input []byte, opts crypto.SignerOpts) ([]byte, error) {
	signature, err := v.Signer.SignContext(ctx, input, opts)
	if err == nil && !verifies(v.Public(), input, signature, opts) {
		return nil, errors.New("the key was replaced by another one with the same name; give the tool the new public key")
	}
	return signature, err
}

func verifies(public crypto.PublicKey, input, signature []byte, opts crypto.SignerOpts) bool {
	switch public := public.(type) {
	case *ecdsa.PublicKey:
		return ecdsa.VerifyASN1(public, input, signature)
	case *rsa.PublicKey:
		if pss, ok := opts.(*rsa.PSSOptions); ok {
			return rsa.VerifyPSS(public, pss.Hash, input, signature, pss) == nil
		}
		return rsa.VerifyPKCS1v15(public, opts.HashFunc(), input, signature) == nil
	}
	return ed25519.Verify(public.(ed25519.PublicKey), input, signature)
}
