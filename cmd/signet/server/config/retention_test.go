//go:build linux || darwin

package config

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
)

func TestReloadAppliesRetentionOnlyFromAValidFile(t *testing.T) {
	t.Parallel()
	unchanged := audit.Retention{KeepSize: 5 << 20}

	for text, want := range map[string]audit.Retention{
		`audit { keep_size = "2MiB" }`:                   {KeepSize: 2 << 20},
		`audit { keep_for = "2h" }`:                      {KeepFor: 2 * time.Hour},
		`audit {}`:                                       {},
		`audit { keep_for = "6m" }`:                      unchanged,
		`audit { keep_size = "2MiB" }` + "\nunknown = 1": unchanged,
	} {
		cfg := &Config{file: filepath.Join(t.TempDir(), "signet.hcl")}
		noErrors(t, os.WriteFile(cfg.file, []byte(`audit { keep_size = "5MiB" }`), 0o600))
		noErrors(t, cfg.read())

		logger, _ := recordingLogger()
		noErrors(t, os.WriteFile(cfg.file, []byte(text), 0o600))
		cfg.Reload(logger)
		if got := cfg.Retention(); got != want {
			t.Errorf("after reloading %q: got %+v, want %+v", text, got, want)
		}

		// A seal restarts the process, which must not bring back the former retention.
		running, err := cfg.Running(logger)
		noErrors(t, err)
		next, err := running.Load()
		noErrors(t, err)

		o := next.Audit.options(logger)
		if got := (audit.Retention{KeepSize: o.KeepSize, KeepFor: o.KeepFor}); got != want {
			t.Errorf("after reloading %q and sealing: got %+v, want %+v", text, got, want)
		}
	}
}
