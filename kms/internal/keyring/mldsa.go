package keyring

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/tink-crypto/tink-go/v2/key"
	tinkmldsa "github.com/tink-crypto/tink-go/v2/signature/mldsa"

	"github.com/signet-kms/signet/client/mldsakey"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// mldsaSigner is an expanded ML-DSA private key. Together with mldsaVerifier it is all that the
// keyring needs from a library. Both use pure ML-DSA with an empty context, as RFC 9881 and RFC 9964
// do, and are safe for concurrent use.
type mldsaSigner interface {
	// sign returns a hedged signature (FIPS 204, algorithm 2).
	sign(message []byte) ([]byte, error)
	// publicKey returns the encoded public key, which the caller must not modify.
	publicKey() []byte
	// expandsTo reports whether expanded is this key's encoding (FIPS 204, algorithm 24).
	expandsTo(expanded []byte) bool
}

// mldsaVerifier reports whether sig is one public key's signature of message (FIPS 204, algorithm 3).
type mldsaVerifier func(message, sig []byte) bool

// fromTinkMLDSA expands the seed of a key whose parameters match t. Tink has expanded it too, with
// its own code, and both must arrive at the same public key. Error: ErrDamaged.
func fromTinkMLDSA(t keystate.KeyType, k *tinkmldsa.PrivateKey) (*secret, error) {
	seed := clearBytes(k.PrivateKeyBytes())
	defer clear(seed)
	public, err := k.PublicKey()
	tinkPublic, ok := public.(*tinkmldsa.PublicKey)
	if err != nil || !ok || len(seed) != mldsakey.SeedSize {
		return nil, ErrDamaged
	}
	signer := newMLDSASigner(mldsaSet(t), (*[mldsakey.SeedSize]byte)(seed))
	parsed, err := mldsakey.NewPublicKey(mldsaSet(t), tinkPublic.KeyBytes())
	if err != nil || !bytes.Equal(signer.publicKey(), parsed.Bytes()) {
		return nil, ErrDamaged
	}
	return &secret{mldsa: signer, mldsaPublic: parsed}, nil
}

// parseMLDSAPublic is parsePublic for the ML-DSA types.
func parseMLDSAPublic(t keystate.KeyType, spki []byte) (*publicKey, error) {
	k, err := mldsakey.ParseSPKI(spki)
	if err != nil || k.Parameters() != mldsaSet(t) {
		return nil, ErrDamaged
	}
	return &publicKey{mldsa: newMLDSAVerifier(k)}, nil
}

// checkMLDSA rejects a prehashed input. Signing a digest as if it were the message would give a
// signature that verifies neither as ML-DSA nor as HashML-DSA of the original message.
func (o Options) checkMLDSA(t keystate.KeyType) error {
	if o.Prehashed {
		return fmt.Errorf("%w: ML-DSA signs the message itself; omit prehashed, and the input is taken as the message", unsupported(t, "prehashed=true"))
	}
	return nil
}

// importMLDSA parses a PKCS #8 private key for an import as type t. It reports false if der is a
// key of another algorithm. Errors wrap ErrImport.
func importMLDSA(t keystate.KeyType, der []byte) (_ key.Key, isMLDSA bool, _ error) {
	x, err := mldsakey.ParsePrivateKey(der)
	switch {
	case errors.Is(err, mldsakey.ErrOtherAlgorithm):
		return nil, false, nil
	case err != nil:
		return nil, true, importError("%v", err)
	case x.Parameters != mldsaSet(t):
		return nil, true, importError("it is an %s key, but the requested type is %s", x.Parameters, t)
	}
	signer := newMLDSASigner(x.Parameters, (*[mldsakey.SeedSize]byte)(x.Seed))
	switch {
	case x.Expanded != nil && !signer.expandsTo(x.Expanded):
		return nil, true, importError("the expanded ML-DSA key doesn't match its seed")
	case x.Public != nil && !bytes.Equal(x.Public, signer.publicKey()):
		return nil, true, importError("the public ML-DSA key doesn't match the seed")
	}
	p, err := parameters(t)
	if err != nil {
		return nil, true, maskTinkError(err)
	}
	k, err := tinkmldsa.NewPrivateKey(secretOf(x.Seed), 0, p.(*tinkmldsa.Parameters))
	return k, true, maskTinkError(err)
}
