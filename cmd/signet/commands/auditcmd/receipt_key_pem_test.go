package auditcmd

import (
	"testing"

	"github.com/signet-kms/signet/test/harness/testca"
)

func TestKeyFileSkipsOnlyTheCAsOfAChain(t *testing.T) {
	t.Parallel()
	ca := testca.Root(t, "ca")
	leaf := ca.Client(t, "signer").PEM()

	keys := keySet{}
	if err := keys.addPEM([]byte(leaf + ca.PEM())); err != nil {
		t.Fatal(err)
	}
	if len(keys) != 1 {
		t.Errorf("got %d keys, want only the signer's", len(keys))
	}

	for name, text := range map[string]string{
		"a damaged leaf":  leaf[1:] + ca.PEM(),
		"a second signer": leaf + ca.Client(t, "other").PEM(),
	} {
		if err := (keySet{}).addPEM([]byte(text)); err == nil {
			t.Errorf("%s was skipped", name)
		}
	}
}
