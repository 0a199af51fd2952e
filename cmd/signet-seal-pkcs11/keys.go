package main

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/miekg/pkcs11"
)

// The identifiers for EdDSA, which PKCS #11 3.0 added.
const (
	ckkEdwards = 0x40
	ckmEdDSA   = 0x1057
)

// maxMatches is how many objects with one label or ID are compared.
const maxMatches = 8

// A privateKey is an ECDSA, RSA, or EdDSA key in the token.
type privateKey struct {
	handle pkcs11.ObjectHandle
	kind   uint // CKA_KEY_TYPE
}

// find returns up to maxMatches objects of a class whose attribute has the given value.
func (s session) find(class, attribute uint, value any) ([]pkcs11.ObjectHandle, error) {
	return s.search(maxMatches, pkcs11.NewAttribute(pkcs11.CKA_CLASS, class), pkcs11.NewAttribute(attribute, value))
}

// search returns up to limit objects that have the attributes.
func (s session) search(limit int, template ...*pkcs11.Attribute) (found []pkcs11.ObjectHandle, err error) {
	if err := s.module.FindObjectsInit(s.handle, template); err != nil {
		return nil, err
	}

	for len(found) < limit { // a token may return fewer objects than it has
		var batch []pkcs11.ObjectHandle
		batch, _, err = s.module.FindObjects(s.handle, limit-len(found))
		if err != nil || len(batch) == 0 {
			break
		}
		found = append(found, batch...)
	}

	finalErr := s.module.FindObjectsFinal(s.handle)
	return found, cmp.Or(err, finalErr)
}

// attributes maps the types of an object's attributes to their values.
type attributes map[uint][]byte

func (a attributes) is(attribute uint, value any) bool {
	return bytes.Equal(a[attribute], pkcs11.NewAttribute(attribute, value).Value)
}

// read returns those of the attributes that the object has. It asks for each separately, because the binding returns
// nothing if one is missing.
func (s session) read(object pkcs11.ObjectHandle, wanted ...uint) (attributes, error) {
	found := attributes{}
	for _, attribute := range wanted {
		values, err := s.module.GetAttributeValue(s.handle, object, []*pkcs11.Attribute{{Type: attribute}})
		switch code := codeOf(err); {
		case code == pkcs11.CKR_ATTRIBUTE_TYPE_INVALID, code == pkcs11.CKR_ATTRIBUTE_SENSITIVE:
		case err != nil:
			return nil, err
		case len(values[0].Value) > 0:
			found[attribute] = values[0].Value
		}
	}
	return found, nil
}

// lookUp finds the one private key with a label, and caches it.
func (d *device) lookUp(s session, label string) (privateKey, error) {
	d.keys.Delete(label)

	found, err := s.find(pkcs11.CKO_PRIVATE_KEY, pkcs11.CKA_LABEL, label)
	if err == nil && len(found) == 0 {
		found, err = s.findByCertificate(label)
	}
	switch {
	case err != nil:
		return privateKey{}, err
	case len(found) == 0:
		return privateKey{}, keyNotFound.errorf("no private key has this label")
	case len(found) > 1:
		return privateKey{}, keyAmbiguous.errorf("several private keys have this label; give each its own label")
	}

	a, err := s.read(found[0], pkcs11.CKA_KEY_TYPE, pkcs11.CKA_SIGN, pkcs11.CKA_ALWAYS_AUTHENTICATE)
	kinds := []uint{pkcs11.CKK_EC, pkcs11.CKK_RSA, ckkEdwards}
	at := slices.IndexFunc(kinds, func(kind uint) bool { return a.is(pkcs11.CKA_KEY_TYPE, kind) })
	switch {
	case err != nil:
		return privateKey{}, err
	case at < 0:
		return privateKey{}, keyUnusable.errorf("it isn't an ECDSA, RSA, or Ed25519 key")
	case a.is(pkcs11.CKA_SIGN, false):
		return privateKey{}, keyUnusable.errorf("it isn't allowed to sign (CKA_SIGN)")
	case a.is(pkcs11.CKA_ALWAYS_AUTHENTICATE, true): // signing would fail as if the session had been lost
		return privateKey{}, keyUnusable.errorf("it requires the PIN for each signature (CKA_ALWAYS_AUTHENTICATE)")
	}

	key := privateKey{handle: found[0], kind: kinds[at]}
	d.hadKeys.Store(true)
	d.keys.Store(label, key)
	return key, nil
}

// findByCertificate returns the private keys that share their ID with a certificate that has the label, which is how
// Java's keytool names a key. It omits a key with a label of its own, because a certificate could otherwise bring any
// key under the device's key_prefix.
func (s session) findByCertificate(label string) ([]pkcs11.ObjectHandle, error) {
	certificates, err := s.find(pkcs11.CKO_CERTIFICATE, pkcs11.CKA_LABEL, label)
	if err != nil {
		return nil, err
	}

	var found []pkcs11.ObjectHandle
	for _, certificate := range certificates {
		a, err := s.read(certificate, pkcs11.CKA_ID)
		if err != nil {
			return nil, err
		}
		if a[pkcs11.CKA_ID] == nil {
			continue
		}

		keys, err := s.find(pkcs11.CKO_PRIVATE_KEY, pkcs11.CKA_ID, a[pkcs11.CKA_ID])
		if err != nil {
			return nil, err
		}
		for _, key := range keys {
			own, err := s.read(key, pkcs11.CKA_LABEL)
			if err != nil {
				return nil, err
			}
			if own[pkcs11.CKA_LABEL] == nil && !slices.Contains(found, key) {
				found = append(found, key)
			}
		}
	}
	return found, nil
}

func (d *device) describe(s session, label string) (*description, error) {
	key, err := d.lookUp(s, label)
	if err != nil {
		return nil, err
	}
	public, err := s.publicKey(key, label)
	if err != nil {
		return nil, err
	}
	a, err := s.read(key.handle, pkcs11.CKA_LOCAL, pkcs11.CKA_ALWAYS_SENSITIVE, pkcs11.CKA_NEVER_EXTRACTABLE)
	if err != nil {
		return nil, err
	}
	token, err := d.module.GetTokenInfo(d.slot)
	if err != nil {
		return nil, err
	}

	return &description{
		Public:           public,
		Local:            a.is(pkcs11.CKA_LOCAL, true),
		AlwaysSensitive:  a.is(pkcs11.CKA_ALWAYS_SENSITIVE, true),
		NeverExtractable: a.is(pkcs11.CKA_NEVER_EXTRACTABLE, true),
		Manufacturer:     token.ManufacturerID,
		Model:            token.Model,
		Serial:           token.SerialNumber,
	}, nil
}
