//go:build signet_testhook

package keyring

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha3"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"os"

	"github.com/tink-crypto/tink-go/v2/insecurecleartextkeyset"
	"github.com/tink-crypto/tink-go/v2/keyset"
	tinkmldsa "github.com/tink-crypto/tink-go/v2/signature/mldsa"

	"github.com/signet-kms/signet/client/mldsakey"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/seal/barrier"
)

// recordFile is the environment variable that names the file to which the record function writes.
// If the variable is unset or empty, nothing is recorded.
const recordFile = "SIGNET_TEST_KEYRING_RECORD"

// record appends every encoding of a new private key to a file, so that a leak test can search the
// daemon's output for them. It exists only with the signet_testhook build tag. Each line is
//
//	<mount>/<name>/<number> <form> <hex>
//
// where form is keyset (Tink's, serialized), pkcs8, sec1, ecdsa-d, ed25519-seed,
// pkcs1, rsa-d, rsa-p, rsa-q, mldsa-seed, mldsa-k, cipher or hmac.
func record(b *barrier.Barrier, v *keystate.KeyVersion, h *keyset.Handle) error {
	path := os.Getenv(recordFile)
	if path == "" {
		return nil
	}
	x, err := openSecret(b, v)
	if err != nil {
		return err
	}
	forms, err := clearForms(h, x)
	if err != nil {
		return err
	}
	var lines bytes.Buffer
	for _, f := range forms {
		fmt.Fprintf(&lines, "%s/%d %s %s\n", v.ID(), v.Number, f.name, hex.EncodeToString(f.bytes))
	}
	// Use a single O_APPEND write so that concurrent calls do not interleave.
	file, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	if _, err := file.Write(lines.Bytes()); err != nil {
		_ = file.Close()
		return err
	}
	return file.Close()
}

type clearForm struct {
	name  string
	bytes []byte
}

func clearForms(h *keyset.Handle, x *secret) ([]clearForm, error) {
	var serialized bytes.Buffer
	if err := insecurecleartextkeyset.Write(h, keyset.NewBinaryWriter(&serialized)); err != nil {
		return nil, err
	}
	forms := []clearForm{{"keyset", serialized.Bytes()}, {"hmac", bytes.Clone(x.mac.bytes)}}
	var private any
	switch {
	case x.mldsa != nil:
		more, err := mldsaForms(h, x)
		return append(forms, more...), err
	case x.aead == nil && x.ec == nil && x.ed == nil && x.rsa == nil: // with none of these set, it is a plain HMAC key, whose bytes are already in forms
		return forms, nil
	case x.ec != nil:
		private = x.ec
		sec1, err := x509.MarshalECPrivateKey(x.ec)
		if err != nil {
			return nil, err
		}
		d, err := x.ec.Bytes()
		if err != nil {
			return nil, err
		}
		forms = append(forms, clearForm{"sec1", sec1}, clearForm{"ecdsa-d", d})
	case x.ed != nil:
		private = ed25519.PrivateKey(x.ed[:])
		forms = append(forms, clearForm{"ed25519-seed", ed25519.PrivateKey(x.ed[:]).Seed()})
	case x.rsa != nil:
		private = x.rsa
		forms = append(forms, clearForm{"pkcs1", x509.MarshalPKCS1PrivateKey(x.rsa)}, clearForm{"rsa-d", x.rsa.D.Bytes()},
			clearForm{"rsa-p", x.rsa.Primes[0].Bytes()}, clearForm{"rsa-q", x.rsa.Primes[1].Bytes()})
	default:
		primary, err := h.Primary()
		if err != nil {
			return nil, err
		}
		k, ok := primary.Key().(tinkSymmetricKey)
		if !ok {
			return nil, fmt.Errorf("no form of a %T is recorded", primary.Key())
		}
		return append(forms, clearForm{"cipher", clearBytes(k.KeyBytes())}), nil
	}
	pkcs8, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		return nil, err
	}
	return append(forms, clearForm{"pkcs8", pkcs8}), nil
}

// mldsaForms returns the seed, its PKCS #8 form and the secret K, which every expanded form of the
// key contains (FIPS 204, algorithm 6, line 1).
func mldsaForms(h *keyset.Handle, x *secret) ([]clearForm, error) {
	primary, err := h.Primary()
	if err != nil {
		return nil, err
	}
	p, seed := x.mldsaPublic.Parameters(), clearBytes(primary.Key().(*tinkmldsa.PrivateKey).PrivateKeyBytes())
	dimensions := map[mldsakey.Parameters][]byte{mldsakey.MLDSA44: {4, 4}, mldsakey.MLDSA65: {6, 5}, mldsakey.MLDSA87: {8, 7}}
	k := sha3.SumSHAKE256(append(bytes.Clone(seed), dimensions[p]...), 128)[96:]
	pkcs8, err := mldsakey.MarshalPrivateKey(p, seed, nil)
	return []clearForm{{"mldsa-seed", seed}, {"mldsa-k", k}, {"pkcs8", pkcs8}}, err
}
