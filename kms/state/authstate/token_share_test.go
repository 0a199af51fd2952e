package authstate

import (
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"github.com/signet-kms/signet/kms/state/stored"
)

func TestSharingChangesNoValue(t *testing.T) {
	t.Parallel()
	someOrEmpty := rapid.Custom(func(rt *rapid.T) *Token {
		token := someToken(rt)
		if rapid.Bool().Draw(rt, "empty") {
			token.Policies, token.BoundCIDRs, token.Meta = []string{}, []string{}, map[string]string{}
			token.Parent, token.Proof = []byte{}, stored.Secret{}
			token.Derive()
		}
		return token
	})
	rapid.Check(t, func(rt *rapid.T) {
		tokens := rapid.SliceOfN(someOrEmpty, 2, 8).Draw(rt, "tokens")
		for _, want := range tokens {
			for _, like := range tokens {
				got := *want
				got.share(like)
				got.newExpiryKey()
				if !reflect.DeepEqual(&got, want) {
					rt.Fatalf("sharing with %+v\n got %+v\nwant %+v", like, &got, want)
				}
			}
		}
	})
}
