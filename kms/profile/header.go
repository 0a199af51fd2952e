package profile

import (
	"bytes"
	"maps"
	"slices"

	"github.com/signet-kms/signet/client/jose"
)

// maxHeaderBytes limits the names and values of a profile's header members, taken together.
const maxHeaderBytes = 4 << 10

// headerMember is a further member of the protected header.
type headerMember struct {
	name  string
	value []byte // compact JSON; nil if the certificate supplies it
}

// whyNotInHeader explains why a profile cannot set a header member, or returns "". Case is ignored, as
// some parsers ignore it.
func whyNotInHeader(name string) string {
	switch foldName(name) {
	case "kid":
		return "can't be set in a profile; set it on the key version (signet issuer set-version --kid)"
	case "typ":
		return "can't be set here; use the profile's 'typ' field"
	}
	if err := jose.CheckHeaderName(name); err != nil {
		return err.Error()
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
		case jose.CertificateField(name) == nil:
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
			m.value = jose.CertificateField(m.name)(chain)
		}
		header = header.With(m.name, m.value)
	}
	return header
}
