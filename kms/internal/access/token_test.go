package access

import (
	"testing"

	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/btree"
)

func TestLookupToken(t *testing.T) {
	t.Parallel()
	type token = authstate.Token
	parent := []byte("parent")

	for _, tc := range []struct {
		name          string
		token, parent *token
		now           int64
		want          bool
	}{
		{"never expires", &token{}, nil, 100, true},
		{"revoked", nil, nil, 100, false},
		{"about to expire", &token{Expire: 101}, nil, 100, true},
		{"expired", &token{Expire: 100}, nil, 100, false},
		{"one use left", &token{Uses: 1}, nil, 100, true},
		{"exhausted", &token{Uses: -1}, nil, 100, false},
		{"expired and exhausted, at time 0", &token{Expire: 100, Uses: -1}, nil, 0, true},
		{"valid parent", &token{Parent: parent}, &token{}, 100, true},
		{"parent revoked", &token{Parent: parent}, nil, 100, false},
		{"parent expired", &token{Parent: parent}, &token{Expire: 100}, 100, false},
		{"session", &token{Path: authstate.SessionPath, Parent: parent}, &token{}, 100, true},
		{"orphaned session", &token{Path: authstate.SessionPath}, nil, 100, false},
		{"child of an orphaned session", &token{Parent: parent}, &token{Path: authstate.SessionPath}, 100, false},
	} {
		v := &replica.View{State: state.New()}
		tokens := btree.Edit(new(btree.Batch), &v.TokenTree)
		tokens.Insert(credential.TokenOf("text").Hash(), tc.token)
		tokens.Insert(parent, tc.parent)

		if found := LookupToken(v, "text", tc.now) != nil; found != tc.want {
			t.Errorf("%s: found = %t, want %t", tc.name, found, tc.want)
		}
	}
}

func TestUsableFrom(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		bound  []string
		remote string
		want   bool
	}{
		{nil, "192.0.2.1", true},
		{[]string{"192.0.2.0/24"}, "192.0.2.1", true},
		{[]string{"192.0.2.0/24"}, "::ffff:192.0.2.1", true},
		{[]string{"192.0.2.0/24"}, "198.51.100.1", false},
		{[]string{"192.0.2.1", "2001:db8::/32"}, "2001:db8::1%eth0", true},
		{[]string{"0.0.0.0/0"}, "2001:db8::1", false},
		{[]string{"0.0.0.0/0"}, "", false},
		{[]string{"invalid"}, "192.0.2.1", false},
	} {
		if got := UsableFrom(&authstate.Token{BoundCIDRs: tc.bound}, tc.remote); got != tc.want {
			t.Errorf("bound to %v, sent from %q: usable = %t, want %t", tc.bound, tc.remote, got, tc.want)
		}
	}
}
