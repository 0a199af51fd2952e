package certauth

import (
	"crypto/x509"
	"encoding/asn1"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/external"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// nameConstraint is one of a role's lists of globs, with the names of a certificate that it is compared
// with. One match is enough, and an empty list admits all.
type nameConstraint struct {
	rule           string
	allowed, names []string
}

func nameConstraints(r *authstate.CertRule, cert *x509.Certificate) []nameConstraint {
	common := []string{cert.Subject.CommonName}
	var uris []string
	for _, uri := range cert.URIs {
		uris = append(uris, uri.String())
	}
	return []nameConstraint{
		{"allowed_names", r.Names, slices.Concat(common, cert.DNSNames, cert.EmailAddresses)},
		{"allowed_common_names", r.CommonNames, common},
		{"allowed_dns_sans", r.DNSNames, cert.DNSNames},
		{"allowed_email_sans", r.Emails, cert.EmailAddresses},
		{"allowed_uri_sans", r.URIs, uris},
		{"allowed_organizational_units", r.OrganizationalUnits, cert.Subject.OrganizationalUnit},
		{"allowed_organizations", r.Organizations, cert.Subject.Organization},
	}
}

func (c nameConstraint) check() error {
	allowed := func(name string) bool { return auth.AnyGlob(c.allowed, name) }
	if !slices.ContainsFunc(c.names, allowed) {
		return fmt.Errorf("the certificate has %q, and the role wants one of %q", c.names, c.allowed)
	}
	return nil
}

// checkConstraints returns the result of each constraint that the role has.
func checkConstraints(r *authstate.CertRule, cert *x509.Certificate) (checks []external.Check) {
	for _, c := range nameConstraints(r, cert) {
		if len(c.allowed) != 0 {
			checks = append(checks, resultOf(c.rule, c.check()))
		}
	}

	for _, entry := range r.RequiredExtensions {
		required, _ := readRequirement(entry)
		checks = append(checks, resultOf("required_extensions", required.check(cert)))
	}
	return checks
}

// requirement is an entry of required_extensions: "OID:GLOB" for an extension that is an ASN.1 string,
// or "hex:OID:GLOB" for the DER of any, in lower-case hex.
type requirement struct {
	oid, glob string
	hex       bool
}

func readRequirement(entry string) (r requirement, ok bool) {
	entry, r.hex = strings.CutPrefix(entry, "hex:")
	if r.oid, r.glob, ok = strings.Cut(entry, ":"); r.hex {
		r.glob = strings.ToLower(r.glob)
	}
	return r, ok && isOID(r.oid)
}

func (r requirement) check(cert *x509.Certificate) error {
	der, found := extension(cert, r.oid)
	if !found {
		return fmt.Errorf("the certificate has no extension %s", r.oid)
	}
	value := textOf(der)
	if r.hex {
		value = hex.EncodeToString(der)
	}
	if !auth.AnyGlob([]string{r.glob}, value) {
		return fmt.Errorf("the extension %s is %q, and the role wants %q", r.oid, value, r.glob)
	}
	return nil
}

func extension(cert *x509.Certificate, oid string) (der []byte, found bool) {
	for _, e := range cert.Extensions {
		if e.Id.String() == oid {
			return e.Value, true
		}
	}
	return nil, false
}

// textOf returns the ASN.1 string in der. As in Vault, any other type gives "".
func textOf(der []byte) (text string) {
	_, _ = asn1.Unmarshal(der, &text)
	return text
}
