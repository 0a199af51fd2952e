package main

import (
	"errors"
	"fmt"
	"os"

	"github.com/miekg/pkcs11"
)

// A session is a login to a token, and the key to use there.
type session struct {
	module *pkcs11.Ctx
	handle pkcs11.SessionHandle
	key    pkcs11.ObjectHandle
}

// withKey loads the library, logs in to the token, finds the key and calls use.
func withKey(library, token, key, pin string, use func(session) error) error {
	module, err := loadModule(library)
	if err != nil {
		return err
	}
	defer module.Destroy()
	defer module.Finalize() // also ends the session and the login
	found, err := findToken(module, token)
	if err != nil {
		return err
	}
	needsLogin, err := found.needsLogin(pin)
	if err != nil {
		return err
	}
	s := session{module: module}
	if s.handle, err = openSession(module, found.slot); err != nil {
		return err
	}
	if needsLogin {
		if err := s.logIn(pin); err != nil {
			return explain(err)
		}
	}
	if s.key, err = s.findKey(key); err != nil {
		return err
	}
	return use(s)
}

// loadModule loads and initializes a library.
func loadModule(library string) (*pkcs11.Ctx, error) {
	module := pkcs11.New(library)
	if module == nil {
		if _, err := os.Stat(library); err != nil {
			return nil, fail(exitUsage, "cannot load the library: %w", errors.Unwrap(err))
		}
		return nil, fail(exitUsage, "cannot load the library: check that it is a Cryptoki module for this "+
			"machine, and run ldd on it to find missing dependencies")
	}
	if err := module.Initialize(); err != nil {
		module.Destroy()
		return nil, fail(exitUnavailable, "the library failed to initialize; check its own configuration\n%w", err)
	}
	return module, nil
}

// openSession prefers a read-only session. Some tokens reject those, and others reject writable ones.
func openSession(module *pkcs11.Ctx, slot uint) (pkcs11.SessionHandle, error) {
	handle, readOnlyErr := module.OpenSession(slot, pkcs11.CKF_SERIAL_SESSION)
	if readOnlyErr == nil {
		return handle, nil
	}

	handle, err := module.OpenSession(slot, pkcs11.CKF_SERIAL_SESSION|pkcs11.CKF_RW_SESSION)
	if err != nil {
		return 0, fail(exitUnavailable, "can't open a session with the token\n%w", readOnlyErr)
	}
	return handle, nil
}

func (s session) findKey(label string) (pkcs11.ObjectHandle, error) {
	if err := s.module.FindObjectsInit(s.handle, []*pkcs11.Attribute{
		pkcs11.NewAttribute(pkcs11.CKA_CLASS, pkcs11.CKO_SECRET_KEY),
		pkcs11.NewAttribute(pkcs11.CKA_KEY_TYPE, pkcs11.CKK_AES),
		pkcs11.NewAttribute(pkcs11.CKA_LABEL, label),
	}); err != nil {
		return 0, explain(err)
	}
	keys, _, err := s.module.FindObjects(s.handle, 2)
	switch err = errors.Join(err, s.module.FindObjectsFinal(s.handle)); {
	case err != nil:
		return 0, explain(err)
	case len(keys) == 0:
		return 0, fail(exitNoKey, "no AES key has this label")
	case len(keys) > 1:
		return 0, fail(exitUsage, "several keys have this label")
	}
	return keys[0], nil
}

func (s session) encrypt(nonce, plaintext []byte) (nonceAfter, output []byte, err error) {
	params := pkcs11.NewGCMParams(nonce, nil, 8*tagSize)
	defer params.Free()
	if err := s.module.EncryptInit(s.handle, []*pkcs11.Mechanism{pkcs11.NewMechanism(pkcs11.CKM_AES_GCM, params)}, s.key); err != nil {
		return nil, nil, err
	}
	if output, err = s.module.Encrypt(s.handle, plaintext); len(nonce) > 0 { // otherwise there is no buffer to read
		nonceAfter = params.IV()
	}
	return nonceAfter, output, err
}

func (s session) decrypt(nonce, ciphertext []byte) ([]byte, error) {
	params := pkcs11.NewGCMParams(nonce, nil, 8*tagSize)
	defer params.Free()
	if err := s.module.DecryptInit(s.handle, []*pkcs11.Mechanism{pkcs11.NewMechanism(pkcs11.CKM_AES_GCM, params)}, s.key); err != nil {
		return nil, err
	}
	plaintext, err := s.module.Decrypt(s.handle, ciphertext)
	if errors.Is(err, pkcs11.Error(pkcs11.CKR_GENERAL_ERROR)) { // SoftHSM's answer to a wrong tag
		err = pkcs11.Error(pkcs11.CKR_ENCRYPTED_DATA_INVALID)
	}
	return plaintext, err
}

// explain gives a token's error an exit status and a first line in plain words. The server masks
// the error's own name, since it could be part of a key.
func explain(err error) error {
	code, _ := errors.AsType[pkcs11.Error](err)
	switch code {
	case pkcs11.CKR_PIN_INCORRECT, pkcs11.CKR_PIN_INVALID, pkcs11.CKR_PIN_LEN_RANGE, pkcs11.CKR_PIN_EXPIRED, pkcs11.CKR_PIN_LOCKED:
		return fail(exitDenied, "the PIN is wrong, expired or locked\n%w", err)
	case pkcs11.CKR_KEY_FUNCTION_NOT_PERMITTED:
		return fail(exitDenied, "the key may not encrypt and decrypt\n%w", err)
	case pkcs11.CKR_MECHANISM_INVALID, pkcs11.CKR_MECHANISM_PARAM_INVALID:
		return fail(exitUsage, "the token does not offer AES-GCM with these parameters\n%w", err)
	case pkcs11.CKR_ENCRYPTED_DATA_INVALID, pkcs11.CKR_ENCRYPTED_DATA_LEN_RANGE:
		return fail(exitRejected, "the input was wrapped with another key\n%w", err)
	case pkcs11.CKR_DEVICE_ERROR, pkcs11.CKR_DEVICE_REMOVED, pkcs11.CKR_TOKEN_NOT_PRESENT:
		return fail(exitUnavailable, "the token is not responding\n%w", err)
	}
	return fmt.Errorf("the token reports an error; run this command by hand to see all of it\n%w", err)
}
