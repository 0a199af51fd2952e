package jwtauthtest

import (
	"encoding/json"
	"errors"
	"maps"
	"strings"
	"testing"

	jsonv2 "github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/jwtauth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/mount"
	"github.com/signet-kms/signet/test/harness/mockissuer"
)

type object = map[string]any

// method is a mount of the type jwt, and its issuer.
type method struct {
	*kmstest.Node
	*jwtauth.Service
	path   string
	issuer *mockissuer.Issuer
}

func newMethod(t *testing.T) *method {
	t.Parallel()
	return enable(kmstest.NewNode(t), "ci")
}

// enable mounts the method, and configures it by discovery.
func enable(n *kmstest.Node, name string) *method {
	m := &method{Node: n, Service: n.JWTAuth["jwt"], path: "auth/" + name + "/", issuer: mockissuer.Start(n.T)}
	n.Succeeds(n.Mounts.Enable(n.T.Context(), n.RootCall("sys/auth/"+name), mount.Ref{Kind: mount.AuthMethods, Path: name}, decode[wire.EnableMountRequest](object{"type": "jwt"})))
	m.configure(m.issuer.Config())
	return m
}

// decode reads the objects as a request's body. Later members replace earlier ones.
func decode[Req any](objects ...object) (req Req) {
	all := object{}
	for _, o := range objects {
		maps.Copy(all, o)
	}
	text, err := json.Marshal(all)
	if err = errors.Join(err, jsonv2.Unmarshal(text, &req)); err != nil {
		panic(err)
	}
	return req
}

func (m *method) tryConfig(body ...object) (warnings []string, err error) {
	c := m.RootCall(m.path + "config")
	err = m.WriteConfig(m.T.Context(), c, decode[wire.JWTAuthConfigRequest](body...))
	return c.Warned(errs.Normal), err
}

func (m *method) configure(body ...object) {
	m.T.Helper()
	_, err := m.tryConfig(body...)
	m.Succeeds(err)
}

func (m *method) tryRole(name string, body ...object) (warnings []string, err error) {
	c := m.RootCall(m.path + "role/" + name)
	err = m.Service.WriteRole(m.T.Context(), c, name, decode[wire.JWTRoleRequest](body...))
	return c.Warned(errs.Normal), err
}

// jobRole is a role that admits the issuer's default token.
func jobRole() object {
	return object{"role_type": "jwt", "user_claim": "sub", "bound_audiences": mockissuer.Audience, "bound_subject": mockissuer.Subject}
}

func (m *method) role(name string, body ...object) {
	m.T.Helper()
	_, err := m.tryRole(name, body...)
	m.Succeeds(err)
}

// outcome is the result of a login.
type outcome struct {
	call  *node.Call
	token string
	info  auth.TokenInfo
	err   error
}

func (m *method) login(role, jwt string) outcome {
	c := m.Begin("POST", m.path+"login", "127.0.0.1")
	token, info, err := m.Service.Login(m.T.Context(), c, wire.JWTLoginRequest{Role: wire.StringOf(role), JWT: wire.SecretOf(jwt)})
	return outcome{c, token.Reveal(), info, err}
}

// want checks that a login was accepted, or else refused for the cause with a text that contains told.
func (m *method) want(what string, o outcome, cause, told string) {
	m.T.Helper()
	switch got := o.call.RefusalFields; {
	case cause == "" && (o.err != nil || !m.Authenticates(o.token)):
		m.T.Errorf("%s: refused: %v: %v", what, o.err, got)
	case cause == "":
	case !errors.Is(o.err, errs.LoginRefused):
		m.T.Errorf("%s: got %v, want %v", what, o.err, errs.LoginRefused)
	case o.token != "":
		m.T.Errorf("%s: a rejected login returned a token", what)
	case got["cause"] != cause:
		m.T.Errorf("%s: got the cause %q, want %q", what, got["cause"], cause)
	case !strings.Contains(o.err.Error(), told):
		m.T.Errorf("%s: got %q, want %q", what, o.err, told)
	}
}
