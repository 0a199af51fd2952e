package certauthtest

import (
	"strconv"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/test/harness/testca"
)

// wantWarning checks that a call's warnings have text, or that there are none if that is "".
func wantWarning(t *testing.T, c *node.Call, err error, text string) {
	t.Helper()
	if got := strings.Join(c.Warned(errs.Normal), "\n"); err != nil || (got == "") != (text == "") || !strings.Contains(got, text) {
		t.Errorf("got %v and %q, want %q", err, got, text)
	}
}

func TestUpdateThatWidensIsWarnedOf(t *testing.T) {
	f := newFixture(t)
	for text, body := range map[string]object{
		"":                                    {"allowed_dns_sans": "a.shop", "allowed_organizations": "acme"},
		"allowed_dns_sans is no longer bound": {"allowed_dns_sans": ""},
		`allowed_dns_sans now allows "*"`:     {"allowed_dns_sans": "*"},
		"1.2.3 is no longer bound":            {"required_extensions": "1.2.4:a"},
		`certificate now allows "CN=Other`:    {"certificate": f.ca.PEM() + testca.Root(t, "Other").PEM()},
	} {
		f.role("web", f.ca.PEM(), "allowed_dns_sans", "*.shop", "required_extensions", "1.2.3:a")
		c, err := f.writeRole("web", body)
		wantWarning(t, c, err, text)
	}
}

func TestEmptyConstraintNeedsAction(t *testing.T) {
	f := newFixture(t)
	for i, c := range []struct {
		body        object
		needsAction bool
	}{
		{object{"allowed_uri_sans": ""}, true},
		{object{"required_extensions": []string{}}, true},
		{object{"allowed_uri_sans": "", "allowed_dns_sans": "web"}, false},
		{object{}, false},
	} {
		c.body["certificate"] = f.ca.PEM()
		call, err := f.writeRole("r"+strconv.Itoa(i), c.body)
		if wantWarning(t, call, err, ""); (call.Warned(errs.NeedsAction) != nil) != c.needsAction {
			t.Errorf("case %d: NeedsAction is %t, with the warnings %q", i, call.Warned(errs.NeedsAction) != nil, call.Warned(errs.Minor, errs.NeedsAction))
		}
	}
}

func TestCRLThatFreesCertificatesIsWarnedOf(t *testing.T) {
	f := newFixture(t)
	a, b := f.ca.Client(t, "a"), f.ca.Client(t, "b")
	for _, step := range []struct{ name, crl, text string }{
		{"root", f.ca.CRL(t, a), ""},
		{"root", f.ca.CRL(t, a, b), ""},
		{"root", f.ca.CRL(t), "2 of the revoked certificates"},
		{"root", version1(t, "Root"), "older than the one that it replaces"},
		{"root", f.ca.CRL(t, a), ""},
		{"copy", f.ca.CRL(t, a), ""},
		{"root", "", ""},
		{"copy", "", "1 of the revoked certificates"},
	} {
		c := f.RootCall("auth/mtls/crls/" + step.name)
		if step.crl == "" {
			wantWarning(t, c, f.CertAuth.DeleteCRL(t.Context(), c, step.name), step.text)
		} else {
			wantWarning(t, c, f.CertAuth.WriteCRL(t.Context(), c, step.name, wire.CRLRequest{CRL: wire.StringOf(step.crl)}), step.text)
		}
	}
}
