package applycmd

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/algname"
	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// The keyring's tests compare algname with the declarations, which a test in this package can't import.
func TestKeyTypesFitTheirAlgs(t *testing.T) {
	t.Parallel()
	for _, alg := range jose.Algs() {
		if alg.Kty() == jose.KtyRSA {
			continue // the server checks an RSA key's type
		}
		for _, typ := range keystate.KeyTypes() {
			advice := algname.Advice(string(alg), []string{string(typ)})
			want := strings.HasPrefix(advice, "Signet calls that ")
			if got := keyTypeFits(string(typ), alg); got != want {
				t.Errorf("keyTypeFits(%s, %s) is %t, want %t", typ, alg, got, want)
			}
		}
	}
}
