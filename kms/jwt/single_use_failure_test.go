package jwt_test

import (
	"errors"
	"testing"

	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/policy"
)

func TestFailureAfterASingleUseIsAnUnknownOutcome(t *testing.T) {
	t.Parallel()
	for name, fail := range map[string]func(n *kmstest.Node){
		"the audit log fails": func(n *kmstest.Node) { n.Succeeds(n.Core.Audit.Close()) },
		"the node is sealed":  func(n *kmstest.Node) { n.Core.Replica.Sealing.Store(true) },
		"the caller's token is revoked": func(n *kmstest.Node) {
			c := n.RootCall("auth/token/revoke-self")
			n.Succeeds(n.Auth.RevokeToken(n.T.Context(), c, auth.TokenRef{Self: true}, false))
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := kmstest.NewNode(t)
			n.Issuer("acme", "", `{}`)
			c := n.RootCall("jwt/verify/acme")
			issuer, err := jwt.FindIssuer(c.View, "acme")
			n.Succeeds(err)
			token, err := jwt.SignedBy(issuer, nil, n.MustIssue("acme", "ann"))
			n.Succeeds(err)

			err = n.Core.Read(c, node.Operation{Name: "jwt/verify", Need: policy.Update}, func(*gate.Admission) error {
				_, err := jwt.ConsumeUse(n.JWT, c, issuer, token)
				n.Succeeds(err)
				fail(n)
				return nil
			})
			if !errors.Is(err, errs.OutcomeUnknown) {
				t.Errorf("got %v, want %v", err, errs.OutcomeUnknown)
			}
		})
	}
}
