package auditquery_test

import (
	"testing"

	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/authstate"
)

func searchCall(n *kmstest.Node, token string) *node.Call {
	return n.Call(token, "GET", "sys/audit/search")
}

func takePlaces(n *kmstest.Node, token string, follows bool) (leave func()) {
	n.T.Helper()
	for range 4 {
		var err error
		leave, err = n.AuditQuery.Enter(searchCall(n, token), follows)
		n.Succeeds(err)
	}
	return leave
}

func TestSessionSharesThePlacesOfItsToken(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	session, _, err := n.Auth.OpenSession(t.Context(), n.RootCall("sys/console/session"), false)
	n.Succeeds(err)
	leave := takePlaces(n, session.Reveal(), false)
	_, err = n.AuditQuery.Search(t.Context(), searchCall(n, n.Root), "")
	wantError(t, err, errs.RateLimited, "already running")
	find(n, "follow=true")
	leave()
	find(n, "")
	takePlaces(n, n.Root, true)
	_, err = n.AuditQuery.Enter(searchCall(n, session.Reveal()), true)
	wantError(t, err, errs.RateLimited, "already follows")
}

func TestRelatedTokensTakeHalfOfThePlaces(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Grant(`path "auth/token/create" { capabilities = ["update"] }`)
	child := func(parent, tokenType string) string {
		token, _, err := n.Auth.CreateToken(t.Context(), n.Call(parent, "POST", "auth/token/create"), auth.TokenRequest{Type: tokenType})
		n.Succeeds(err)
		return token.Reveal()
	}
	var accessors []string
	for family := range 2 {
		first, info := n.Token(auth.TokenRequest{Policies: []string{"p"}})
		second := child(first, "")
		for _, token := range []string{first, second, child(second, ""), child(second, authstate.BatchType)} {
			takePlaces(n, token, true)
		}
		_, err := n.AuditQuery.Enter(searchCall(n, child(first, authstate.BatchType)), false)
		wantError(t, err, errs.RateLimited, "tokens of token "+info.Accessor)
		if accessors = append(accessors, info.Accessor); family == 0 {
			out, err := n.AuditQuery.Inventory(t.Context(), n.RootCall("sys/audit/inventory"), "")
			if err != nil || len(out.Searches) != 5 || out.Searches[0].Accessor != info.Accessor || out.Searches[0].Places != 4 {
				t.Errorf("%+v, %v", out.Searches, err)
			}
		}
	}
	_, err := n.AuditQuery.Search(t.Context(), searchCall(n, n.Root), "")
	for _, accessor := range accessors {
		wantError(t, err, errs.Busy, "4 by "+accessor)
	}
}
