//go:build linux || darwin

package main

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTheModeOfAnExistingDataDirectory(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		before, after fs.FileMode
		warned        bool
	}{
		{0o755, 0o755, true},
		{0o770, 0o770, false},
		{fs.ModeSticky | 0o777, fs.ModeSticky | 0o777, true},
		{0o777, 0o700, false},
	} {
		cfg := &serverConfig{DataDir: t.TempDir()}
		noErrors(t, os.Chmod(cfg.DataDir, c.before), cfg.makeDataDir())
		logger, log := recordingLogger()
		cfg.warnOfDataDir(logger)
		info, err := os.Stat(cfg.DataDir)
		noErrors(t, err)
		if info.Mode() != fs.ModeDir|c.after || (log.Len() != 0) != c.warned {
			t.Errorf("%v became %v: %s", c.before, info.Mode(), log)
		}
	}
}

func TestRootDoesNotWriteIntoAnotherUsersDataDirectory(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	for command, owned := range map[string]string{"operator snapshot restore none --accept-resurrection": "", "operator recover": "raft"} {
		dir, file := t.TempDir(), filepath.Join(t.TempDir(), "signet.hcl")
		owned = filepath.Join(dir, owned)
		noErrors(t, os.MkdirAll(owned, 0o700), os.Chown(owned, 1234, 1234), os.WriteFile(file, fmt.Appendf(nil, "data_dir = %q\n", dir), 0o600))
		var out strings.Builder
		code := run(append(strings.Fields(command), "--config", file), os.Stdin, &out, &out)
		if left, _ := os.ReadDir(owned); code != 1 || !strings.Contains(out.String(), "setpriv --reuid 1234") || len(left) != 0 {
			t.Errorf("%s: exit %d, files %v: %s", command, code, left, &out)
		}
	}
}
