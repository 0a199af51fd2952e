package jwttest

import (
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/jwt"
)

func TestAVerdictIsWithheldWhenItsTokenStopsBeingActive(t *testing.T) {
	t.Parallel()
	revoke := func(it jwt.RevokeRequest) func(*kmstest.Node, []string) {
		return func(n *kmstest.Node, _ []string) { mustRevoke(n, "acme", it) }
	}
	redefine := func(definition string) func(*kmstest.Node, []string) {
		return func(n *kmstest.Node, _ []string) { n.Profile("acme", "access", definition) }
	}
	for name, tc := range map[string]struct {
		change        func(n *kmstest.Node, tokens []string)
		introspection error // error expected from Introspect, which ignores profiles
	}{
		"token": {func(n *kmstest.Node, tokens []string) {
			for _, token := range tokens {
				n.Succeeds(revokedByClient(n, token))
			}
		}, errs.Busy},
		"subject": {revoke(jwt.RevokeRequest{Subject: "u"}), errs.Busy},
		"client":  {revoke(jwt.RevokeRequest{ClientID: "shop"}), errs.Busy},
		"block":   {func(n *kmstest.Node, _ []string) { n.Block("shop", true) }, errs.Busy},
		"claims":  {redefine(`{"claims":{"forced":{"tenant":"other"}}}`), nil},
		"typ":     {redefine(`{"typ":"other+jwt"}`), nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := kmstest.NewNode(t)
			n.Key("aes", "aes256-gcm96")
			n.Issuer("acme", "", `{}`)
			n.Profile("acme", "nested", `{"encrypt":{"transit_key":"aes","alg":"dir","enc":"A256GCM"}}`)
			shop := n.BasicCall("jwt/sign/acme/access", wire.AppRoleRequest{})
			issue := func(profile string) string {
				out, err := n.JWT.Sign(shop, "acme", profile, []jwt.SignRequest{{Subject: kmstest.Ptr("u"), Audience: []string{"a"}}}, nil, false)
				n.Succeeds(err)
				return string(out[0].Token)
			}
			token, single, nested := issue("access"), issue("access"), issue("nested")
			d, calls := jwt.VerifyOptions{Profile: "access"}, map[*node.Call]error{}
			call := func(verb string, want error) *node.Call {
				c := n.RootCall("jwt/" + verb + "/acme")
				calls[c] = want
				return c
			}
			_, err := n.JWT.Verify(call("verify", errs.Busy), "acme", d, []string{issue("access"), token}, true)
			n.Succeeds(err)
			_, err = n.JWT.Verify(call("verify", errs.OutcomeUnknown), "acme", jwt.VerifyOptions{Profile: "access", SingleUse: true}, []string{single}, false)
			n.Succeeds(err)
			_, err = n.JWT.Authorize(call("authorize", errs.Busy), "acme", &jwt.AuthorizeRequest{Options: d, Presented: true, Token: token})
			n.Succeeds(err)
			_, err = n.JWT.Decrypt(call("decrypt", errs.Busy), "acme", d, nested)
			n.Succeeds(err)
			n.Introspect(call("introspect", tc.introspection), token, "")

			mustRevoke(n, "acme", jwt.RevokeRequest{Subject: "another"})
			n.Profile("acme", "access", `{"audience":["a"]}`)
			for c := range calls {
				n.WantConfirm(c, "changes that leave the token active", nil)
			}
			tc.change(n, []string{token, single, nested})
			for c, want := range calls {
				n.WantConfirm(c, name, want)
			}
		})
	}
}

func TestRevocationLeaksNothingToOtherAudience(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	out, err := n.JWT.Sign(n.RootCall("jwt/sign/acme/access"), "acme", "access", []jwt.SignRequest{{Subject: kmstest.Ptr("u"), Audience: []string{"a"}}}, nil, false)
	n.Succeeds(err)
	c := n.BasicCall("jwt/introspect/acme", wire.AppRoleRequest{})
	n.Application("shop", wire.ApplicationRequest{Metadata: map[string]string{jwt.AudienceMetadata: "b"}})
	if answer := n.Introspect(c, string(out[0].Token), ""); answer != `{"active":false}` {
		t.Fatal(answer)
	}
	mustRevoke(n, "acme", jwt.RevokeRequest{Subject: "u"})
	n.WantConfirm(c, "a revocation", nil)
}
