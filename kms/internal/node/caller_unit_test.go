package node

import (
	"testing"

	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Where a token goes with its last use, its parent stands for one whose uses are counted.
func TestTheAuthorityOfACall(t *testing.T) {
	older, now := &replica.View{State: state.New()}, &replica.View{State: state.New()}
	now.Membership.Level = exhaustedLevel
	of := func(v *replica.View, tok *stored.Token, counted bool) string {
		return string((&Call{View: v, Token: tok, UseConsumed: counted}).Authority())
	}
	child := &stored.Token{Hash: []byte("child"), Parent: []byte("parent")}
	if of(older, nil, false) != "" || of(older, child, false) != "child" || of(older, child, true) != "parent" {
		t.Error("another token stands for the call")
	}
	if of(now, child, false) != "child" || of(now, child, true) != "child" { // though it is not there any more
		t.Error("from feature level 2 on another token stands for the call")
	}
}
