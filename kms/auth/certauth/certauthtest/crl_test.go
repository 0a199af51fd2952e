package certauthtest

import (
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/base64"
	"errors"
	"math/big"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/test/harness/testca"
)

// version1 returns an outdated CRL without a version or a signature, as DER in base64. Its issuer is a UTF8String.
func version1(t *testing.T, issuer string, revoked ...pkix.RevokedCertificate) string {
	type tbs struct {
		Signature              pkix.AlgorithmIdentifier
		Issuer                 pkix.RDNSequence
		ThisUpdate, NextUpdate time.Time
		Revoked                []pkix.RevokedCertificate
	}
	name := pkix.RDNSequence{{{Type: asn1.ObjectIdentifier{2, 5, 4, 3}, Value: asn1.RawValue{Tag: asn1.TagUTF8String, Bytes: []byte(issuer)}}}}
	der, err := asn1.Marshal(struct{ TBS tbs }{tbs{pkix.AlgorithmIdentifier{Algorithm: asn1.ObjectIdentifier{1, 2}}, name, time.Unix(0, 0), time.Unix(1, 0), revoked}})
	if err != nil {
		t.Fatal(err)
	}
	return base64.StdEncoding.EncodeToString(der)
}

func TestCRLMatchesByIssuerAndSerial(t *testing.T) {
	f := newFixture(t)
	other := testca.Root(t, "Other")
	f.role("web", f.ca.PEM()+other.PEM())
	seven := func(c *testca.Cert) { c.SerialNumber = big.NewInt(7) }
	revoked := f.ca.Client(t, "web", seven)
	for _, text := range []string{f.ca.CRL(t, revoked), version1(t, "ROOT", pkix.RevokedCertificate{SerialNumber: big.NewInt(7), RevocationTime: time.Unix(0, 0)})} {
		f.want("", "web", revoked.Chain())
		f.Succeeds(f.writeCRL("root", text))
		f.Succeeds(f.CertAuth.WriteConfig(t.Context(), f.RootCall("auth/mtls/config"), wire.CertConfigRequest{}))
		f.want("crls", "web", revoked.Chain())
		f.want("", "web", other.Client(t, "web", seven).Chain())
		f.want("", "web", f.ca.Client(t, "web").Chain())

		names, err := f.CertAuth.ListCRLs(f.RootCall("auth/mtls/crls"))
		f.Succeeds(err)
		read, err := f.CertAuth.ReadCRL(f.RootCall("auth/mtls/crls/root"), "root")
		if _, ok := read.Serials["7"]; err != nil || !ok || !slices.Equal(names, []string{"root"}) {
			t.Errorf("%v, %v, %v", names, read, err)
		}
		f.Succeeds(f.CertAuth.DeleteCRL(t.Context(), f.RootCall("auth/mtls/crls/root"), "root"))
	}
	if _, err := f.CertAuth.ReadCRL(f.RootCall("auth/mtls/crls/root"), "root"); !errors.Is(err, errs.NotFound) {
		t.Errorf("a deleted CRL: %v", err)
	}
}

func TestCRLReachesTheCAsAboveTheIssuer(t *testing.T) {
	f := newFixture(t)
	mid, otherRoot := f.ca.CA(t, "Mid"), testca.Root(t, "Other")
	issuing := mid.CA(t, "Issuing")
	sameKey := func(c *testca.Cert) { c.Key = mid.Key }
	expired := func(c *testca.Cert) { c.NotAfter = time.Now().Add(-time.Minute) }
	client, sibling := issuing.Client(t, "web"), f.ca.CA(t, "Sibling")
	f.Succeeds(f.writeCRL("root", f.ca.CRL(t, mid)))
	for name, c := range map[string]struct {
		cause string
		cas   []*testca.Cert
	}{
		"whole-chain":     {"crls", []*testca.Cert{issuing, mid, f.ca}},
		"reversed":        {"crls", []*testca.Cert{f.ca, mid, issuing}},
		"without-root":    {"crls", []*testca.Cert{issuing, mid}},
		"same-name":       {"crls", []*testca.Cert{issuing, mid, f.ca.CA(t, "Mid"), f.ca}},
		"expired-reissue": {"crls", []*testca.Cert{issuing, mid, f.ca.CA(t, "Mid", sameKey, expired), f.ca}},
		"cycle":           {"crls", []*testca.Cert{issuing, mid, issuing.CA(t, "Mid", sameKey)}},
		"reissued":        {"", []*testca.Cert{issuing, mid, f.ca.CA(t, "Mid", sameKey), f.ca}},
		"cross-signed":    {"", []*testca.Cert{issuing, mid, otherRoot.CA(t, "Mid", sameKey), otherRoot}},
		"issuer-alone":    {"", []*testca.Cert{issuing}}, // nothing in the role says that Mid is above it
	} {
		bundle := sibling.PEM()
		for _, ca := range c.cas {
			bundle += ca.PEM()
		}
		f.role(name, bundle)
		f.want(c.cause, name, client.Chain()[:1])
		f.want("", name, sibling.Client(t, "web").Chain())
	}
}

func TestCRLIsRefusedOrWarnedOf(t *testing.T) {
	f := newFixture(t)
	entry := pkix.RevokedCertificate{SerialNumber: new(big.Int).Lsh(big.NewInt(1), 150), RevocationTime: time.Unix(0, 0).UTC()}
	large, c := version1(t, "Root", slices.Repeat([]pkix.RevokedCertificate{entry}, 12000)...), f.RootCall("auth/mtls/crls/large")
	f.Succeeds(f.CertAuth.WriteCRL(t.Context(), c, "large", wire.CRLRequest{CRL: wire.StringOf(large)}))
	if len(c.Warned(errs.Normal)) != 1 || !strings.Contains(c.Warned(errs.Normal)[0], "out of date: its next update was due") {
		t.Errorf("warnings: %q", c.Warned(errs.Normal))
	}
	entry.Extensions = []pkix.Extension{{Id: asn1.ObjectIdentifier{2, 5, 29, 29}}}
	for text, want := range map[string]string{
		"": "failed to parse CRL", "ca.crl": "failed to parse CRL", f.ca.PEM(): "expected the text of a CRL", f.ca.CRL(t) + f.ca.CRL(t): "several PEM blocks", // Vault's text, which must not change
		version1(t, "Root", entry): "indirect CRL", large: "the limit is 448",
	} {
		if err := f.writeCRL("root", text); !errors.Is(err, errs.BadRequest) || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
	if err := f.writeCRL(f.Root, f.ca.CRL(t)); !errors.Is(err, errs.BadRequest) {
		t.Errorf("a token as the name: %v", err)
	}
}
