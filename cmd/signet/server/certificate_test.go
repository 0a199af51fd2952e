//go:build linux || darwin

package server

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
)

const oneDay = 24 * time.Hour

func noErrors(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// writeKeyPair writes a key and a certificate. The two durations give the start and end of its
// validity, relative to now. The certificates of any further key pairs are appended to the chain.
func writeKeyPair(t *testing.T, from, to time.Duration, others ...*keyPair) *keyPair {
	t.Helper()
	public, private, err := ed25519.GenerateKey(nil)
	noErrors(t, err)
	template := &x509.Certificate{NotBefore: time.Now().Add(from), NotAfter: time.Now().Add(to)}
	der, certErr := x509.CreateCertificate(rand.Reader, template, template, public, private)
	key, keyErr := x509.MarshalPKCS8PrivateKey(private)
	chain := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	for _, other := range others {
		chain = append(chain, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: other.chain[0].Raw})...)
	}
	base := filepath.Join(t.TempDir(), "tls")
	noErrors(t, certErr, keyErr, os.WriteFile(base+".crt", chain, 0o600),
		os.WriteFile(base+".key", pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), 0o600))
	p, err := readKeyPair(base+".crt", base+".key")
	noErrors(t, err)
	return p
}

func listenerBlock(p *keyPair) string {
	return fmt.Sprintf("listener \"tcp\" {\naddress = \"127.0.0.1:0\"\ntls_cert_file = %q\ntls_key_file = %q\n}\n", p.certFile, p.keyFile)
}

func recordingLogger() (hclog.Logger, *strings.Builder) {
	out := &strings.Builder{}
	return hclog.New(&hclog.LoggerOptions{Output: out}), out
}

func TestReloadingTheCertificate(t *testing.T) {
	t.Parallel()
	valid := func(others ...*keyPair) *keyPair { return writeKeyPair(t, -oneDay, 90*oneDay, others...) }
	expired, readable := writeKeyPair(t, -2*oneDay, -oneDay), valid()
	noErrors(t, os.Chmod(readable.keyFile, 0o644))
	for name, c := range map[string]struct {
		old, next      *keyPair
		more, logged   string
		inPlace, taken bool
	}{
		"other files":          {old: valid(), next: valid(), taken: true, logged: "reloaded the certificate"},
		"a wrong value":        {old: valid(), next: valid(), more: `log_format = "xml"`, taken: true, logged: "log_format"},
		"an unknown field":     {old: valid(), next: valid(), more: `colour = 1`, taken: true, logged: "colour"},
		"a syntax error":       {old: valid(), next: valid(), more: `{`, inPlace: true, taken: true, logged: "could not reload all"},
		"a readable key":       {old: valid(), next: readable, logged: "chmod 600"},
		"expired":              {old: valid(), next: expired, logged: "has expired"},
		"not valid yet":        {old: valid(), next: writeKeyPair(t, oneDay, 2*oneDay), logged: "not valid yet"},
		"expired intermediate": {old: valid(), next: valid(expired), logged: "has expired"},
		"the same as before":   {old: valid(expired), next: valid(expired), taken: true, logged: "has expired"},
		"and the leaf too":     {old: valid(expired), next: expired, logged: "has expired"},
		"after the expiry":     {old: expired, next: valid(), taken: true, logged: "serving the TLS certificate"},
	} {
		cfg := &serverConfig{file: filepath.Join(t.TempDir(), "signet.hcl")}
		noErrors(t, os.WriteFile(cfg.file, []byte(listenerBlock(c.old)), 0o600), cfg.read(), cfg.loadTLS(),
			os.WriteFile(cfg.file, []byte(listenerBlock(c.next)+c.more), 0o600))
		if c.inPlace {
			noErrors(t, os.Rename(c.next.certFile, c.old.certFile), os.Rename(c.next.keyFile, c.old.keyFile))
		}
		logger, log := recordingLogger()
		cfg.reload(logger)
		taken, success := cfg.cert.current.Load().chain[0].Equal(c.next.chain[0]), strings.Contains(log.String(), "reloaded")
		if taken != c.taken || !strings.Contains(log.String(), c.logged) || success != (c.taken && c.more == "") {
			t.Errorf("%s: taken: %t, log: %s", name, taken, log)
		}
	}
}

func TestReloadingDoesNotTurnTLSOn(t *testing.T) {
	t.Parallel()
	cfg := &serverConfig{file: filepath.Join(t.TempDir(), "signet.hcl")}
	noErrors(t, os.WriteFile(cfg.file, nil, 0o600), cfg.read(), os.WriteFile(cfg.file, []byte(listenerBlock(writeKeyPair(t, 0, oneDay))), 0o600))
	logger, log := recordingLogger()
	cfg.reload(logger)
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
		"ui = true\naudit {\nsink \"stdout\" {}\n}": "settings=audit.sink\n",
		"ui = true\naudit { keep_for = \"9d\" }":    "settings=audit.keep_for\n",
	} {
		cfg := &serverConfig{file: filepath.Join(t.TempDir(), "signet.hcl")}
		noErrors(t, os.WriteFile(cfg.file, []byte(before), 0o600), cfg.read(), os.WriteFile(cfg.file, []byte(after), 0o600))
		logger, log := recordingLogger()
		cfg.reload(logger)
		if text := log.String(); !strings.Contains(text, want) || strings.Contains(text, "need a restart") != (want != "") {
			t.Errorf("%q: %s", after, text)
		}
	}
}

func TestCertificateWarnings(t *testing.T) {
	t.Parallel()
	var s servedCertificate
	s.current.Store(writeKeyPair(t, 0, 90*oneDay, writeKeyPair(t, -oneDay, 900*oneDay)))
	for _, step := range []struct {
		ahead time.Duration
		want  string
		lines int
	}{
		{-time.Hour, "not valid yet", 1},
		{61 * oneDay, "", 0},
		{68 * oneDay, "expires soon", 1},
		{68*oneDay + 23*time.Hour, "", 0},
		{69*oneDay + time.Hour, "expires soon", 1},
		{90*oneDay - 2*time.Hour, "expires soon", 1},
		{90*oneDay - 10*time.Minute, "expires soon", 1},
		{90*oneDay + time.Minute, "has expired", 1},
		{90*oneDay + 2*time.Minute, "", 0},
		{869 * oneDay, "has expired", 1},
		{871 * oneDay, "expires soon", 2}, // two warnings: the leaf has expired, and now the intermediate expires soon
	} {
		logger, log := recordingLogger()
		s.check(logger, time.Now().Add(step.ahead))
		if !strings.Contains(log.String(), step.want) || strings.Count(log.String(), "\n") != step.lines {
			t.Errorf("after %v: %q", step.ahead, log)
		}
	}
}

func TestNotYetValidCertificateIsServedOnceValid(t *testing.T) {
	t.Parallel()
	var s servedCertificate
	s.current.Store(writeKeyPair(t, 0, 90*oneDay))
	early, logger := writeKeyPair(t, oneDay, 180*oneDay), hclog.NewNullLogger()
	err := s.replace(logger, early, time.Now())
	var days atomic.Int32
	defer s.watch(logger, func() time.Time { return time.Now().AddDate(0, 0, int(days.Load())) }, time.Millisecond)()
	if err == nil || s.current.Load() == early {
		t.Fatal("it is served before its time")
	}
	days.Store(15)
	pollUntil(t, "it is served", func() bool { return s.current.Load() == early })
}
