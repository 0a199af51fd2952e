package node

import (
	"testing"

	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// Below feature level 2, a limited-use token is deleted as soon as its uses run out. Writes made
// with such a token are therefore authorized by its parent token.
func TestWriteAuthorityOfLimitedUseToken(t *testing.T) {
	t.Parallel()
	older, now := &replica.View{State: state.New()}, &replica.View{State: state.New()}
	now.Membership.Level = exhaustedLevel
	of := func(v *replica.View, tok *authstate.Token, counted bool) string {
		return string((&Call{View: v, Token: tok, UseConsumed: counted}).Authority())
	}
	child := &authstate.Token{Hash: []byte("child"), Parent: []byte("parent")}
	if of(older, nil, false) != "" || of(older, child, false) != "child" || of(older, child, true) != "parent" {
		t.Error("wrong Authority below feature level 2")
	}
	// From feature level 2, Authority returns the token itself, even if it is no longer in the
	// state.
	if of(now, child, false) != "child" || of(now, child, true) != "child" {
		t.Error("wrong Authority at feature level 2")
	}
}
