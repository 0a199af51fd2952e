//go:build linux || darwin

package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/testca"
)

func TestReloadingTheCertificate(t *testing.T) {
	t.Parallel()
	valid := func(others ...*testca.Pair) *testca.Pair {
		return testca.WriteSelfSigned(t, -oneDay, 90*oneDay, others...)
	}
	expired, readable := testca.WriteSelfSigned(t, -2*oneDay, -oneDay), valid()
	noErrors(t, os.Chmod(readable.KeyFile, 0o644))
	for name, c := range map[string]struct {
		old, next      *testca.Pair
		more, logged   string
		inPlace, taken bool
	}{
		"other files":          {old: valid(), next: valid(), taken: true, logged: "reloaded the certificate"},
		"a wrong value":        {old: valid(), next: valid(), more: `log_format = "xml"`, taken: true, logged: "log_format"},
		"an unknown field":     {old: valid(), next: valid(), more: `colour = 1`, taken: true, logged: "colour"},
		"a syntax error":       {old: valid(), next: valid(), more: `{`, inPlace: true, taken: true, logged: "could not reload all"},
		"a readable key":       {old: valid(), next: readable, logged: "chmod 600"},
		"expired":              {old: valid(), next: expired, logged: "has expired"},
		"not valid yet":        {old: valid(), next: testca.WriteSelfSigned(t, oneDay, 2*oneDay), logged: "not valid yet"},
		"expired intermediate": {old: valid(), next: valid(expired), logged: "has expired"},
		"the same as before":   {old: valid(expired), next: valid(expired), taken: true, logged: "has expired"},
		"and the leaf too":     {old: valid(expired), next: expired, logged: "has expired"},
		"after the expiry":     {old: expired, next: valid(), taken: true, logged: "serving the TLS certificate"},
	} {
		cfg := &Config{file: filepath.Join(t.TempDir(), "signet.hcl")}
		noErrors(t, os.WriteFile(cfg.file, []byte(c.old.Listener()), 0o600), cfg.read(), cfg.loadTLS(),
			os.WriteFile(cfg.file, []byte(c.next.Listener()+c.more), 0o600))
		if c.inPlace {
			noErrors(t, os.Rename(c.next.CertFile, c.old.CertFile), os.Rename(c.next.KeyFile, c.old.KeyFile))
		}
		logger, log := recordingLogger()
		cfg.Reload(logger)
		served, err := cfg.Certificate.Get(nil)
		noErrors(t, err)
		taken, success := served.Leaf.Equal(c.next.Chain[0]), strings.Contains(log.String(), "reloaded")
		if taken != c.taken || !strings.Contains(log.String(), c.logged) || success != (c.taken && c.more == "") {
			t.Errorf("%s: taken: %t, log: %s", name, taken, log)
		}
	}
}

func TestReloadingDoesNotTurnTLSOn(t *testing.T) {
	t.Parallel()
	cfg := &Config{file: filepath.Join(t.TempDir(), "signet.hcl")}
	noErrors(t, os.WriteFile(cfg.file, nil, 0o600), cfg.read(), os.WriteFile(cfg.file, []byte(testca.WriteSelfSigned(t, 0, oneDay).Listener()), 0o600))
	logger, log := recordingLogger()
	cfg.Reload(logger)
	if !strings.Contains(log.String(), "needs a restart") || strings.Contains(log.String(), "reloaded") {
		t.Error(log)
	}
}

func TestReloadNamesWhatNeedsARestart(t *testing.T) {
	t.Parallel()
	const before = "log_level = \"info\"\nui = true\naudit {\n}\n"
	for after, want := range map[string]string{
		"# new\nui = \"True\"\nlog_level = \"trace\"": "",
		"ui = false":              "settings=ui\n",
		"":                        "settings=ui\n",
		"ui = true\nsnapshots {}": "settings=snapshots\n",
		"ui = true\naudit {\nsink \"stdout\" {}\n}":  "settings=audit.sink\n",
		"ui = true\naudit { keep_for = \"9d\" }":     "",
		"ui = true\naudit { rotate_every = \"9d\" }": "settings=audit.rotate_every\n",
	} {
		cfg := &Config{file: filepath.Join(t.TempDir(), "signet.hcl")}
		noErrors(t, os.WriteFile(cfg.file, []byte(before), 0o600), cfg.read(), os.WriteFile(cfg.file, []byte(after), 0o600))
		logger, log := recordingLogger()
		cfg.Reload(logger)
		if text := log.String(); !strings.Contains(text, want) || strings.Contains(text, "need a restart") != (want != "") {
			t.Errorf("%q: %s", after, text)
		}
	}
}
