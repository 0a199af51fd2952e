package node

import (
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"math/big"
	"testing"
)

// A follower sends the Origin of a join or a membership change to the leader.
func TestOriginWithCertificateReachesTheLeader(t *testing.T) {
	t.Parallel()
	key := &rsa.PublicKey{N: new(big.Int).Lsh(big.NewInt(1), 2047), E: 65537}
	body, err := json.Marshal(Origin{Remote: "192.0.2.1", Certificates: []*x509.Certificate{{PublicKey: key}}})
	if err != nil {
		t.Fatal(err)
	}
	var got Origin
	if err := json.Unmarshal(body, &got); err != nil || got.Remote != "192.0.2.1" || got.Certificates != nil {
		t.Errorf("got %+v, %v", got, err)
	}
}
