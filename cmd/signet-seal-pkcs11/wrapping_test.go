package main

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"strings"
	"testing"

	"github.com/miekg/pkcs11"
)

// A simulatedToken follows a vendor's documentation of CKM_AES_GCM. No real HSM was available for comparison.
type simulatedToken func(nonce, plaintext []byte) (nonceAfter, output []byte, err error)

func (s simulatedToken) encrypt(nonce, plaintext []byte) ([]byte, []byte, error) {
	return s(nonce, plaintext)
}

func (simulatedToken) decrypt(nonce, ciphertext []byte) ([]byte, error) {
	plaintext, err := gcm(nonce).Open(nil, nonce, ciphertext, nil)
	if err != nil {
		return nil, pkcs11.Error(pkcs11.CKR_ENCRYPTED_DATA_INVALID)
	}
	return plaintext, nil
}

func gcm(nonce []byte) cipher.AEAD {
	block, _ := aes.NewCipher(make([]byte, 32))
	aead, _ := cipher.NewGCMWithNonceSize(block, len(nonce))
	return aead
}

func usesNonce(nonce, plaintext []byte) ([]byte, []byte, error) {
	return nonce, gcm(nonce).Seal(nil, nonce, plaintext, nil), nil
}

func replacesNonce(_, plaintext []byte) ([]byte, []byte, error) {
	return usesNonce([]byte(rand.Text()[:12]), plaintext)
}

func appendsNonce(nonce, plaintext []byte) ([]byte, []byte, error) {
	own, output, err := usesNonce([]byte(rand.Text()[:16]), plaintext)
	return nonce, append(output, own...), err
}

// requiring returns a token that fails with code unless the nonce consists of that many zero bytes.
func requiring(zeros int, code pkcs11.Error, next simulatedToken) simulatedToken {
	return func(nonce, plaintext []byte) ([]byte, []byte, error) {
		if !bytes.Equal(nonce, make([]byte, zeros)) {
			return nil, nil, code
		}
		return next(nonce, plaintext)
	}
}

func TestWrapFollowsTheTokensNonceConvention(t *testing.T) {
	t.Parallel()
	const invalid, secret, noNonce = pkcs11.CKR_MECHANISM_PARAM_INVALID, "the root key", "nor generates one"
	withoutNonce := func(_, plaintext []byte) ([]byte, []byte, error) {
		return nil, make([]byte, len(plaintext)+tagSize), nil
	}
	for name, c := range map[string]struct {
		token   simulatedToken
		refusal string
	}{
		"uses the nonce":               {usesNonce, ""},
		"replaces the nonce":           {replacesNonce, ""},
		"CloudHSM":                     {requiring(12, invalid, replacesNonce), ""},
		"CloudHSM, with another code":  {requiring(12, pkcs11.CKR_ARGUMENTS_BAD, replacesNonce), ""},
		"Luna, ignoring the nonce":     {appendsNonce, ""},
		"Luna, rejecting a nonce":      {requiring(0, invalid, appendsNonce), ""},
		"encrypts with the zero nonce": {requiring(12, invalid, usesNonce), noNonce},
		"encrypts without a nonce":     {requiring(0, invalid, withoutNonce), noNonce},
		"rejects every nonce":          {requiring(1, invalid, usesNonce), "does not offer AES-GCM"},
		"fails for another reason":     {requiring(12, pkcs11.CKR_DEVICE_ERROR, replacesNonce), "is not responding"},
	} {
		wrapping, err := wrap(c.token, []byte(secret))
		if c.refusal != "" {
			if wrapping != nil || err == nil || !strings.Contains(err.Error(), c.refusal) {
				t.Errorf("%s: got %x, %v", name, wrapping, err)
			}
			continue
		}
		again, _ := wrap(c.token, []byte(secret))
		if got, opening := unwrap(c.token, wrapping); string(got) != secret || bytes.Equal(again, wrapping) {
			t.Errorf("%s: got %q from %x: %v, %v", name, got, wrapping, err, opening)
		}
		for end := range wrapping {
			if _, err := unwrap(c.token, wrapping[:end]); statusOf(err) != exitRejected {
				t.Errorf("%s: the first %d bytes: %v", name, end, err)
			}
		}
	}
}

// Seal records contain wrappings of both forms.
func TestStoredWrappingsOpen(t *testing.T) {
	t.Parallel()
	for mark, nonce := range map[string]string{"": "twelve bytes", "signet-iv-16": "sixteen of them."} {
		_, ciphertext, _ := usesNonce([]byte(nonce), []byte("key"))
		if got, err := unwrap(simulatedToken(usesNonce), append([]byte(mark+nonce), ciphertext...)); string(got) != "key" {
			t.Errorf("a nonce of %d bytes: got %q, %v", len(nonce), got, err)
		}
	}
}
