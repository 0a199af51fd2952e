package keyring

import (
	"bytes"
	"errors"
	"fmt"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/device"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/seal/barrier"
)

// deviceBudget is how long after its first signature in a device a request may begin another one. It gives a batch
// one deadline, instead of one timeout for each item.
const deviceBudget = 10 * time.Second

// checkDevice rejects a signature that CheckSign accepts, but that a version in a device can't make.
// Errors: ErrHash, ErrMessageLength, errs.KeyTypeUnsupported.
func (o Options) checkDevice(t keystate.KeyType, input []byte) error {
	signsMessage := t == keystate.Ed25519

	switch {
	case signsMessage && o.Prehashed:
		return errs.InField("prehashed", errs.Errorf(errs.KeyTypeUnsupported, "an ed25519 key in a device can't "+
			"sign with prehashed=true (Ed25519ph); send the message itself"))
	case signsMessage && len(input) > device.MaxMessage:
		return fmt.Errorf("%w: it has %d bytes, but an ed25519 key in a device signs at most %d, because the device "+
			"gets the whole message; sign something shorter, or use an ECDSA or RSA key",
			ErrMessageLength, len(input), device.MaxMessage)
	case !signsMessage && o.Hash == HashNone:
		return fmt.Errorf("%w: a key in a device can't sign with hash_algorithm=none; "+
			"send the digest with prehashed=true, and name its hash", ErrHash)
	}
	return nil
}

// signInDevice is Sign for a version whose private key is in a device. It also returns the errors of
// Options.checkDevice and device.Sign.
func (u *Use) signInDevice(v *keystate.KeyVersion, o Options, input []byte) ([]byte, error) {
	s, err := u.admit(pass.Sign, v)
	if err != nil {
		return nil, err
	}
	if err := o.CheckSign(v.Type); err != nil {
		return nil, err
	}
	if err := o.checkDevice(v.Type, input); err != nil {
		return nil, err
	}
	digest, err := o.digest(v.Type, input)
	if err != nil {
		return nil, err
	}

	if err := s.checkReference(v); err != nil {
		return nil, err
	}
	e, err := s.lookup(v)
	if err != nil {
		return nil, err
	}
	if err := u.checkDeviceBudget(v); err != nil {
		return nil, err
	}

	signing := verifiedSigning(v.Device, e.public, o, digest)
	if u.request != nil {
		job := u.request.CPU()
		job.Release() // a batch's CPU slot must be free for software keys while the device works
		signing.Wait = device.Wait{Caller: job.Caller.Group, Canceled: job.Canceled, Patient: job.MaxWait == 0}
	}

	signature, err := device.Sign(u.k.devices, signing)
	if err != nil {
		return nil, err
	}
	if v.Type.ECDSA() && o.JWS {
		return rawFromDER(signature, scalarSize(curve(v.Type)))
	}
	return signature, nil
}

// verifiedSigning describes a signature that is released only if it matches the stored public key and the exact
// options. This keeps a faulty RSA signature from revealing the private key (invariant 3). It also keeps a moved label
// from signing with a key that has a profile or an approval rule (invariants 12 and 13).
func verifiedSigning(location *keystate.Device, public *publicKey, o Options, digest []byte) device.Signing {
	request := device.Request{Key: location.Key, Hash: string(o.Hash.orDefault()), Digest: digest}

	switch {
	case public.ec != nil:
		request.Scheme = device.SchemeECDSA
		o.JWS = false // a device always returns DER
	case public.ed != nil:
		request.Scheme = device.SchemeEd25519
		request.Hash = ""
	case o.PKCS1v15:
		request.Scheme = device.SchemePKCS1v15
	default:
		// FIPS 186-5, section 5.4, allows no salt longer than the hash, so "auto" can't mean the longest one here.
		if o.Salt == SaltAuto || o.Salt == SaltHash {
			o.Salt = Salt(len(digest))
		}
		request.Scheme = device.SchemePSS
		request.Salt = int(o.Salt)
	}

	return device.Signing{
		Device:  location.Name,
		Request: request,
		Verify:  func(signature []byte) bool { return public.verify(o, digest, signature) },
	}
}

// checkDeviceBudget starts the request's deviceBudget, and returns errs.Busy once it is used up.
func (u *Use) checkDeviceBudget(v *keystate.KeyVersion) error {
	now := time.Now()
	deadline := now.Add(deviceBudget)
	u.deviceDeadline.CompareAndSwap(nil, &deadline)

	if now.After(*u.deviceDeadline.Load()) {
		return errs.Errorf(errs.Busy, "the device %q didn't finish this request's signatures within %s; "+
			"send smaller batches", v.Device.Name, deviceBudget)
	}
	return nil
}

// deviceReference returns what a version in a device stores, encrypted, in place of a keyset. This is a stored format.
// Neither a device's name nor a label can contain a zero byte.
func deviceReference(v *keystate.KeyVersion) []byte {
	return append([]byte("signet device key v1\x00"+v.Device.Name+"\x00"+v.Device.Key+"\x00"), v.Public...)
}

// checkReference checks that the device key was adopted as this very version, and that the version hasn't been
// destroyed. Errors: ErrSealed, ErrDamaged.
func (s *session) checkReference(v *keystate.KeyVersion) error {
	a := newVersionAEAD(s.b, v)
	reference, err := a.Decrypt(v.Sealed, a.label)
	switch {
	case errors.Is(err, barrier.ErrWiped):
		return ErrSealed
	case err != nil:
		return a.explain()
	case !bytes.Equal(reference, deviceReference(v)):
		return ErrDamaged
	}
	return nil
}
