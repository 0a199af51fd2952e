package keyset

import (
	"log"
	"testing"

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
