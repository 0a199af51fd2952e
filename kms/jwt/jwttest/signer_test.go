package jwttest

import (
	"testing"

	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/profile"
)

// A Signer needs a Pass to sign with this issuer's key. The Pass opens one Signer, which signs nothing
// once it is closed.
func TestASignerNeedsItsPass(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	n.Issuer("other", "", `{}`)
	admit := func(action pass.Action, do func(*node.Call, *gate.Admission)) {
		c := n.RootCall("jwt/sign/acme/access")
		op := jwt.SignOperation(c, "jwt/sign", "acme", func() string { return "access" })
		op.Action = action
		n.Succeeds(n.Core.Read(c, op, func(a *gate.Admission) error { do(c, a); return nil }))
	}
	refused := func(what string, c *node.Call, a *gate.Admission, issuer string) {
		if _, signer, err := n.JWT.OpenSigner(c, a, issuer); err == nil || signer != nil {
			t.Errorf("%s opened a signer", what)
		}
	}
	admit(pass.Verify, func(c *node.Call, a *gate.Admission) { refused("a Pass to verify", c, a, "acme") })
	admit(pass.Sign, func(c *node.Call, a *gate.Admission) { refused("the Pass of another issuer", c, a, "other") })
	admit(pass.Sign, func(c *node.Call, a *gate.Admission) {
		refused("no Pass", c, &gate.Admission{}, "acme")
		_, signer, err := n.JWT.OpenSigner(c, a, "acme")
		n.Succeeds(err)
		refused("a used Pass", c, a, "acme")
		w, err := signer.ForCaller(a, "access")
		n.Succeeds(err)
		q := &profile.Request{Subject: "user:1", Audience: []string{"api://orders"}}
		_, err = w.Mint(a, q, w.Now())
		n.Succeeds(err)
		signer.Close()
		if out, err := w.Mint(a, q, w.Now()); err == nil || out.Token != nil {
			t.Error("a closed signer signed")
		}
	})
}
