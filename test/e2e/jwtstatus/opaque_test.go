//go:build slow

package jwtstatus

import "testing"

// An opaque token and its JWT have one history, in which the exchange at a gateway is no second issuance.
func TestAnOpaqueTokenAndItsJWTAreOneToken(t *testing.T) {
	_, n := newCluster(t, 1)
	n.Must("jwt/issuers/acme/profiles/hidden", object{"audience": []string{"api"}, "format": "opaque"})
	opaque := issue(t, n, "acme", "hidden")
	jwt := n.Do("GET", "jwt/authorize/acme?jwt=1", n.Root(), nil, "Authorization", "Bearer "+opaque).Header.Get("X-Signet-Token")
	n.Must("jwt/verify/acme", object{"token": jwt})
	for _, token := range []string{opaque, jwt} {
		s := want(t, n, "acme", token, issued)
		if history(s) != "issued verified verified" {
			t.Errorf("%q: %+v", history(s), s)
		}
	}
}
