package main

import (
	"sync"
	"time"

	"github.com/miekg/pkcs11"
)

// randomInterval limits the requests for random bytes, because each failed signature causes a probe, and a cloud KMS
// has a quota for them.
const randomInterval = time.Second

// probe checks that the token responds and that the login is valid. It also forgets the labels, in case one has moved
// to another key.
func (d *device) probe(s session) error {
	d.keys.Clear()

	info, err := s.module.GetSessionInfo(s.handle)
	if err != nil {
		return err
	}
	loggedOut := info.State == pkcs11.CKS_RO_PUBLIC_SESSION || info.State == pkcs11.CKS_RW_PUBLIC_SESSION
	if d.usesLogin && loggedOut {
		return sessionLost.errorf("the token has ended the login")
	}

	// Libraries answer some of these calls from memory, but few do so for both a search and random bytes.
	found, err := s.search(1,
		pkcs11.NewAttribute(pkcs11.CKA_CLASS, pkcs11.CKO_PRIVATE_KEY), pkcs11.NewAttribute(pkcs11.CKA_SIGN, true))
	switch {
	case err != nil:
		return err
	case len(found) > 0:
		d.hadKeys.Store(true)
	case d.hadKeys.Load():
		// Once SoftHSM has failed to read its directory, it shows an empty token until it is loaded again.
		return sessionLost.errorf("the token no longer shows any signing keys")
	}
	return d.random.check(s)
}

// A randomCheck asks a token for random bytes, which uses no key.
type randomCheck struct {
	mu       sync.Mutex
	offered  bool // false if the token has no generator, or this user may not use it
	passedAt time.Time
}

// learn finds out whether the token offers random bytes. Call it once, after the login.
func (c *randomCheck) learn(s session) {
	c.offered = s.generateRandom() == nil
}

func (c *randomCheck) check(s session) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.offered || time.Since(c.passedAt) < randomInterval {
		return nil
	}

	if err := s.generateRandom(); err != nil {
		return unreachable.errorf("the token is not responding (%w)", err)
	}
	c.passedAt = time.Now()
	return nil
}

func (s session) generateRandom() error {
	_, err := s.module.GenerateRandom(s.handle, 16)
	return err
}
