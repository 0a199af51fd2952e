package certauth

import (
	"crypto/rsa"
	"crypto/x509"
	"encoding/asn1"
	"encoding/pem"
	"math/big"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/auth/external"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/test/harness/testca"
)

func failedRule(checks []external.Check) string {
	if failed := external.FirstFailure(checks); failed != nil {
		return failed.Rule
	}
	return ""
}

func TestCheckLeaf(t *testing.T) {
	t.Parallel()
	now := time.Unix(1000, 0)
	withKey := func(bits uint) func(*x509.Certificate) {
		return func(c *x509.Certificate) { c.PublicKey = &rsa.PublicKey{N: new(big.Int).Lsh(big.NewInt(1), bits-1)} }
	}
	withUsage := func(usage x509.ExtKeyUsage) func(*x509.Certificate) {
		return func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{usage} }
	}
	withSize := func(size int) func(*x509.Certificate) {
		return func(c *x509.Certificate) { c.Raw = make([]byte, size) }
	}
	unknownUsage := func(c *x509.Certificate) { c.UnknownExtKeyUsage = []asn1.ObjectIdentifier{{1, 2}} }

	for _, tc := range []struct {
		name   string
		length int
		change func(*x509.Certificate)
		want   string
	}{
		{"largest chain", maxChain, withSize(maxChainBytes / maxChain), ""},
		{"too many certificates", maxChain + 1, withSize(1), "limits"},
		{"too many bytes", 2, withSize(maxChainBytes/2 + 1), "limits"},
		{"largest RSA key", 1, withKey(maxRSABits), ""},
		{"larger RSA key", 1, withKey(maxRSABits + 1), "limits"},
		{"not yet valid", 1, func(c *x509.Certificate) { c.NotBefore = now.Add(time.Second) }, "validity"},
		{"expired", 1, func(c *x509.Certificate) { c.NotAfter = now.Add(-time.Second) }, "validity"},
		{"for clients", 1, withUsage(x509.ExtKeyUsageClientAuth), ""},
		{"for any use", 1, withUsage(x509.ExtKeyUsageAny), ""},
		{"for servers", 1, withUsage(x509.ExtKeyUsageServerAuth), "key_usage"},
		{"for an unknown use", 1, unknownUsage, "key_usage"},
	} {
		cert := &x509.Certificate{NotBefore: now, NotAfter: now}
		tc.change(cert)

		presented := slices.Repeat([]*x509.Certificate{cert}, tc.length)
		if got := failedRule(checkLeaf(presented, now)); got != tc.want {
			t.Errorf("%s: the failed rule is %q, want %q", tc.name, got, tc.want)
		}
	}
}

func TestJudge(t *testing.T) {
	t.Parallel()
	root := testca.Root(t, "Root")
	mid := root.CA(t, "Mid")
	client := mid.Client(t, "web")

	role := func(name, certificate string, commonNames ...string) *authstate.ExternalRole {
		rule := &authstate.CertRule{Certificate: certificate, CommonNames: commonNames}
		return &authstate.ExternalRole{Name: name, Cert: rule}
	}
	byRoot := role("root", root.PEM())
	byMid := role("mid", mid.PEM())
	pinning := role("pinning", client.PEM())
	pinningSibling := role("sibling", mid.Client(t, "web").PEM()+mid.PEM())
	otherCA := role("other", testca.Root(t, "Root").PEM())
	otherName := role("db", root.PEM(), "db")
	closed := role("closed", root.PEM())
	closed.Closed = true
	type roles = []*authstate.ExternalRole

	for _, tc := range []struct {
		name               string
		roles              roles
		revoked            *testca.Cert
		wantRole, wantRule string
	}{
		{"no roles", nil, nil, "", "certificate"},
		{"first of two", roles{byMid, byRoot}, nil, "mid", ""},
		{"a pin comes before a CA", roles{byRoot, pinning}, nil, "pinning", ""},
		{"another CA of the same name", roles{otherCA}, nil, "", "certificate"},
		{"a CA after a pin", roles{pinningSibling}, nil, "", "certificate"},
		{"a constraint fails", roles{otherCA, otherName, closed}, nil, "db", "allowed_common_names"},
		{"a later role has no constraint", roles{otherName, byRoot}, nil, "root", ""},
		{"a closed role is passed over", roles{closed, byRoot}, nil, "root", ""},
		{"a closed role is left to the shared rules", roles{closed}, nil, "closed", ""},
		{"revoked", roles{otherName, byRoot}, client, "db", "crls"},
		{"pinned and revoked", roles{pinning}, client, "pinning", "crls"},
		{"intermediate revoked", roles{byRoot}, mid, "root", "crls"},
		{"anchor revoked", roles{byMid}, mid, "mid", "crls"},
	} {
		var config *authstate.ExternalConfig
		if tc.revoked != nil {
			crl, _ := pem.Decode([]byte(tc.revoked.Parent.CRL(t, tc.revoked)))
			config = &authstate.ExternalConfig{Cert: &authstate.CertConfig{CRLs: map[string][]byte{"a": crl.Bytes}}}
		}

		v := new(Service).judge(config, tc.roles, client.Chain(), client.NotBefore.Add(time.Hour))
		gotRole := ""
		if v.role != nil {
			gotRole = v.role.Name
		}
		if gotRole != tc.wantRole {
			t.Errorf("%s: the role is %q, want %q", tc.name, gotRole, tc.wantRole)
		}
		if got := failedRule(v.checks); got != tc.wantRule {
			t.Errorf("%s: the failed rule is %q, want %q", tc.name, got, tc.wantRule)
		}
	}
}

func TestUnreadableCRLRejectsEveryChain(t *testing.T) {
	t.Parallel()
	client := testca.SelfSigned(t, "web")
	revoked := readRevocations(&authstate.CertConfig{CRLs: map[string][]byte{"a": []byte("damaged")}})

	if err := (anchors{pinned: client.Certificate}).checkRevoked(client.Chain(), revoked, time.Now()); err == nil {
		t.Error("a chain was accepted, although the damaged CRL may list it")
	}
}

func TestRenewalChain(t *testing.T) {
	t.Parallel()
	type chain = []*x509.Certificate
	root := testca.Root(t, "Root")
	mid := root.CA(t, "Mid")
	own := mid.Client(t, "web")
	alone := chain{own.Certificate}
	sibling := mid.Client(t, "web").Chain()
	sameKey := mid.Client(t, "web", func(c *testca.Cert) { c.Key = own.Key }).Chain()
	proof := proofOf(append(own.Chain(), root.Certificate))

	for _, tc := range []struct {
		name      string
		noBinding bool
		proof     []byte
		presented chain
		want      chain
		wantError string
	}{
		{"same certificate", false, proof, alone, alone, ""},
		{"no certificate", false, proof, nil, nil, "must be supplied"},
		{"same CA", false, proof, sibling, nil, "not matching"},
		{"same key", false, proof, sameKey, nil, "not matching"},
		{"no binding", true, proof, sibling, own.Chain(), ""},
		{"no binding, pinned", true, proofOf(alone), nil, alone, ""},
		{"no proof", true, nil, alone, nil, "wasn't stored"},
		{"damaged proof", true, proof[1:], alone, nil, "wasn't stored"},
	} {
		settings := authstate.CertConfig{NoBinding: tc.noBinding}
		got, err := renewalChain(&mounts.Mount{}, settings, tc.proof, tc.presented)

		if !slices.EqualFunc(got, tc.want, (*x509.Certificate).Equal) {
			t.Errorf("%s: got another chain, of %d certificates, than the %d wanted", tc.name, len(got), len(tc.want))
		}
		if (err != nil) != (tc.wantError != "") {
			t.Errorf("%s: got error %v, want %q", tc.name, err, tc.wantError)
		} else if err != nil && !strings.Contains(err.Error(), tc.wantError) {
			t.Errorf("%s: got error %q, want %q in it", tc.name, err, tc.wantError)
		}
	}
}
