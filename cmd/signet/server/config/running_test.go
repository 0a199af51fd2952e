//go:build linux || darwin

package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/test/harness/testca"
)

func TestRunningConfigurationIncludesOnlyWhatWasReloaded(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, "signet.hcl")
	text := testca.WriteSelfSigned(t, 0, oneDay).Listener() + `data_dir = "` + dir + `"`
	noErrors(t, os.WriteFile(file, []byte(text), 0o600))
	c, err := Load(file)
	noErrors(t, err)
	noErrors(t, c.Prepare())

	logger := hclog.New(&hclog.LoggerOptions{Output: t.Output()})
	noErrors(t, os.WriteFile(file, []byte("// A comment\n"+`{"log_level": "debug", "data_dir": "other"}`), 0o600))
	c.Reload(logger)

	running, err := c.Running(logger)
	noErrors(t, err)

	next, err := running.Load()
	noErrors(t, err)
	if next.LogLevel != "debug" {
		t.Errorf("the log level is %q, want the reloaded one", next.LogLevel)
	}
	if next.DataDir != dir {
		t.Errorf("the data directory is %q, want the original one", next.DataDir)
	}

	if err := running.Check(); err == nil || !strings.Contains(err.Error(), "was moved") {
		t.Errorf("a directory that isn't the running node's: got %v", err)
	}
}
