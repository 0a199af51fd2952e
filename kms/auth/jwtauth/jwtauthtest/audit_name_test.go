package jwtauthtest

import (
	"errors"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/test/harness/mockissuer"
)

func TestRecordsOfChildTokensNameTheLogin(t *testing.T) {
	m := newMethod(t)
	m.Grant(`path "auth/token/create" { capabilities = ["update"] }`)
	m.role("r", jobRole(), object{"token_policies": "p"})
	child := func(parent, kind string) string {
		req := auth.TokenRequest{DisplayName: "bob", Type: kind, Meta: map[string]string{"login": "bob"}}
		token, _, err := m.Auth.CreateToken(t.Context(), m.Call(parent, "POST", "auth/token/create"), req)
		m.Succeeds(err)
		return token.Reveal()
	}
	login, name := m.login("r", m.issuer.Token(nil)).token, "ci-"+mockissuer.Subject
	for what, c := range map[string]struct{ token, want string }{
		"the login's token":         {login, ""},
		"a child":                   {child(login, ""), name},
		"a grandchild":              {child(child(login, ""), ""), name},
		"a batch token":             {child(login, authstate.BatchType), name},
		"a child of the root token": {child(m.Root, ""), ""},
	} {
		call := m.Call(c.token, "POST", "auth/token/create")
		_, _, _ = m.Auth.CreateToken(t.Context(), call, auth.TokenRequest{}) // a refusal has a record too
		m.Core.Reject(call.Origin, call, errs.BadRequest)
		records := m.RecordsOf(call)
		if len(records) < 2 {
			t.Fatalf("%s has the records %+v", what, records)
		}
		for _, r := range records {
			if r.Fields["login"] != c.want {
				t.Errorf("%s has the fields %v, want the login %q", what, r.Fields, c.want)
			}
		}
	}
}

func TestALongProjectPathIsNotAShare(t *testing.T) {
	m := newMethod(t)
	const project = "AcmeCorporation/PlatformEngineering/PaymentServices/SettlementGateway"
	m.role("r", jobRole(), object{"user_claim": "project_path", "claim_mappings": "project_path=project"})
	o := m.login("r", m.issuer.Token(object{"project_path": project}))
	if m.want("a long path", o, "", ""); o.info.DisplayName != "ci-"+project {
		t.Errorf("the token's name is %q", o.info.DisplayName)
	}
	o = m.login("r", m.issuer.Token(object{"project_path": m.Share}))
	if !errors.Is(o.err, errs.LoginRefused) || !strings.Contains(o.err.Error(), `"project"`) {
		t.Errorf("a share as a claim: %v", o.err)
	}
	m.want("a damaged share as a claim", m.login("r", m.issuer.Token(object{"project_path": m.Share[1:]})), "", "")
	if strings.Contains(string(m.AuditLog()), m.Share[30:60]) {
		t.Error("the audit log has a part of the share")
	}
}
