//go:build slow

package jwtstatus

import (
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

func TestHistoryOfAJTIThatIsAURL(t *testing.T) {
	_, n := newCluster(t, 1)
	const jti = "https://legacy.example/tokens?id="
	n.Must("jwt/revoke/acme", object{"jti": jti + "1"})
	n.Must("jwt/revoke/acme", object{"jti": jti + "2"})

	if s := statusOf(t, n, "acme", wire.JWTStatusRequest{JTI: jti + "1"}); len(s.Events) != 1 {
		t.Errorf("got the events %+v, want one revocation", s.Events)
	}
}
