package signettest_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/signettest"
	"github.com/signet-kms/signet/client/wire"
)

func TestNodeServesUntilItIsClosed(t *testing.T) {
	temporary := t.TempDir()
	t.Setenv("TMPDIR", temporary)
	t.Setenv("SIGNET_TOKEN", "meant-for-another-server")

	node := signettest.Start(t)
	_, err := node.Client.Transit("").CreateKey(t.Context(), "tokens", wire.KeyCreateRequest{})
	check(t, err)

	node.Close()
	if _, err := node.Client.Transit("").ReadKey(t.Context(), "tokens"); err == nil {
		t.Error("the node still responds after Close")
	}
	left, err := os.ReadDir(temporary)
	check(t, err)
	if len(left) != 0 {
		t.Errorf("the node left these files: %v", left)
	}
}

func TestNewExplainsAFailedStart(t *testing.T) {
	for variable, want := range map[string]string{
		"SIGNET_TEST_BINARY": "install signet",
		"TMPDIR":             "no such file or directory", // the server's own message
	} {
		t.Run(variable, func(t *testing.T) {
			t.Setenv(variable, filepath.Join(t.TempDir(), "missing"))

			if _, err := signettest.New(); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want an error with %q", err, want)
			}
		})
	}
}
