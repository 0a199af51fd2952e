package profile

import (
	"bytes"
	"crypto/sha1"
	"crypto/sha256"
	"encoding/base64"
	"maps"
	"slices"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/rawjson"
)

// maxHeaderBytes limits the names and values of a profile's header members, taken together.
const maxHeaderBytes = 4 << 10

// headerMember is a further member of the protected header.
type headerMember struct {
	name  string
	value []byte // compact JSON; nil if the certificate supplies it
}

// certificateValue returns the function that derives a header member from a chain in DER (RFC 7515, sections
// 4.1.6 to 4.1.8), or nil for any other name.
func certificateValue(name string) func(chain [][]byte) any {
	encode := base64.RawURLEncoding.EncodeToString
	switch name {
	case "x5t":
		return func(chain [][]byte) any { sum := sha1.Sum(chain[0]); return encode(sum[:]) }
	case "x5t#S256":
		return func(chain [][]byte) any { sum := sha256.Sum256(chain[0]); return encode(sum[:]) }
	case "x5c":
		return func(chain [][]byte) any { return chain } // in padded base64, as JSON has bytes
	}
	return nil
}

// whyNotInHeader explains why a profile cannot set a header member, or returns "". Case is ignored, as
// some parsers ignore it.
func whyNotInHeader(name string) string {
	if !plainName(name) || len(name) > rawjson.MaxName {
		return "must be 1 to 256 characters of printable ASCII without spaces"
	}
	switch foldName(name) {
	case "alg":
		return "can't be set, because it comes from the signing key version"
	case "kid":
		return "can't be set in a profile; set it on the key version (signet issuer set-version --kid)"
	case "typ":
		return "can't be set here; use the profile's 'typ' field"
	case "crit", "b64", "enc", "zip":
		return "isn't allowed, because it changes how a verifier reads the token"
	case "jwk", "jku", "x5u":
		return "isn't allowed, because it would tell a verifier which key to trust"
	case "x5t", "x5t#s256", "x5c":
		if certificateValue(name) == nil {
			return "differs in case from x5t, x5t#S256 or x5c"
		}
	}
	return ""
}

func (r *Rules) compileHeader(p *Profile) error {
	size, folded := 0, map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(p.Header)) {
		refuse := func(why any) error { return profileError("header", "%s %v", showName(name), why) }
		if why := whyNotInHeader(name); why != "" {
			return refuse(why)
		}
		if size += len(name) + len(p.Header[name]); size > maxHeaderBytes {
			return profileError("header", "must not be longer than 4 KiB")
		}
		value, err := checkValue(p.Header[name])
		switch {
		case err != nil:
			return refuse(err)
		case folded[foldName(name)]:
			return refuse("appears twice, ignoring case")
		case bytes.Contains(value, []byte("{{")):
			return refuse("contains a template, but header values can't use templates")
		case certificateValue(name) == nil:
		case string(value) == "true":
			value = nil
		case string(value) == `"true"`, name == "x5c" && value.Kind() != '[', name != "x5c" && value.Kind() != '"':
			return refuse("must be true, without quotes, to take its value from the key's certificate")
		}
		folded[foldName(name)] = true
		r.header = append(r.header, headerMember{name, value})
	}
	return nil
}

// NeedsCertificate returns the name of a header member whose value comes from the certificate of the version
// that signs, or "".
func (r *Rules) NeedsCertificate() string {
	for _, m := range r.header {
		if m.value == nil {
			return m.name
		}
	}
	return ""
}

// Header returns the protected header of the tokens that a key version signs. chain is the version's
// certificates in DER, leaf first. It may be empty only if [Rules.NeedsCertificate] returns "".
func (r *Rules) Header(alg jose.Alg, kid string, chain [][]byte) jose.Protected {
	typ := r.typ
	if r.omits("typ") {
		typ = ""
	}
	if r.omits("kid") {
		kid = ""
	}
	header := jose.NewProtected(alg, kid, typ, "")
	for _, m := range r.header {
		if m.value == nil {
			m.value, _ = json.Marshal(certificateValue(m.name)(chain)) // base64 is always valid
		}
		header = header.With(m.name, m.value)
	}
	return header
}
