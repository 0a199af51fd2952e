package nodetest

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/dpop"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/fairshare"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/oauth"
	"github.com/signet-kms/signet/kms/transit"
	"github.com/signet-kms/signet/test/harness/mockissuer"
	"github.com/signet-kms/signet/test/harness/testtier"
)

// duringEachWait runs an operation that must succeed, and makes it queue for every turn at the CPU. It calls during
// while the operation waits, with the number of the wait, starting at 1.
func duringEachWait(n *kmstest.Node, c *node.Call, during func(wait int), operation func() error) {
	n.T.Helper()
	limiter := fairshare.New(1)
	caller := c.CPU().Caller
	c.CPU().Limiter = limiter
	c.CPU().MaxWait = 0
	holder := &fairshare.Job{Limiter: limiter, Caller: caller}
	n.Succeeds(holder.Continue())

	result := make(chan error, 1)
	go func() { result <- operation() }()
	for wait := 1; ; wait++ {
		n.Eventually("the call waits or returns", func() bool { return limiter.Waiting()+len(result) > 0 })
		if len(result) > 0 {
			n.Succeeds(<-result)
			return
		}
		during(wait)

		next := &fairshare.Job{Limiter: limiter, Caller: caller}
		acquired := make(chan error, 1)
		go func() { acquired <- next.Continue() }()
		n.Eventually("another job waits behind the call", func() bool { return limiter.Waiting() == 2 })
		holder.Release()
		n.Succeeds(<-acquired)
		holder = next
	}
}

// wantNextAttemptToWaitForItsClient checks that only a disconnect stops the wait of another attempt at c's request.
func wantNextAttemptToWaitForItsClient(n *kmstest.Node, c *node.Call) {
	n.T.Helper()
	next, err := n.Core.BeginAt(n.T.Context(), c.Origin, node.BeginOptions{Previous: c})
	n.Succeeds(err)
	client, cancel := context.WithTimeout(n.T.Context(), 50*time.Millisecond)
	defer cancel()
	next.Client = client

	if err := kmstest.WithoutCPU(next).CPU().Continue(); !errors.Is(err, errs.ClientLeft) {
		n.T.Errorf("next attempt: got %v, want %v", err, errs.ClientLeft)
	}
}

func TestCPUWaitHasNoLimitAfterATokenUse(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	key := n.Key("slow", "ecdsa-p384")
	n.Grant(`path "transit/sign/slow" { capabilities = ["update"] }`)
	token, _ := n.Token(auth.TokenRequest{Policies: []string{"p"}, Uses: 1})

	c := n.Call(token, "POST", "transit/sign/slow")
	n.WantToOutwaitOverload(c, func() error {
		_, err := n.Transit.Sign(c, key, transit.SignOptions{}, helloItems(1), false)
		return err
	})
	wantNextAttemptToWaitForItsClient(n, c)
}

// boundLogin creates the issuer slow and its client shop, and returns tokens that are bound to the prover's key.
func boundLogin(n *kmstest.Node) (*dpop.Prover, wire.ConsentData) {
	n.T.Helper()
	ctx := n.T.Context()
	n.Issuer("slow", "ES384", "{}")
	definition := []byte(`{"scopes":["openid"]}`)
	_, err := n.JWT.WriteProfile(ctx, n.RootCall("jwt/issuers/slow/profiles/access"), "slow", "access", definition)
	n.Succeeds(err)
	n.Application("shop", wire.ApplicationRequest{})
	client := wire.OAuthClient{GrantTypes: []string{"refresh_token"}, Profiles: []string{"access"}, AuthMethod: "none"}
	client.DPoPBound = wire.BoolOf(true)
	_, err = n.OAuth.WriteClient(ctx, n.RootCall("jwt/issuers/slow/clients/shop"), "slow", "shop", client)
	n.Succeeds(err)

	prover, err := dpop.GenerateProver()
	n.Succeeds(err)
	consent := wire.ConsentRequest{ClientID: "shop", Subject: "ann", Audience: []string{"api"}, Scope: "openid"}
	consent.DPoPJKT = prover.Thumbprint()
	login, err := n.OAuth.Consent(ctx, n.RootCall("jwt/grant/slow/access"), "slow", "access", consent)
	n.Succeeds(err)
	return prover, login
}

func proofOf(n *kmstest.Node, prover *dpop.Prover, url, accessToken string, at time.Time) *jwt.Proof {
	n.T.Helper()
	text, err := prover.Prove(dpop.Claims{Method: "POST", URL: url, AccessToken: accessToken, IssuedAt: at})
	n.Succeeds(err)
	return &jwt.Proof{Request: dpop.Request{Proofs: []string{text}, Method: "POST", URL: url, AccessToken: accessToken}}
}

func TestCPUWaitHasNoLimitAfterAProofIsSpent(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	prover, login := boundLogin(n)
	c := n.Begin("POST", "jwt/token/slow", "127.0.0.1")
	n.Succeeds(n.AppRole.IdentifyClient(c, "slow", "shop", "", approle.UseToken))
	issuer, err := jwt.FindIssuer(c.View, "slow")
	n.Succeeds(err)

	request := &oauth.TokenRequest{GrantType: "refresh_token", RefreshToken: login.RefreshToken.Reveal()}
	request.Proof = *proofOf(n, prover, issuer.EndpointURL("token"), "", time.Now())
	_, err = request.Proof.Check(c) // the overload begins after this step
	n.Succeeds(err)

	n.WantToOutwaitOverload(c, func() error {
		_, err := n.OAuth.Token(t.Context(), c, "slow", request)
		return err
	})
	wantNextAttemptToWaitForItsClient(n, c)
}

func TestCPUWaitDoesNotHideExpiry(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("slow", "ES384", "{}")
	token := n.MustIssue("slow", "ann")

	c := n.RootCall("jwt/verify/slow")
	expire := func(int) {
		n.AdvanceTime(48 * time.Hour)
		n.Core.Refresh(c)
	}
	var verdicts []jwt.Verdict
	duringEachWait(n, c, expire, func() (err error) {
		verdicts, err = n.JWT.Verify(c, "slow", jwt.VerifyOptions{}, []string{token}, false)
		return err
	})
	if got := verdicts[0].Reason; got != "expired" {
		t.Errorf("the reason is %q, want expired", got)
	}
}

func TestCPUWaitForAProofDoesNotHideExpiry(t *testing.T) {
	t.Parallel()
	for _, endpoint := range []string{"authorize", "userinfo"} {
		t.Run(endpoint, func(t *testing.T) {
			n := kmstest.NewNode(t)
			prover, login := boundLogin(n)
			token := login.Token.Reveal()
			c := n.RootCall("jwt/" + endpoint + "/slow")
			issuer, err := jwt.FindIssuer(c.View, "slow")
			n.Succeeds(err)

			later := time.Now().Add(48 * time.Hour)
			proof := proofOf(n, prover, issuer.EndpointURL(endpoint), token, later)
			expire := func(wait int) {
				if wait == 2 { // the first wait is for the token's signature
					n.AdvanceTime(time.Until(later))
					n.Core.Refresh(c)
				}
			}

			var access jwt.Access
			duringEachWait(n, c, expire, func() error {
				if endpoint == "userinfo" {
					request := &jwt.UserInfoRequest{Presented: true, Token: token, Proof: proof}
					out, err := n.JWT.UserInfo(c, "slow", request)
					access = out.Access
					return err
				}
				request := &jwt.AuthorizeRequest{Presented: true, Token: token, Proof: proof}
				out, err := n.JWT.Authorize(c, "slow", request)
				access = out.Access
				return err
			})
			if access != jwt.Denied {
				t.Errorf("access is %v, want %v", access, jwt.Denied)
			}
		})
	}
}

func TestCPUWaitForASignatureWarningHappensOnce(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	key := n.Key("slow", "ecdsa-p384")
	signature, err := n.Sign(key)
	n.Succeeds(err)
	items := []transit.Item{{Input: kmstest.Field("another message"), Signature: signature}}

	c := n.RootCall("transit/verify/slow")
	waits := 0
	duringEachWait(n, c, func(int) { waits++ }, func() error {
		_, err := n.Transit.Verify(c, key, transit.SignOptions{}, items, false)
		return err
	})
	if waits != 2 {
		t.Errorf("the request waited %d times, want once for the result and once for the warning", waits)
	}
}

func TestCPUWaitLeavesABatchTimeToFetchKeys(t *testing.T) {
	testtier.SkipIfQuick(t, "it waits for two seconds")
	t.Parallel()
	for name, batch := range map[string]func(n *kmstest.Node, c *node.Call, token string) error{
		"verify": func(n *kmstest.Node, c *node.Call, token string) error {
			out, err := n.JWT.Verify(c, "corp", jwt.VerifyOptions{}, []string{token}, true)
			if err != nil {
				return err
			}
			return out[0].Err
		},
		"revoke": func(n *kmstest.Node, c *node.Call, token string) error {
			out, err := n.JWT.Revoke(n.T.Context(), c, "corp", []jwt.RevokeRequest{{Token: token}}, true)
			if err != nil {
				return err
			}
			return out[0].Err
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := kmstest.NewNode(t)
			provider := mockissuer.Start(t)
			_, err := n.JWT.WriteForeign(t.Context(), n.RootCall("jwt/foreign/corp"), "corp", wire.ForeignIssuer{
				Issuer:    []string{provider.URL},
				JWKSURL:   wire.StringOf(provider.URL + mockissuer.JWKSPath),
				JWKSCAPEM: wire.StringOf(provider.CA),
				Algs:      []string{"ES256", "RS256"},
				Audience:  []string{mockissuer.Audience},
				Subject:   wire.StringOf("corp:{{sub}}"),
				MaxTTL:    wire.DurationOf(time.Hour),
			})
			n.Succeeds(err)

			// Load the old keys without a request, because requests can cause only one fetch in 30 seconds.
			keys := n.JWT.ForeignKeys.Get(n.Core.Replica.View().Foreign("corp")).Keys
			n.Succeeds(keys.Check(t.Context()))
			provider.Rotate()
			token := provider.Token(nil)

			c := n.RootCall("jwt/" + name + "/corp")
			outlastKeyWait := func(wait int) {
				if wait == 1 {
					time.Sleep(2100 * time.Millisecond)
				}
			}
			duringEachWait(n, c, outlastKeyWait, func() error { return batch(n, c, token) })
		})
	}
}
