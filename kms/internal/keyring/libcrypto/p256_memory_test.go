//go:build libcrypto && cgo && linux && !race

package libcrypto

import (
	"crypto/elliptic"
	"encoding/asn1"
	"math/big"
	"slices"
	"testing"
)

// A signature's nonce reveals the key, so it must not stay in memory either.
func TestCloseLeavesNothingInCMemoryOfP256(t *testing.T) {
	k, std := openedP256(t)
	scalar, err := std.Bytes()
	if err != nil {
		t.Fatal(err)
	}

	digest := random(32)
	der, err := k.SignASN1(digest)
	if err != nil {
		t.Fatal(err)
	}
	var sig struct{ R, S *big.Int }
	if _, err := asn1.Unmarshal(der, &sig); err != nil {
		t.Fatal(err)
	}

	// nonce = (digest + r × d) / s
	order := elliptic.P256().Params().N
	d := new(big.Int).SetBytes(scalar)
	nonce := new(big.Int).Mul(sig.R, d)
	nonce.Add(nonce, new(big.Int).SetBytes(digest))
	nonce.Mul(nonce, new(big.Int).ModInverse(sig.S, order))
	nonce.Mod(nonce, order)

	traces := map[string][]byte{}
	for name, n := range map[string]*big.Int{"d": d, "nonce": nonce} {
		number := n.FillBytes(make([]byte, 32))
		traces[name+" in bytes"] = slices.Clone(number[16:])
		slices.Reverse(number)
		traces[name] = number[16:] // free overwrites the first words
	}

	if found := searchCMemory(t, traces); !slices.Contains(found, "d") {
		t.Fatalf("the search finds only %v of an open key", found)
	}
	k.Close()
	if found := searchCMemory(t, traces); len(found) != 0 {
		t.Errorf("still in memory: %v", found)
	}
}
