package certauthtest

import (
	"crypto/x509"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/test/harness/testca"
)

func TestRoleIsRefusedOrWarnedOf(t *testing.T) {
	f := newFixture(t)
	const key = "-----BEGIN PRIVATE KEY-----\nc2VjcmV0\n-----END PRIVATE KEY-----\n"
	client := f.ca.Client(t, "web").PEM()
	for _, c := range []struct{ field, value, refusal, warning string }{
		{"certificate", "", "failed to parse certificate", ""}, // Vault's text, which must not change
		{"certificate", "ca.pem", "not the name of a file", ""},
		{"certificate", f.ca.PEM() + key, "PEM block 2 is not a valid certificate", ""},
		{"certificate", f.ca.PEM() + client[:100], "complete certificates", ""},
		{"certificate", f.ca.PEM() + client, "a role of its own", ""},
		{"certificate", strings.Repeat(f.ca.PEM(), 200), "more than 64 KiB", ""},
		{"certificate", f.ca.Client(t, "web", func(c *testca.Cert) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} }).PEM(), "TLS client authentication", ""},
		{"certificate", f.ca.CA(t, "Old", func(c *testca.Cert) { c.NotAfter = time.Now().Add(-time.Minute) }).PEM(), "", "expired at"},
		{"certificate", "\ufeff" + strings.ReplaceAll(f.ca.PEM(), "\n", `\n`), "", "accepts every client certificate"},
		{"display_name", strings.Repeat("x", 257), "limited to 256 bytes", ""},
		{"display_name", f.Root, "looks like a token", ""},
		{"allowed_names", f.Root, "looks like a token", ""},
		{"allowed_names", strings.Repeat("x,", 129), "at most 128 entries", ""},
		{"allowed_names", "spiffe://acme/web", "", "ID in allowed_uri_sans"},
		{"allowed_metadata_extensions", "1-2-3", "is not an OID", ""},
		{"required_extensions", "1.2.3", "neither OID:VALUE", ""},
		{"required_extensions", "hex:1.02.3:00", "neither OID:VALUE", ""},
	} {
		body := object{"certificate": f.ca.PEM()}
		body[c.field] = c.value
		call, err := f.writeRole("web", body)
		switch {
		case c.refusal == "":
			if err != nil {
				t.Errorf("%s: got %v, want no error", c.field, err)
			}
		case !errors.Is(err, errs.BadRequest):
			t.Errorf("%s: got %v, want %v", c.field, err, errs.BadRequest)
		case !strings.Contains(err.Error(), c.refusal):
			t.Errorf("%s: got %q, want %q", c.field, err, c.refusal)
		case strings.Contains(err.Error(), "c2VjcmV0"):
			t.Errorf("%s: the error quotes the secret: %v", c.field, err)
		}
		if got := strings.Join(call.Warned(), "; "); !strings.Contains(got, c.warning) {
			t.Errorf("%s: warnings %q, want %q", c.field, got, c.warning)
		}
	}
	if _, err := f.writeRole("web", object{"allowed_dns_sans": []string{" "}}); !errors.Is(err, errs.BadRequest) {
		t.Errorf("a blank entry: %v", err)
	}
}

func TestRoleKeepsWhatAWriteLeavesOut(t *testing.T) {
	f := newFixture(t)
	f.role("web", f.ca.PEM(), "allowed_common_names", "b,a", "allowed_dns_sans", "x")
	_, err := f.writeRole("web", object{"allowed_dns_sans": ""})
	f.Succeeds(err)
	r, err := f.CertAuth.ReadRole(f.RootCall("auth/mtls/certs/web"), "web")
	if err != nil || r.Certificate != f.ca.PEM() || r.DisplayName != "web" || !slices.Equal(r.AllowedCommonNames, []string{"b", "a"}) || r.AllowedDNSSANs != nil {
		t.Errorf("%+v, %v", r, err)
	}
}

// CVE-2024-2660. Terraform always sends ocsp_enabled.
func TestOCSPIsCheckedOrRefused(t *testing.T) {
	f := newFixture(t)
	if _, err := f.writeRole("web", object{"certificate": f.ca.PEM(), "ocsp_enabled": true}); !errors.Is(err, errs.Unsupported) || !strings.Contains(err.Error(), "auth/mtls/crls/NAME") {
		t.Errorf("ocsp_enabled: %v", err)
	}
	f.role("web", f.ca.PEM(), "ocsp_enabled", "false")
	for name, value := range (object{
		"ocsp_max_retries": -1, "ocsp_servers_override": []string{""}, "ocsp_ca_certificates": "BEGIN PRIVATE KEY",
		"ocsp_this_update_max_age": "900000h", "alias_metadata": object{"a": strings.Repeat("a ", 1<<14)},
	}) {
		if _, err := f.writeRole("web", object{name: value}); errs.Field(err) != name {
			t.Errorf("%s: %v", name, err)
		}
	}
	err := f.CertAuth.WriteCRL(t.Context(), f.RootCall("auth/mtls/crls/a"), "a", wire.CRLRequest{URL: wire.StringOf("https://ca.example/crl")})
	if !errors.Is(err, errs.Unsupported) {
		t.Errorf("a CRL's url: %v", err)
	}
}
