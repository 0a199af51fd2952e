package rest

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/testca"
)

const listedPeer, unlistedPeer = "10.0.0.5:1", "10.0.1.5:1"

func locate(p Proxies, peer string, header http.Header, own ...*x509.Certificate) (*Request, error) {
	p.Authorized = listedProxies()
	rq := &Request{Server: &Server{Config: Config{Proxies: p}}, HTTP: &http.Request{RemoteAddr: peer, Header: header, TLS: &tls.ConnectionState{PeerCertificates: own}}}
	return rq, rq.locateClient()
}

func TestEntriesOfForwardedFor(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		lines string // separated by |
		skips int
		want  string
		err   error
	}{
		{"192.0.2.1", 0, "192.0.2.1", nil},
		{"127.0.0.1,\t192.0.2.1 ", 0, "192.0.2.1", nil},
		{"127.0.0.1|192.0.2.1", 0, "192.0.2.1", nil},
		{`"garbage,,|x, 192.0.2.1`, 0, "192.0.2.1", nil},
		{"127.0.0.1, 192.0.2.1|192.0.2.2, unknown", 2, "192.0.2.1", nil},
		{"192.0.2.1:443", 0, "192.0.2.1", nil},
		{"::ffff:192.0.2.1", 0, "192.0.2.1", nil},
		{"[::FFFF:c000:201]:443", 0, "192.0.2.1", nil},
		{"2001:DB8:0::1", 0, "2001:db8::1", nil},
		{"[2001:db8::1]", 0, "2001:db8::1", nil},
		{"[2001:db8::1]:443", 0, "2001:db8::1", nil},
		{"fe80::1%text", 0, "fe80::1", nil},
		{"192.0.2.1", 1, "10.0.0.5", errTooFewHops},
		{"", 0, "10.0.0.5", errBadHop},
		{"127.0.0.1,", 0, "10.0.0.5", errBadHop},
		{"127.0.0.1|", 0, "10.0.0.5", errBadHop},
		{"127.0.0.1, unknown", 0, "10.0.0.5", errBadHop},
		{"127.0.0.1 192.0.2.1", 0, "10.0.0.5", errBadHop},
		{"192.0.2.01", 0, "10.0.0.5", errBadHop},
		{"192.0.2.1/32", 0, "10.0.0.5", errBadHop},
		{"localhost:80", 0, "10.0.0.5", errBadHop},
	} {
		header := http.Header{"X-Forwarded-For": strings.Split(c.lines, "|")}
		if rq, err := locate(Proxies{HopSkips: c.skips}, listedPeer, header); err != c.err || rq.Origin.Remote != c.want {
			t.Errorf("%+v: %s, %v", c, rq.Origin.Remote, err)
		}
		if rq, err := locate(Proxies{HopSkips: c.skips}, unlistedPeer, header); err != nil || rq.Origin.Remote != "10.0.1.5" {
			t.Errorf("%+v, not listed: %s, %v", c, rq.Origin.Remote, err)
		}
	}
}

func TestWhoMayForward(t *testing.T) {
	t.Parallel()
	header := http.Header{"X-Forwarded-For": {"192.0.2.1"}}
	for _, c := range []struct {
		p      Proxies
		peer   string
		header http.Header
		want   string
		err    error
	}{
		{Proxies{}, listedPeer, nil, "10.0.0.5", nil},
		{Proxies{}, "[::ffff:10.0.0.5]:1", header, "192.0.2.1", nil},
		{Proxies{}, "[fe80::1%eth0]:1", header, "192.0.2.1", nil},
		{Proxies{}, "pipe", header, "pipe", nil},
		{Proxies{RejectNotAuthorized: true}, unlistedPeer, header, "10.0.1.5", errUnlistedProxy},
		{Proxies{RejectNotAuthorized: true}, unlistedPeer, nil, "10.0.1.5", nil},
		{Proxies{RejectNotPresent: true}, unlistedPeer, nil, "10.0.1.5", errNotForwarded},
		{Proxies{RejectNotPresent: true}, listedPeer, nil, "10.0.0.5", errNotForwarded},
		{Proxies{RejectNotPresent: true, RejectNotAuthorized: true}, listedPeer, header, "192.0.2.1", nil},
	} {
		if rq, err := locate(c.p, c.peer, c.header); err != c.err || rq.Origin.Remote != c.want {
			t.Errorf("%+v: %s, %v", c, rq.Origin.Remote, err)
		}
	}
}

func TestCertificatesFromAProxy(t *testing.T) {
	t.Parallel()
	var certs []*x509.Certificate
	var inPEM, inBase64 []string
	for range 3 {
		cert := testca.SelfSigned(t, "")
		certs = append(certs, cert.Certificate)
		inBase64 = append(inBase64, base64.StdEncoding.EncodeToString(cert.Raw))
		inPEM = append(inPEM, cert.PEM())
	}
	own := certs[2:]
	for i, c := range []struct {
		decoders string
		lines    []string
		length   int
		err      error
	}{
		{"URL DER", []string{url.PathEscape(inPEM[0])}, 1, nil},
		{"url der", []string{url.QueryEscape(inPEM[0] + inPEM[1])}, 2, nil},
		{"BASE64", inBase64[:1], 1, nil},
		{"BASE64", []string{":" + inBase64[0] + ":, :" + inBase64[1] + ":"}, 2, nil},
		{"URL BASE64", []string{url.QueryEscape(inBase64[0] + "," + inBase64[1])}, 2, nil},
		{"BASE64 DER", []string{base64.StdEncoding.EncodeToString([]byte(inPEM[0]))}, 1, nil},
		{"BASE64", nil, 0, nil},
		{"BASE64", []string{""}, 0, nil},
		{"BASE64", []string{inBase64[0], ""}, 0, errTwoCertificates},
		{"BASE64", []string{"(null)"}, 0, errBadCertificate},
		{"BASE64", []string{"AAAA"}, 0, errBadCertificate},
		{"URL DER", inBase64[:1], 0, errBadCertificate},
	} {
		p, header := Proxies{CertHeader: "x-client-cert"}, http.Header{"X-Client-Cert": c.lines}
		for name := range strings.FieldsSeq(c.decoders) {
			p.CertDecoders = append(p.CertDecoders, CertDecoderNamed(name))
		}
		if rq, err := locate(p, listedPeer, header, own...); err != c.err || !slices.EqualFunc(rq.Origin.Certificates, certs[:c.length], (*x509.Certificate).Equal) {
			t.Errorf("case %d: %d certificates, %v", i, len(rq.Origin.Certificates), err)
		}
		if rq, err := locate(p, unlistedPeer, header, own...); err != nil || !slices.Equal(rq.Origin.Certificates, own) {
			t.Errorf("case %d: the header of an unlisted peer had an effect: %v", i, err)
		}
	}
	if rq, err := locate(Proxies{}, listedPeer, nil, own...); err != nil || rq.Origin.Certificates != nil {
		t.Errorf("the proxy's certificate counts as its client's: %v", err)
	}
}

// If the decoder skipped a damaged block, the next certificate would pass for the client's own.
func TestProxyHeaderWithDamagedPEMIsRejected(t *testing.T) {
	t.Parallel()
	decode := CertDecoderNamed("DER")
	block := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: []byte("der")}))

	if got, err := decode(block + block); got != "derder" {
		t.Errorf("an intact chain: got %q, %v", got, err)
	}

	for name, text := range map[string]string{
		"first dash lost":  block[1:] + block,
		"invalid base64":   strings.Replace(block, "\n", "\n!", 1) + block,
		"truncated":        block + block[:30],
		"line breaks lost": strings.ReplaceAll(block, "\n", " ") + "\n" + block,
	} {
		if _, err := decode(text); err == nil {
			t.Errorf("%s: the header was accepted", name)
		}
	}
}
