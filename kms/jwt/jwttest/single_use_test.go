package jwttest

import (
	"errors"
	"sync"
	"testing"

	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/policy"
)

func TestSingleUseTokenIsActiveOnceUnderConcurrency(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{"scopes":["a"]}`)
	token := n.MustIssue("acme", "user:1")
	// A single-use verification that fails on audience, scope or type does not use up the token.
	for _, d := range []jwt.VerifyOptions{{SingleUse: true, Audience: "api://other"}, {SingleUse: true, Scope: "b"}, {SingleUse: true, Typ: "x/y"}} {
		if v := verdict(n, "acme", token, d); v.Active {
			t.Fatalf("%+v: %+v", d, v)
		}
	}
	var wg sync.WaitGroup
	verdicts := make([]jwt.Verdict, 64)
	for i := range verdicts {
		wg.Go(func() {
			out, err := n.JWT.Verify(n.RootCall("jwt/verify/acme"), "acme", jwt.VerifyOptions{SingleUse: true}, []string{token}, false)
			if err != nil {
				t.Error(err)
				return
			}
			verdicts[i] = out[0]
		})
	}
	wg.Wait()
	first := 0
	for _, v := range verdicts {
		if v.Active {
			first++
		} else if v.Reason != "replayed" || v.Claims != nil {
			t.Errorf("%+v", v)
		}
	}
	if first != 1 {
		t.Fatalf("%d of 64 were told that the token is active", first)
	}
	if reason(n, "acme", token) != "replayed" {
		t.Error("a used-up token is not reported as replayed without single_use")
	}
	mustRevoke(n, "acme", jwt.RevokeRequest{Token: token})
	if v := verdict(n, "acme", token, jwt.VerifyOptions{SingleUse: true}); v.Reason != "revoked" {
		t.Errorf("%+v", v)
	}
	if _, err := n.JWT.Verify(n.RootCall("jwt/verify/acme"), "acme", jwt.VerifyOptions{SingleUse: true}, []string{token, token}, true); !errors.Is(err, errs.Unsupported) {
		t.Errorf("single_use in a batch: %v", err)
	}
}

// If a single-use token cannot be marked as used, Verify returns an error instead of a verdict.
func TestVerifyFailsIfSingleUseCannotBeStored(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	token := n.MustIssue("acme", "user:1")
	c := n.RootCall("jwt/verify/acme")
	n.Core.Proposer.EndEpoch() // simulate lost leadership, so that Verify cannot record the token as used
	out, err := n.JWT.Verify(c, "acme", jwt.VerifyOptions{SingleUse: true}, []string{token}, false)
	if err == nil || out != nil {
		t.Fatalf("%+v %v", out, err)
	}
}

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
			tokens := []string{n.MustIssue("acme", "ann")}

			// The outer Read finishes the call after the failure.
			err := n.Core.Read(c, node.Operation{Name: "jwt/verify", Need: policy.Update}, func(*gate.Admission) error {
				_, err := n.JWT.Verify(c, "acme", jwt.VerifyOptions{SingleUse: true}, tokens, false)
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
