package auditquery_test

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

// Listing and replacing grants each hash the subject in their own way.
func TestSubjectIsFoundInRequestsAboutItsGrants(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	n.Application("shop", wire.ApplicationRequest{})
	client := wire.OAuthClient{GrantTypes: []string{wire.GrantRefreshToken}, Profiles: []string{"access"}, AuthMethod: wire.AuthNone, DPoPBound: wire.BoolOf(false)}
	_, err := n.OAuth.WriteClient(t.Context(), n.RootCall("x"), "acme", "shop", client)
	n.Succeeds(err)
	_, err = n.OAuth.Consent(t.Context(), n.RootCall("x"), "acme", "access", wire.ConsentRequest{ClientID: "shop", Subject: "ann", Audience: []string{"api"}})
	n.Succeeds(err)
	_, err = n.OAuth.ListGrants(n.RootCall("x"), "acme", wire.GrantsRequest{Subject: "ann"})
	n.Succeeds(err)
	_, err = n.OAuth.ReplaceGrant(t.Context(), n.RootCall("x"), "acme", wire.GrantRequest{ClientID: "shop", Subject: "ann", Scope: new("")})
	n.Succeeds(err)
	out, err := hash(n, "acme", "", "sub", "ann")
	n.Succeeds(err)
	for _, operation := range []string{"jwt/grant", "jwt/grants", "jwt/grant/replace"} {
		if len(find(n, "operation="+operation+"&hash="+strings.Join(out.Hashes, ",")).Records) == 0 {
			t.Errorf("no record of %s", operation)
		}
	}
}
