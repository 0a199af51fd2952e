//go:build !signet_testhook

package keyring

import (
	"github.com/tink-crypto/tink-go/v2/keyset"

	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/seal/barrier"
)

// record does nothing in normal builds. See record_testhook.go for the version used by leak tests.
func record(*barrier.Barrier, *keystate.KeyVersion, *keyset.Handle) error { return nil }
