package transit

import (
	"encoding/base64"
	"errors"
	"fmt"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// A signature that does not verify is no error, so its likely cause goes into a warning. All of this
// follows from the request and the public key. Decryption must never do the like: it would be an oracle.

// maxRetried is the largest input, in bytes, for which a failed verification tries other options.
const maxRetried = 1 << 20

// explainInvalid warns if sig, which did not verify, has the wrong form for v or verifies with other
// options. It verifies at most six times, and so is not for batches.
func explainInvalid(c *node.Call, u *keyring.Use, v *keystate.KeyVersion, o keyring.Options, input, sig []byte) {
	if !o.Fits(v.Type, sig) {
		o.JWS = !o.JWS
		if o.Fits(v.Type, sig) {
			c.Warn("the signature seems to use the other marshaling_algorithm: asn1 is DER in base64, " +
				"and jws is R and S in base64url without padding")
		} else {
			c.Warn(fmt.Sprintf("this value (%d bytes) can't be a signature from a key of type %s; "+
				"check that it is complete, comes from this key, and isn't a ciphertext or an HMAC", len(sig), v.Type))
		}
		return
	}

	hasOptions := v.Type.RSA() || v.Type.ECDSA()
	if !hasOptions || len(input) > maxRetried {
		return
	}

	if keyring.Expensive(v.Type, pass.Verify) {
		release, err := c.CPU().Acquire() // all attempts share one turn
		if err != nil {
			return // the result is correct without the warning
		}
		defer release()
	}

	hashes := []keyring.Hash{keyring.SHA256, keyring.SHA384, keyring.SHA512}
	paddings := []string{""}
	if o.Prehashed {
		hashes = []keyring.Hash{o.Hash}
	}
	if v.Type.RSA() {
		paddings = []string{wire.PaddingPSS, wire.PaddingPKCS1v15}
	}
	for _, h := range hashes {
		for _, padding := range paddings {
			other := keyring.Options{Hash: h, Prehashed: o.Prehashed, PKCS1v15: padding == wire.PaddingPKCS1v15, JWS: o.JWS}
			if h == o.Hash && (padding == "" || other.PKCS1v15 == o.PKCS1v15) {
				continue
			}
			if valid, _ := u.Verify(v, other, input, sig); valid {
				c.Warn("the signature was made with other options: " + strings.TrimSuffix("hash_algorithm="+string(h)+" signature_algorithm="+padding, " signature_algorithm="))
				return
			}
		}
	}
}

// explainInvalidHMAC warns if mac, which did not verify, is not as long as the output of h.
func explainInvalidHMAC(c *node.Call, h keyring.Hash, mac []byte) {
	if size := len(h.Sum(nil)); len(mac) != size {
		c.Warn(fmt.Sprintf("the HMAC has %d bytes, but %s produces %d; check hash_algorithm, "+
			"and that the value is complete and isn't a signature or a ciphertext", len(mac), h, size))
	}
}

// explainDigest deals with a prehashed input that is the text of a digest. It returns err, the result of
// using the input, with that cause if the length was wrong. If the length happened to fit, it warns.
func explainDigest(c *node.Call, o keyring.Options, input []byte, err error) error {
	const longest = 512 // a line of sha512sum fits
	if !o.Prehashed || len(input) > longest {
		return err
	}
	var cause string
	if what, remedy := keyring.Mistaken(input); what != "" && (what != keyring.PlainText || o.Hash != keyring.HashNone) {
		cause = "the prehashed input is " + what + ", not the bytes of a digest: " + remedy
	} else if sentAsHex(input) {
		cause = "the prehashed input is hex digits, which were read as base64: send the bytes of the digest in base64"
	}
	switch {
	case cause == "":
	case err == nil:
		c.Warn(cause)
	case errors.Is(err, keyring.ErrDigestLength):
		return fmt.Errorf("%w; %s", err, cause)
	}
	return err
}

// sentAsHex reports whether the base64 of input has only hex digits, and is not that of zeros.
func sentAsHex(input []byte) bool {
	if len(input) < 24 || len(input)%3 != 0 {
		return false
	}
	text := base64.StdEncoding.EncodeToString(input)
	return strings.Trim(text, "0123456789abcdefABCDEF") == "" && strings.Trim(text, "A") != ""
}

// blameField names the request field that caused an error of the keyring, which doesn't know the API. It returns other
// errors, and those that already have a field, unchanged.
func blameField(err error) error {
	switch {
	case err == nil, errs.Field(err) != "":
		return err
	case errors.Is(err, keyring.ErrHash), errors.Is(err, keyring.ErrSHA1), errors.Is(err, keyring.ErrHashNone):
		return errs.InField("hash_algorithm", err)
	case errors.Is(err, keyring.ErrSalt):
		return errs.InField("salt_length", err)
	case errors.Is(err, keyring.ErrDigestLength), errors.Is(err, keyring.ErrMessageLength):
		return errs.InField("input", err)
	}
	return err
}

// blamePrehashed names the field of err, the result of checking o, if a key that signs whole messages got a digest.
func blamePrehashed(t keystate.KeyType, o keyring.Options, err error) error {
	if o.Prehashed && (t.MLDSA() || t == keystate.Ed25519) {
		return errs.InField("prehashed", err)
	}
	return err
}
