package nodetest

import (
	"errors"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/state/stored"
)

func TestForgedTokensAreRejected(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	key := n.Core.Replica.View().Cluster.TokenKey
	good := credential.NewToken(key).Reveal() // this token has a valid MAC, but the node never issued or stored it
	flipped := "A"
	if n.Root[10:11] == flipped {
		flipped = "B"
	}
	for name, token := range map[string]string{
		"empty": "", "not issued": good, "other cluster": credential.NewToken(stored.SecretOf(random.Bytes(32))).Reveal(),
		"cut": n.Root[:len(n.Root)-1], "longer": n.Root + "A", "changed": n.Root[:10] + flipped + n.Root[11:],
		"case": strings.ToUpper(n.Root), "space": n.Root + " ", "hash": string(credential.TokenOf(n.Root).Hash()), "chosen": "root",
	} {
		c, err := n.Core.Begin(node.Origin{})
		if err != nil {
			t.Fatal(err)
		}
		if err := n.Core.Authenticate(c, token); !errors.Is(err, errs.InvalidToken) {
			t.Errorf("%s: %v, want errs.InvalidToken", name, err)
		}
	}
}
