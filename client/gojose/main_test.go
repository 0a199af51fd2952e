package gojose_test

import (
	"log"
	"testing"
	"time"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/signettest"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/daemon"
)

func TestMain(m *testing.M) {
	if err := daemon.ExportBinary(); err != nil {
		log.Fatal(err)
	}
	m.Run()
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newKeySet returns a PS256 key set, and a function that replaces its first version and marks it as compromised.
func newKeySet(t *testing.T) (keys *client.KeySet, compromise func()) {
	transit := signettest.Start(t).Client.Transit("")
	_, err := transit.CreateKey(t.Context(), "tokens", wire.KeyCreateRequest{Type: wire.KeyRSA2048})
	check(t, err)

	keys, err = transit.KeySet(t.Context(), "tokens", "PS256", client.KeySetOptions{RefreshInterval: time.Hour})
	check(t, err)
	t.Cleanup(keys.Close)

	return keys, func() {
		_, err := transit.RotateKey(t.Context(), "tokens")
		check(t, err)
		_, err = transit.SetKeyVersionState(t.Context(), "tokens", 1, wire.StateCompromised, "leaked")
		check(t, err)
	}
}
