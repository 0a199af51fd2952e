package certauthtest

import (
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/test/harness/testca"
	"github.com/signet-kms/signet/test/harness/testtier"
)

func withURIs(uris ...string) testca.Change {
	return func(c *testca.Cert) {
		for _, text := range uris {
			uri, _ := url.Parse(text)
			c.URIs = append(c.URIs, uri)
		}
	}
}

// withEverything gives a certificate a name of each kind, a string extension and a numeric one.
func withEverything(c *testca.Cert) {
	withURIs("spiffe://acme/shop/web")(c)
	c.Subject.Organization, c.Subject.OrganizationalUnit = []string{"Acme"}, []string{"eu", "shop"}
	c.DNSNames, c.EmailAddresses, c.SerialNumber, c.SubjectKeyId = []string{"a.shop.example", "b.shop.example"}, []string{"web@acme.example"}, big.NewInt(258), []byte{1, 0xab}
	c.ExtraExtensions = []pkix.Extension{{Id: asn1.ObjectIdentifier{1, 2, 3, 4}, Value: []byte("\x0c\x05b:lue")}, {Id: asn1.ObjectIdentifier{1, 2, 3, 5}, Value: []byte{2, 1, 0x0a}}}
}

func TestConstraints(t *testing.T) {
	f := newFixture(t)
	chain := f.ca.Client(t, "Web", withEverything).Chain()
	for field, values := range map[string]struct{ admit, refuse []string }{
		"allowed_names":                {[]string{"Web", "b.*", "x,*@acme.example"}, []string{"web", "spiffe:*", "Acme"}},
		"allowed_common_names":         {[]string{"W*b", "*"}, []string{"We", "a.shop.example"}},
		"allowed_dns_sans":             {[]string{"*.example", "b.shop.example"}, []string{"Web", "shop.example"}},
		"allowed_email_sans":           {[]string{"*@acme.example"}, []string{"*@acme"}},
		"allowed_uri_sans":             {[]string{"spiffe://acme/*"}, []string{"spiffe://acme/shop", "spiffe://other/*"}},
		"allowed_organizational_units": {[]string{"shop"}, []string{"Acme"}},
		"allowed_organizations":        {[]string{"Acme"}, []string{"shop"}},
		"required_extensions":          {[]string{"1.2.3.4:b:*", "1.2.3.4:b:lue,hex:1.2.3.5:02010A", "1.2.3.5:*"}, []string{"1.2.3.4:red", "1.2.3.4:*,1.2.3.6:*", "hex:1.2.3.5:020101"}},
	} {
		for i, value := range slices.Concat(values.admit, values.refuse) {
			name, cause := fmt.Sprint(field, i), ""
			if i >= len(values.admit) {
				cause = field
			}
			f.role(name, f.ca.PEM(), field, value)
			f.want(cause, name, chain)
		}
	}
}

func TestTokenOfALogin(t *testing.T) {
	f := newFixture(t)
	f.role("web", f.ca.PEM(), "allowed_metadata_extensions", "1.2.3.4,1.2.3.6", "display_name", "shop")
	_, info := f.want("", " WEB ", f.ca.Client(t, "Web", withEverything).Chain())
	if id := info.Meta["authority_key_id"]; strings.ReplaceAll(id, ":", "") != fmt.Sprintf("%x", f.ca.SubjectKeyId) {
		t.Errorf("authority_key_id: %s", id)
	}
	want := map[string]string{
		"role_name": "web", "cert_name": "web", "common_name": "Web", "serial_number": "258", "subject_key_id": "01:ab",
		"authority_key_id": info.Meta["authority_key_id"], "spiffe_id": "spiffe://acme/shop/web", "1-2-3-4": "b:lue",
	}
	if !maps.Equal(info.Meta, want) || info.DisplayName != "mtls-shop" {
		t.Errorf("token: %+v", info)
	}
	if _, info = f.want("", "web", f.ca.Client(t, "", withURIs("spiffe://acme/db")).Chain()); info.Meta["spiffe_id"] != "spiffe://acme/db" {
		t.Errorf("without a common name: %v", info.Meta)
	}
	if _, info = f.want("", "web", f.ca.Client(t, "", withURIs("spiffe://acme/admin", "spiffe://acme/db")).Chain()); info.Meta["spiffe_id"] != "" {
		t.Errorf("with two ids: %v", info.Meta)
	}
}

func TestFailedLoginMakesNoToken(t *testing.T) {
	f := newFixture(t)
	middle := f.ca.CA(t, "Middle")
	f.role("web", f.ca.PEM())
	good := middle.Client(t, "web")
	hugeKey := *good.Certificate
	hugeKey.PublicKey = &rsa.PublicKey{N: new(big.Int).Lsh(big.NewInt(1), 8192), E: 3}
	forServers := func(c *testca.Cert) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} }
	expired := func(c *testca.Cert) { c.NotAfter = time.Now().Add(-time.Minute) }
	before := f.LastChange()
	for _, c := range []struct {
		cause string
		chain []*x509.Certificate
	}{
		{"client_certificate", nil},
		{"certificate", good.Chain()[:1]},
		{"certificate", testca.Root(t, "Root").Client(t, "web").Chain()},
		{"certificate", f.ca.Client(t, "no CA").Client(t, "web").Chain()},
		{"certificate", f.ca.CA(t, "Old", expired).Client(t, "web").Chain()},
		{"certificate", f.ca.CA(t, "Servers", forServers).Client(t, "web").Chain()},
		{"validity", f.ca.Client(t, "web", expired).Chain()},
		{"validity", f.ca.Client(t, "web", func(c *testca.Cert) { c.NotBefore = time.Now().Add(time.Hour) }).Chain()},
		{"key_usage", f.ca.Client(t, "web", forServers).Chain()},
		{"limits", slices.Repeat(good.Chain(), 4)},
		{"limits", f.ca.Client(t, strings.Repeat("x", 33<<10)).Chain()},
		{"limits", []*x509.Certificate{good.Certificate, &hugeKey}},
	} {
		f.want(c.cause, "web", c.chain)
		f.want(c.cause, "", c.chain)
	}
	f.want("role", "other", good.Chain())
	if f.LastChange() != before {
		t.Error("a refused login has written something")
	}
	f.want("", "web", good.Chain())
	f.want("", "web", f.ca.Client(t, "web", func(c *testca.Cert) { c.ExtKeyUsage = nil }).Chain())
}

// CVE-2024-2048, CVE-2025-6037.
func TestPinnedLeafIsComparedWhole(t *testing.T) {
	f := newFixture(t)
	pinned := f.ca.Client(t, "web")
	f.role("web", pinned.PEM()+f.ca.PEM())
	sameSerial := func(c *testca.Cert) { c.SerialNumber = pinned.SerialNumber }
	for _, name := range []string{"web", ""} {
		f.want("", name, pinned.Chain())
		f.want("certificate", name, f.ca.Client(t, "web", sameSerial).Chain())
		f.want("certificate", name, f.ca.Client(t, "admin", sameSerial, func(c *testca.Cert) { c.Key = pinned.Key }).Chain())
		f.want("certificate", name, pinned.Client(t, "web").Chain())
	}
	f.Succeeds(f.writeCRL("root", f.ca.CRL(t, pinned)))
	f.want("crls", "web", pinned.Chain())
}

func TestLoginWithoutANameFindsItsRole(t *testing.T) {
	f := newFixture(t)
	other, middle := testca.Root(t, "Other"), f.ca.CA(t, "Middle")
	pinned := f.ca.Client(t, "db")
	f.role("a", other.PEM(), "allowed_common_names", "web,mail")
	f.role("b", middle.PEM(), "allowed_common_names", "web")
	f.role("c", f.ca.PEM(), "allowed_common_names", "web,db")
	f.role("d", pinned.PEM())
	for role, cert := range map[string]*testca.Cert{"a": other.Client(t, "web"), "b": middle.Client(t, "web"), "c": f.ca.Client(t, "web"), "d": pinned} {
		if _, info := f.want("", "", cert.Chain()); info.Meta["cert_name"] != role {
			t.Errorf("the role is %q, want %q", info.Meta["cert_name"], role)
		}
	}
	// The CA of one role and the constraints of another make no login.
	if c, _, _, _ := f.login("", f.ca.Client(t, "mail").Chain()); c.RefusalFields["role"] != "mtls/c" || c.RefusalFields["cause"] != "allowed_common_names" {
		t.Errorf("refusal: %v", c.RefusalFields)
	}
}

func TestLoginWithoutANameTriesAtMost1000Roles(t *testing.T) {
	testtier.SkipIfQuick(t, "writes 1001 roles")
	f := newFixture(t)
	for i := range 1000 {
		f.role(fmt.Sprint("r", i), f.ca.PEM(), "allowed_common_names", fmt.Sprint("web", i))
	}
	chain := f.ca.Client(t, "web999").Chain()
	f.want("", "", chain)
	f.role("last", f.ca.PEM())
	f.want("role", "", chain)
	f.want("", "r999", chain)
}

// CVE-2025-6004.
func TestLoginLimitsIgnoreSpelling(t *testing.T) {
	f := newFixture(t)
	f.Application("shop", wire.ApplicationRequest{})
	f.role("web", f.ca.PEM(), "application", "shop")
	f.MustWriteQuota(kmstest.Quota{Name: "logins", Path: "auth/mtls/login", Per: "application", Rate: 1, Interval: time.Hour})
	chain := f.ca.Client(t, "web").Chain()
	f.want("", "web", chain)
	for _, name := range []string{"WEB", " web", ""} {
		if _, _, _, err := f.login(name, chain); !errors.Is(err, errs.RateLimited) {
			t.Errorf("%q: %v", name, err)
		}
	}
}

// CVE-2026-39388.
func TestRenewalNeedsTheLoginCertificate(t *testing.T) {
	f := newFixture(t)
	f.role("web", f.ca.PEM())
	own := f.ca.Client(t, "web")
	token, _ := f.want("", "web", own.Chain())
	f.wantRenewal("", token, own.Chain())
	f.wantRenewal("client certificate must be supplied", token, nil) // Vault's text, which must not change
	f.wantRenewal("not matching", token, f.ca.Client(t, "web").Chain())
	f.wantRenewal("not matching", token, f.ca.Client(t, "web", func(c *testca.Cert) { c.Key, c.SerialNumber = own.Key, own.SerialNumber }).Chain())
}

func TestRenewalJudgesTheCertificateAgain(t *testing.T) {
	t.Parallel()
	for _, unbound := range []bool{false, true} {
		t.Run(fmt.Sprint("disable_binding=", unbound), func(t *testing.T) {
			f := newFixture(t)
			f.Succeeds(f.CertAuth.WriteConfig(t.Context(), f.RootCall("auth/mtls/config"), wire.CertConfigRequest{DisableBinding: wire.BoolOf(unbound)}))
			f.role("web", f.ca.PEM())
			middle := f.ca.CA(t, "Middle")
			chain := middle.Client(t, "web").Chain()
			token, _ := f.want("", "web", chain)
			if unbound {
				chain = nil
			}
			f.Succeeds(f.writeCRL("root", f.ca.CRL(t, middle)))
			f.wantRenewal(`"crls"`, token, chain)
			f.Succeeds(f.CertAuth.DeleteCRL(t.Context(), f.RootCall("auth/mtls/crls/root"), "root"))
			f.wantRenewal("", token, chain)
			f.role("web", testca.Root(t, "Other").PEM())
			f.wantRenewal(`"certificate"`, token, chain)
			f.role("web", f.ca.PEM(), "allowed_common_names", "db")
			f.wantRenewal(`"allowed_common_names"`, token, chain)
			f.PassTime(25 * time.Hour)
			f.wantRenewal(`"validity"`, token, chain)
		})
	}
}

func TestExplanationListsEveryRule(t *testing.T) {
	f := newFixture(t)
	middle := f.ca.CA(t, "Middle")
	f.role("web", f.ca.PEM(), "allowed_common_names", "db", "allowed_dns_sans", "*.example", "allowed_organizations", "Other")
	for text, want := range map[string]string{
		middle.Client(t, "web", withEverything).PEM() + middle.PEM(): "+validity +key_usage +certificate +crls -allowed_common_names +allowed_dns_sans -allowed_organizations",
		"web.crt": "-client_certificate",
	} {
		out, err := f.CertAuth.Explain(t.Context(), f.RootCall("auth/mtls/explain"), wire.ExplainLoginRequest{Certificate: wire.StringOf(text)})
		f.Succeeds(err)
		var got []string
		for _, check := range out.Checks {
			got = append(got, map[bool]string{true: "+", false: "-"}[check.Passed]+check.Rule)
		}
		if out.Accepted || strings.Join(got, " ") != want {
			t.Errorf("%+v, want %s", out, want)
		}
	}
}

func TestClosedRoleAdmitsNobody(t *testing.T) {
	f := newFixture(t)
	f.role("a", f.ca.PEM())
	chain := f.ca.Client(t, "web").Chain()
	token, _ := f.want("", "", chain)
	f.CloseRole("auth/mtls/", "a")
	f.wantRenewal(`"closed"`, token, chain)
	if _, _, _, err := f.login("", chain); !errors.Is(err, errs.LoginDenied) {
		t.Errorf("login: %v", err)
	}
	f.role("b", f.ca.PEM())
	f.want("", "", chain) // it does not hide a later role
}
