package state

import (
	"testing"

	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// A member of an earlier build would reject an ML-DSA key, so no command may bring one before all
// members know them.
func TestMLDSAKeysNeedVaultLevel(t *testing.T) {
	t.Parallel()
	k, v := keystate.Key{Type: keystate.MLDSA65}, keystate.KeyVersion{Type: keystate.MLDSA65}
	for _, c := range []Command{&keystate.CreateKey{Key: k, Version: v}, &issuerstate.CreateIssuer{Version: v}} {
		if got := LevelOf(At(c, feature.MLDSAKeys-1)); got != feature.MLDSAKeys {
			t.Errorf("%T needs level %d", c, got)
		}
	}
}
