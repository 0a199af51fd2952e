package jwt

import (
	"fmt"

	"github.com/signet-kms/signet/kms/jose"
	"github.com/signet-kms/signet/kms/state/stored"
)

// minting is a profile made ready to issue tokens under the version that signs,
// once for a revision of its issuer.
type minting struct {
	rules  *jose.Rules
	header jose.Protected // empty where no version signs
	sig    int            // bytes of a signature
	to     *recipient     // nil: tokens are signed alone
}

// newMinting compiles a profile. It was compiled before it was stored, so an error
// is a fault of this node.
func newMinting(i *issuerView, p *profileView) (*minting, error) {
	rules, err := p.rules()
	if err != nil {
		return nil, fmt.Errorf("the profile %s of the issuer %s: %w", p.Name, p.Issuer, err)
	}
	m := &minting{rules: rules}
	if m.to, err = newRecipient(rules.Encryption()); err != nil {
		return nil, fmt.Errorf("the recipient of the profile %s of the issuer %s: %w", p.Name, p.Issuer, err)
	}
	if i.signer == nil {
		return m, nil
	}
	m.header = jose.NewProtected(jose.Alg(i.Alg), i.signer.KID, rules.Typ(), "")
	m.sig = signatureSize(jose.Alg(i.Alg), i.signer.Type)
	return m, nil
}

// signatureSize is how many bytes the signatures of a key have.
func signatureSize(alg jose.Alg, t stored.KeyType) int {
	switch t {
	case stored.ECDSAP256, stored.Ed25519:
		return 64
	case stored.ECDSAP384:
		return 96
	case stored.ECDSAP521:
		return 132
	case stored.RSA2048:
		return 256
	case stored.RSA3072:
		return 384
	case stored.RSA4096:
		return 512
	}
	return alg.Hash().Size() // an HMAC
}
