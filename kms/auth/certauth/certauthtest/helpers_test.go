package certauthtest

import (
	"crypto/x509"
	"errors"
	"strings"
	"testing"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/mount"
	"github.com/signet-kms/signet/test/harness/testca"
)

type object = map[string]any

// fixture is a node with the method at auth/mtls, and a CA that no role trusts yet.
type fixture struct {
	*kmstest.Node
	ca *testca.Cert
}

func newFixture(t *testing.T) fixture {
	t.Parallel()
	f := fixture{kmstest.NewNode(t), testca.Root(t, "Root")}
	f.Succeeds(f.Mounts.Enable(t.Context(), f.RootCall("sys/auth/mtls"), mount.Ref{Kind: mount.AuthMethods, Path: "mtls"}, wire.EnableMountRequest{Type: wire.StringOf("cert")}))
	return f
}

func (f fixture) writeRole(name string, body object) (*node.Call, error) {
	var req wire.CertRoleRequest
	text, err := json.Marshal(body)
	f.Succeeds(errors.Join(err, json.Unmarshal(text, &req)))
	c := f.RootCall("auth/mtls/certs/" + name)
	return c, f.CertAuth.WriteRole(f.T.Context(), c, name, req)
}

// role writes a role, given as its certificate and pairs of field and value.
func (f fixture) role(name, certificate string, fields ...string) {
	f.T.Helper()
	body := object{"certificate": certificate}
	for i := 0; i < len(fields); i += 2 {
		body[fields[i]] = fields[i+1]
	}
	_, err := f.writeRole(name, body)
	f.Succeeds(err)
}

func (f fixture) writeCRL(name, text string) error {
	return f.CertAuth.WriteCRL(f.T.Context(), f.RootCall("auth/mtls/crls/"+name), name, wire.CRLRequest{CRL: wire.StringOf(text)})
}

func (f fixture) login(name string, chain []*x509.Certificate) (*node.Call, string, auth.TokenInfo, error) {
	c := f.Begin("POST", "auth/mtls/login", "127.0.0.1")
	c.Certificates, c.CertificateAsked = chain, true
	token, info, err := f.CertAuth.Login(f.T.Context(), c, wire.CertLoginRequest{Name: wire.StringOf(name)})
	if err != nil {
		if info.Accessor != "" {
			f.T.Errorf("the error %v comes with a token", err)
		}
		return c, "", info, err
	}
	return c, token.Reveal(), info, nil
}

// want logs in, and checks the rule that refuses it, or that none does if cause is "".
func (f fixture) want(cause, name string, chain []*x509.Certificate) (string, auth.TokenInfo) {
	f.T.Helper()
	c, token, info, err := f.login(name, chain)
	if c.RefusalFields["cause"] != cause || (err == nil) != (cause == "") || err != nil && !errors.Is(err, errs.LoginRefused) {
		f.T.Errorf("login to %q: %v, %v; want the cause %q", name, err, c.RefusalFields, cause)
	}
	return token, info
}

// wantRenewal checks that a renewal is refused with text, or succeeds if that is "".
func (f fixture) wantRenewal(text, token string, chain []*x509.Certificate) {
	f.T.Helper()
	c := f.Call(token, "POST", "auth/token/renew-self")
	c.Certificates = chain
	_, err := f.Auth.RenewToken(f.T.Context(), c, auth.TokenRef{Self: true}, 0)
	switch {
	case text == "":
		if err != nil {
			f.T.Errorf("renewal: got %v, want no error", err)
		}
	case !errors.Is(err, errs.TokenNotRenewable):
		f.T.Errorf("renewal: got %v, want %v", err, errs.TokenNotRenewable)
	case !strings.Contains(err.Error(), text):
		f.T.Errorf("renewal: got %q, want %q", err, text)
	}
}
