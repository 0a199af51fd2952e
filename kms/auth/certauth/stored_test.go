package certauth

import (
	"testing"

	"github.com/signet-kms/signet/test/harness/testca"
)

// Earlier releases stored such bundles, so only a new write may reject them.
func TestStoredBundleWithADamagedBlockStillLoads(t *testing.T) {
	t.Parallel()
	trusted, err := readAnchors(testca.Root(t, "intact").PEM() + testca.Root(t, "damaged").PEM()[1:])
	if err != nil {
		t.Fatal(err)
	}
	if len(trusted.cas) != 1 {
		t.Errorf("the role trusts %d CAs, want only the intact one", len(trusted.cas))
	}
}
