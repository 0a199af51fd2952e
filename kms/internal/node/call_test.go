package node

import (
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"math/big"
	"testing"

	"github.com/signet-kms/signet/kms/errs"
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

func TestReportsMissing(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name  string
		noted bool
		err   error
		want  bool
	}{
		{"success", false, nil, false},
		{"unknown key", false, errs.Errorf(errs.KeyNotFound, "no such key"), true},
		{"unknown token", false, errs.InvalidToken, true},
		{"batch item with an unknown key", true, nil, true},
		{"login with an unknown role", true, errs.LoginRefused, true},
		{"login that its role rejects", false, errs.LoginRefused, false},
		{"failure for another reason", true, errs.BadRequest, false},
	} {
		c := &Call{missed: tc.noted}
		if got := c.reportsMissing(tc.err); got != tc.want {
			t.Errorf("%s: got %t, want %t", tc.name, got, tc.want)
		}
	}
}
