package credential_test

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Nodes of different builds open each other's tokens. This one was computed with the HKDF and AES-SIV of
// Python's cryptography package.
const (
	goldenJWT    = "eyJhbGciOiJub25lIn0.e30.c2ln"
	goldenOpaque = "sgo.cE_Zc_tHK3Xmt4BR-E-cbsjp6t5yLsG0xQGocvE1SFoSbhNiNFjHIIKzQR8STq6-b_aIU-ZZHPXCQa-PRfqw1oBzTw4MlkdefwoaeB47whRk2Kh3Vq07HdJNShkmS6o4Slfg3cqworF9bGA2voPZrGPb-oFP9gZnDZKS0nkDpn_MBp31SeBzKmkZ5z4PMvTiIa2YN740AtLYSf87R6AFcTbEuXHm7uiJWa8-am-Zg6uKZIbjV610OLbQwYxA"
)

func opaqueKey(t *testing.T, key []byte, issuer string) *credential.OpaqueKey {
	t.Helper()
	k, err := credential.NewOpaqueKey(stored.SecretOf(key), issuer)
	if err != nil {
		t.Fatal(err)
	}
	return k
}

func TestOpaqueTokenOpensOnlyUnchangedAndAtItsIssuer(t *testing.T) {
	t.Parallel()
	k := opaqueKey(t, goldenKey(), goldenIssuer)
	if sealed, err := k.Seal([]byte(goldenJWT)); err != nil || string(sealed) != goldenOpaque {
		t.Errorf("sealed as %s, %v", sealed, err)
	}
	// An issuer that is created again has another UUID.
	for _, other := range []*credential.OpaqueKey{opaqueKey(t, goldenKey(), "u-other"), opaqueKey(t, make([]byte, 32), goldenIssuer)} {
		if _, err := other.Open(goldenOpaque); err != credential.ErrOpaqueKey {
			t.Errorf("another key: %v", err)
		}
	}
	for i := range len(goldenOpaque) {
		for _, c := range []string{"A", "B", "\n", "=", ""} {
			text := goldenOpaque[:i] + c + goldenOpaque[i+1:]
			if jwt, err := k.Open(text); (err == nil) != (text == goldenOpaque) || err == nil && jwt != goldenJWT {
				t.Errorf("%q at %d: %q, %v", c, i, jwt, err)
			}
		}
	}
	for _, text := range []string{goldenOpaque + strings.Repeat("\n", 256), goldenOpaque + strings.Repeat("A", 64<<10)} {
		if _, err := k.Open(text); err != credential.ErrOpaqueForm {
			t.Errorf("with %d bytes: %v", len(text), err)
		}
	}
}

func TestOpaqueTokensOfEveryLength(t *testing.T) {
	t.Parallel()
	k := opaqueKey(t, goldenKey(), goldenIssuer)
	for n := range 800 {
		jwt := strings.Repeat("e", n)
		sealed, err := k.Seal([]byte(jwt))
		if err != nil || len(sealed) != credential.OpaqueLen(n) || len(sealed) != 256*((n+18)/192+1) {
			t.Fatalf("%d bytes are sealed in %d, %v", n, len(sealed), err)
		}
		if got, err := k.Open(string(sealed)); err != nil || got != jwt {
			t.Fatalf("%d bytes open as %d, %v", n, len(got), err)
		}
	}
}
