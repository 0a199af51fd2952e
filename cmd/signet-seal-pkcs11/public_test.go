package main

import (
	"strings"
	"testing"

	"github.com/miekg/pkcs11"
)

func TestEd25519Encodings(t *testing.T) {
	t.Parallel()
	const name = "\x13\x0cedwards25519"
	point := "\x04\x20" + strings.Repeat("p", 30) // a bare point can begin like an OCTET STRING

	for _, c := range []struct {
		parameters, point string
		valid             bool
	}{
		{name, point, true},
		{"\x06\x03\x2b\x65\x70", "\x04\x20" + point, true},
		{"\x06\x09\x2b\x06\x01\x04\x01\xda\x47\x0f\x01", "\x03\x21\x00" + point, true},
		{"\x13\x0acurve25519", point, false},
		{"\x06\x03\x2b\x65\x71", point, false},
		{name, point + "p", false},
	} {
		spki, err := encodeEd25519(attributes{
			pkcs11.CKA_EC_PARAMS: []byte(c.parameters),
			pkcs11.CKA_EC_POINT:  []byte(c.point),
		})
		if got := strings.HasSuffix(string(spki), point); got != c.valid {
			t.Errorf("%x, %x: got %x and the error %v", c.parameters, c.point, spki, err)
		}
	}
}
