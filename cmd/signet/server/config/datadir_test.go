//go:build linux || darwin

package config

import (
	"io/fs"
	"os"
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
		cfg := &Config{DataDir: t.TempDir()}
		noErrors(t, os.Chmod(cfg.DataDir, c.before), cfg.makeDataDir())
		logger, log := recordingLogger()
		cfg.warnAboutDataDir(logger)
		info, err := os.Stat(cfg.DataDir)
		noErrors(t, err)
		if info.Mode() != fs.ModeDir|c.after || (log.Len() != 0) != c.warned {
			t.Errorf("%v became %v: %s", c.before, info.Mode(), log)
		}
	}
}
