package kms

import "testing"

func TestAVerdictIsWithheldWhenItsTokenStopsBeingActive(t *testing.T) {
	t.Parallel()
	revoke := func(it JWTRevocation) func(*node, []string) {
		return func(n *node, _ []string) { n.mustRevoke("acme", it) }
	}
	redefine := func(definition string) func(*node, []string) {
		return func(n *node, _ []string) { n.profile("acme", "access", definition) }
	}
	for name, way := range map[string]struct {
		change        func(n *node, tokens []string)
		introspection error // which demands no profile
	}{
		"token": {func(n *node, tokens []string) {
			for _, token := range tokens {
				n.succeeds(n.revokedByClient(token))
			}
		}, ErrBusy},
		"subject": {revoke(JWTRevocation{Subject: "u"}), ErrBusy},
		"client":  {revoke(JWTRevocation{ClientID: "shop"}), ErrBusy},
		"block":   {func(n *node, _ []string) { n.block("shop", true) }, ErrBusy},
		"claims":  {redefine(`{"claims":{"forced":{"tenant":"other"}}}`), nil},
		"typ":     {redefine(`{"typ":"other+jwt"}`), nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := newNode(t)
			n.key("aes", "aes256-gcm96")
			n.issuer("acme", "", `{}`)
			n.profile("acme", "nested", `{"encrypt":{"transit_key":"aes","alg":"dir","enc":"A256GCM"}}`)
			shop := n.basicCall("jwt/sign/acme/access", AppRoleChange{})
			issue := func(profile string) string {
				out, err := n.SignJWT(shop, "acme", profile, []JWTRequest{{Subject: ptr("u"), Audience: []string{"a"}}}, nil, false)
				n.succeeds(err)
				return string(out[0].Token)
			}
			token, single, nested := issue("access"), issue("access"), issue("nested")
			d, calls := JWTDemand{Profile: "access"}, map[*Call]error{}
			call := func(verb string, want error) *Call {
				c := n.rootCall("jwt/" + verb + "/acme")
				calls[c] = want
				return c
			}
			_, err := n.VerifyJWT(call("verify", ErrBusy), "acme", d, []string{issue("access"), token}, true)
			n.succeeds(err)
			_, err = n.VerifyJWT(call("verify", ErrOutcomeUnknown), "acme", JWTDemand{Profile: "access", SingleUse: true}, []string{single}, false)
			n.succeeds(err)
			_, err = n.AuthorizeJWT(call("authorize", ErrBusy), "acme", &JWTQuestion{Demand: d, Presented: true, Token: token})
			n.succeeds(err)
			_, err = n.DecryptJWT(call("decrypt", ErrBusy), "acme", d, nested)
			n.succeeds(err)
			n.introspect(call("introspect", way.introspection), token, "")

			n.mustRevoke("acme", JWTRevocation{Subject: "another"})
			n.profile("acme", "access", `{"audience":["a"]}`)
			for c := range calls {
				n.wantConfirm(c, "changes that leave the token active", nil)
			}
			way.change(n, []string{token, single, nested})
			for c, want := range calls {
				n.wantConfirm(c, name, want)
			}
		})
	}
}

func TestARevocationTellsNothingToAnotherAudience(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	n.issuer("acme", "", `{}`)
	out, err := n.SignJWT(n.rootCall("jwt/sign/acme/access"), "acme", "access", []JWTRequest{{Subject: ptr("u"), Audience: []string{"a"}}}, nil, false)
	n.succeeds(err)
	c := n.basicCall("jwt/introspect/acme", AppRoleChange{})
	n.application("shop", ApplicationChange{Metadata: map[string]string{AudienceMetadata: "b"}})
	if answer := n.introspect(c, string(out[0].Token), ""); answer != `{"active":false}` {
		t.Fatal(answer)
	}
	n.mustRevoke("acme", JWTRevocation{Subject: "u"})
	n.wantConfirm(c, "a revocation", nil)
}
