//go:build libcrypto && cgo && linux

package libcrypto

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	_ "crypto/sha1" // the hashes that crypto.Hash.New must know
	_ "crypto/sha256"
	_ "crypto/sha3"
	_ "crypto/sha512"
	"errors"
	"fmt"
	"math/big"
)

// selfTest checks every padding and hash against crypto/rsa. A distribution may have removed or
// forbidden some, and then the library must not be used at all.
func (l *library) selfTest() error {
	std := selfTestKey()
	k := l.open(std)
	if k == nil {
		return errors.New("it can't load the test key")
	}
	defer k.Close()
	errs := []error{checkSignature(k, crypto.Hash(0))}
	for h := range crypto.BLAKE2b_512 {
		if signatureHash(h) != "" {
			errs = append(errs, checkSignature(k, h), checkSignature(k, &rsa.PSSOptions{Hash: h}))
		}
		if oaepHash(h) != "" {
			errs = append(errs, checkDecryption(k, h))
		}
	}
	for _, err := range append(errs, l.checkFault(std), l.checkP256()) {
		if err != nil {
			return err
		}
	}
	return nil
}

// selfTestKey returns a 2048-bit key that is no secret: its primes are 2^1024 - 105 and
// 3 × 2^1022 + 1037. Generating a key would delay every start.
func selfTestKey() *rsa.PrivateKey {
	number := func(factor int64, shift uint, offset int64) *big.Int {
		n := big.NewInt(factor)
		return n.Add(n.Lsh(n, shift), big.NewInt(offset))
	}
	const e = 65537
	p, q := number(1, 1024, -105), number(3, 1022, 1037)
	totient := new(big.Int).Mul(number(1, 1024, -105-1), number(3, 1022, 1037-1))
	k := &rsa.PrivateKey{
		PublicKey: rsa.PublicKey{N: new(big.Int).Mul(p, q), E: e},
		D:         new(big.Int).ModInverse(big.NewInt(e), totient),
		Primes:    []*big.Int{p, q},
	}
	k.Precompute()
	return k
}

// checkSignature signs and verifies. For PSS it expects the longest salt.
func checkSignature(k Key, opts crypto.SignerOpts) error {
	public, hash := k.Public().(*rsa.PublicKey), opts.HashFunc()
	digest := []byte("self-test")
	if hash != 0 {
		digest = hash.New().Sum(nil)
	}
	sig, err := k.Sign(rand.Reader, digest, opts)
	if _, isPSS := opts.(*rsa.PSSOptions); isPSS {
		if err != nil || rsa.VerifyPSS(public, hash, digest, sig, &rsa.PSSOptions{SaltLength: k.Size() - hash.Size() - 2}) != nil {
			return fmt.Errorf("it didn't produce a valid PSS signature with %s", hash)
		}
	} else if err != nil || rsa.VerifyPKCS1v15(public, hash, digest, sig) != nil {
		return fmt.Errorf("it didn't produce a valid PKCS #1 v1.5 signature for a digest of %d bytes", len(digest))
	}
	return nil
}

func checkDecryption(k Key, hash crypto.Hash) error {
	want := []byte("self-test")
	ciphertext, err := rsa.EncryptOAEP(hash.New(), rand.Reader, k.Public().(*rsa.PublicKey), want, nil)
	if err != nil {
		return err
	}
	if have, err := k.Decrypt(nil, ciphertext, &rsa.OAEPOptions{Hash: hash}); err != nil || !bytes.Equal(have, want) {
		return fmt.Errorf("OAEP decryption with %s failed", hash)
	}
	return nil
}

// checkFault signs with one wrong bit in a CRT exponent. The library must return an error or the
// right signature, because a wrong one would reveal a prime (Boneh, DeMillo and Lipton, 1997).
func (l *library) checkFault(std *rsa.PrivateKey) error {
	faulty := *std
	faulty.Precomputed.Dp = new(big.Int).Xor(std.Precomputed.Dp, big.NewInt(2))
	k := l.open(&faulty)
	if k == nil {
		return nil
	}
	defer k.Close()
	digest := []byte("self-test")
	if sig, err := k.Sign(nil, digest, crypto.Hash(0)); err == nil && rsa.VerifyPKCS1v15(&std.PublicKey, 0, digest, sig) != nil {
		return errors.New("it does not check CRT results")
	}
	return nil
}

// checkP256 signs one digest twice with the same context. Equal signatures would mean that the context keeps its nonce.
func (l *library) checkP256() error {
	std, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	k := l.openP256(std)
	defer k.Close()

	digest := crypto.SHA256.New().Sum(nil)
	var previous []byte
	for range 2 {
		sig, err := k.SignASN1(digest)
		if err != nil || !ecdsa.VerifyASN1(&std.PublicKey, digest, sig) {
			return errors.New("it didn't produce a valid P-256 signature")
		}
		if bytes.Equal(sig, previous) {
			return errors.New("its P-256 signatures are not randomized")
		}
		previous = sig
	}
	return nil
}
