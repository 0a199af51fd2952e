package jose

import (
	"errors"

	"github.com/go-json-experiment/json/jsontext"
)

// JWKS is a set of public keys for one verifier.
type JWKS struct {
	Keys []*JWK
}

// Entry is one key in a set: its parameters and its raw JSON.
type Entry struct {
	Params
	Raw []byte
}

// SplitJWKS returns the JSON of each key in a set, without checking the keys. It returns false unless
// raw is one JSON object in UTF-8, with distinct names and the array "keys".
//
// It is for callers who need other limits or rules than [ParseJWKS] has. They must limit the size of raw.
func SplitJWKS(raw []byte) (keys [][]byte, ok bool) {
	isArray := false
	ok, _ = readObject(raw, len(raw), func(name []byte, value jsontext.Value) error {
		if string(name) == "keys" {
			isArray = readArray(value, len(raw), func(item jsontext.Value) bool {
				keys = append(keys, item.Clone())
				return true
			})
		}
		return nil
	})
	if !ok || !isArray {
		return nil, false
	}
	return keys, true
}

// ReadJWKS parses the parameters of every key in a set, including private and symmetric keys. It
// does not load the key material. Keys with an unsupported type or algorithm are skipped (RFC 7517,
// section 5).
//
// It returns ErrJWK if "keys" is missing, a key is inconsistent or a kid is duplicated. It also
// rejects a mix of symmetric and asymmetric keys, because a public key could then be used as an
// HMAC secret.
func ReadJWKS(raw []byte) ([]Entry, error) {
	if len(raw) > MaxJWKS {
		return nil, badJWK("the set is longer than 256 KiB")
	}
	if !withinDepth(raw, maxJWKDepth+2) {
		return nil, badJWK("the set is nested too deeply")
	}
	keys, ok := SplitJWKS(raw)
	if !ok || len(keys) > maxJWKs {
		return nil, badJWK("the JWKS must be one JSON object in UTF-8, without duplicate fields, and with an array " +
			"of at most 100 keys")
	}
	var entries []Entry
	for _, key := range keys {
		switch p, err := ReadJWK(key); {
		case errors.Is(err, ErrUnsupportedKey):
		case err != nil:
			return nil, err
		default:
			entries = append(entries, Entry{Params: *p, Raw: key})
		}
	}
	return entries, checkSet(entries)
}

func checkSet(entries []Entry) error {
	kids := make(map[string]bool, len(entries))
	for _, e := range entries {
		switch {
		case e.KID != "" && kids[e.KID]:
			return badJWK("two keys in the set have the same kid")
		case (e.KTY == KtyOct) != (entries[0].KTY == KtyOct):
			return badJWK("the JWKS mixes symmetric and asymmetric keys")
		}
		kids[e.KID] = true
	}
	return nil
}

// ParseJWKS parses a set of public keys under the rules of ReadJWKS and ParseJWK. An invalid set
// yields ErrJWK. A set that contains a private key yields ErrPrivateMember.
func ParseJWKS(raw []byte) (*JWKS, error) {
	entries, err := ReadJWKS(raw)
	if err != nil {
		return nil, err
	}
	set := &JWKS{}
	for _, e := range entries {
		k, err := ParseJWK(e.Raw)
		switch {
		case errors.Is(err, ErrUnsupportedKey): // skip keys on unsupported curves
		case err != nil:
			return nil, err
		default:
			set.Keys = append(set.Keys, k)
		}
	}
	return set, nil
}

// Find returns the key with the given kid, or nil. An empty kid matches nothing, because a token
// must name its key.
func (s *JWKS) Find(kid string) *JWK {
	for _, k := range s.Keys {
		if kid != "" && k.KID == kid {
			return k
		}
	}
	return nil
}

// AppendJWKS appends a JWK set with the given keys to dst, in order. Each key must be JSON from
// PublicJWK.
func AppendJWKS(dst []byte, keys ...[]byte) []byte {
	dst = append(dst, `{"keys":[`...)
	for i, k := range keys {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(dst, k...)
	}
	return append(dst, "]}"...)
}
