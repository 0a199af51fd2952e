package keysource

import (
	"testing"

	"github.com/signet-kms/signet/kms/internal/outbound"
	"github.com/signet-kms/signet/test/harness/mockissuer"
)

// Earlier releases stored such values, so only a new write may reject them.
func TestStoredPEMWithADamagedBlockStillLoads(t *testing.T) {
	t.Parallel()
	idp := mockissuer.Start(t)

	for name, settings := range map[string]Settings{
		"keys": {Pasted: []string{idp.PublicKey() + idp.PublicKey()[1:]}},
		"CA":   {Discovery: Server{URL: idp.URL, CA: idp.CA + idp.CA[1:]}},
	} {
		source, err := New(outbound.Policy{Loopback: true}, settings)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if err := source.Check(t.Context()); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		source.Close()
	}
}
