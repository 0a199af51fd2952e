package main

import "github.com/miekg/pkcs11"

// maxListed limits the private keys or certificates in a list, because reading each label may take a round trip.
const maxListed = 2000

// labels returns the labels that lookUp knows: those of the private keys, and those of the certificates whose private
// keys have none.
func (s session) labels() ([]string, error) {
	keys, err := s.findAll(pkcs11.CKO_PRIVATE_KEY)
	if err != nil {
		return nil, err
	}

	var labels []string
	unlabeled := map[string]bool{} // by ID
	for _, key := range keys {
		a, err := s.read(key, pkcs11.CKA_LABEL)
		if err != nil {
			return nil, err
		}
		if label := a[pkcs11.CKA_LABEL]; label != nil {
			labels = append(labels, string(label))
			continue
		}

		a, err = s.read(key, pkcs11.CKA_ID)
		if err != nil {
			return nil, err
		}
		if id := a[pkcs11.CKA_ID]; id != nil {
			unlabeled[string(id)] = true
		}
	}
	if len(unlabeled) == 0 {
		return labels, nil
	}

	certificates, err := s.findAll(pkcs11.CKO_CERTIFICATE)
	if err != nil {
		return nil, err
	}
	for _, certificate := range certificates {
		a, err := s.read(certificate, pkcs11.CKA_ID, pkcs11.CKA_LABEL)
		if err != nil {
			return nil, err
		}
		if unlabeled[string(a[pkcs11.CKA_ID])] {
			labels = append(labels, string(a[pkcs11.CKA_LABEL]))
		}
	}
	return labels, nil
}

func (s session) findAll(class uint) ([]pkcs11.ObjectHandle, error) {
	found, err := s.search(maxListed+1, pkcs11.NewAttribute(pkcs11.CKA_CLASS, class))
	if len(found) > maxListed {
		return nil, unsupported.errorf("the token has more than %d keys or certificates; "+
			"list them with the vendor's tool", maxListed)
	}
	return found, err
}
