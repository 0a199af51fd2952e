package transitcmd

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"fmt"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// requestTemplate returns a certificate request in PEM with a subject, which may be empty, and alternative names. The
// server takes nothing else from it, so a throwaway key signs it.
func requestTemplate(subject string, names []string) (string, error) {
	req, err := parseNames(subject, names)
	if err != nil {
		return "", err
	}
	_, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return "", err
	}
	der, err := x509.CreateCertificateRequest(rand.Reader, req, key)
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der})), err
}

// parseNames returns an unsigned request with the values of --subject and --san.
func parseNames(subject string, names []string) (*x509.CertificateRequest, error) {
	var req x509.CertificateRequest
	rdns, err := parseSubject(subject)
	if err != nil {
		return nil, err
	}
	if req.RawSubject, err = asn1.Marshal(rdns); err != nil {
		return nil, fmt.Errorf("--subject: %w", err)
	}
	for _, name := range names {
		switch uri, err := url.Parse(name); {
		case net.ParseIP(name) != nil:
			req.IPAddresses = append(req.IPAddresses, net.ParseIP(name))
		case err == nil && strings.Contains(name, "://"), err == nil && uri.Scheme == "urn":
			req.URIs = append(req.URIs, uri)
		case mailAddress.MatchString(name):
			req.EmailAddresses = append(req.EmailAddresses, name)
		case dnsName.MatchString(name):
			req.DNSNames = append(req.DNSNames, name)
		default:
			return nil, fmt.Errorf("--san %+q is not an ASCII DNS name, IP address, email address, or URI; omit any prefix such as \"DNS:\"", name)
		}
	}
	return &req, nil
}

var (
	dnsName     = regexp.MustCompile(`^(\*\.)?[\w-]+(\.[\w-]+)*$`)
	mailAddress = regexp.MustCompile(`^[\w.+-]+@[\w.-]+$`)
	// These match the parts of a name between commas, and between slashes. A backslash escapes.
	commaPart = regexp.MustCompile(`(?:\\.|[^\\,])+`)
	slashPart = regexp.MustCompile(`(?:\\.|[^\\/])+`)
	escaped   = regexp.MustCompile(`\\(.)`)
	// unread matches what another program would read as more than a value: the other separator or a plus in front of a
	// further attribute, quotes, and escaped hex digits.
	unread = regexp.MustCompile(`(?i)(^|[^\\])([,/+;]\s*(CN|O|OU|C|L|ST|DC)\s*=|"|\\[0-9a-f]{2})`)
)

// parseSubject reads a name as RFC 4514 writes it, CN=web,O=Acme, or as OpenSSL's -subj takes it, /O=Acme/CN=web.
// Those two are the same name: the first form begins with the last attribute.
func parseSubject(text string) (rdns pkix.RDNSequence, err error) {
	attributes := map[string]asn1.ObjectIdentifier{
		"CN": {2, 5, 4, 3}, "SERIALNUMBER": {2, 5, 4, 5}, "C": {2, 5, 4, 6}, "L": {2, 5, 4, 7}, "ST": {2, 5, 4, 8}, "STREET": {2, 5, 4, 9},
		"O": {2, 5, 4, 10}, "OU": {2, 5, 4, 11}, "DC": {0, 9, 2342, 19200300, 100, 1, 25}, "EMAILADDRESS": {1, 2, 840, 113549, 1, 9, 1},
	}
	parts := slashPart.FindAllString(text, -1)
	if !strings.HasPrefix(text, "/") {
		parts = commaPart.FindAllString(text, -1)
		slices.Reverse(parts)
	}
	for _, part := range parts {
		name, raw, _ := strings.Cut(part, "=")
		name, raw = strings.ToUpper(strings.TrimSpace(name)), strings.TrimSpace(raw)
		if attributes[name] == nil || raw == "" || unread.MatchString(raw) {
			return nil, fmt.Errorf(`--subject: %q is not one of CN, O, OU, C, L, ST, STREET, DC, serialNumber and emailAddress with a value; `+
				`write CN=web,O=Acme or /O=Acme/CN=web, and \ before a separator or a quote in a value`, part)
		}
		var value any = escaped.ReplaceAllString(raw, "$1")
		if name == "DC" || name == "EMAILADDRESS" { // RFC 5280, appendix A.1
			value = asn1.RawValue{Tag: asn1.TagIA5String, Bytes: []byte(value.(string))}
		}
		rdns = append(rdns, pkix.RelativeDistinguishedNameSET{{Type: attributes[name], Value: value}})
	}
	return rdns, nil
}
