package pgp

import (
	"bytes"
	"crypto/dsa" //nolint:staticcheck // the test needs an oversized key of this deprecated type
	"math/big"
	"testing"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp/packet"
)

func TestKeysThatAreSlowToCheck(t *testing.T) {
	t.Parallel()
	binary, _ := newKey(t)
	k, err := Parse(binary)
	must(t, err)
	signed := bytes.NewBuffer(binary)
	for range maxSelfSignatures {
		must(t, k.entity.Subkeys[0].Sig.Serialize(signed))
	}
	wantRefused(t, "many signatures", signed.String(), "self-signatures")

	var large bytes.Buffer
	n := new(big.Int).Lsh(big.NewInt(1), 2047)
	must(t, packet.NewDSAPublicKey(time.Now(), &dsa.PublicKey{Parameters: dsa.Parameters{P: n, Q: n, G: n}, Y: n}).Serialize(&large))
	wantRefused(t, "a large q", large.String(), "DSA parameters")
}
