//go:build linux || darwin

package server

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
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
	err := s.replace(logger, early.pairFiles, time.Now())
	var days atomic.Int32
	defer s.watch(logger, func() time.Time { return time.Now().AddDate(0, 0, int(days.Load())) }, time.Millisecond)()
	if err == nil || s.current.Load().chain[0].Equal(early.chain[0]) {
		t.Fatal("it is served before its time")
	}
	days.Store(15)
	pollUntil(t, "it is served", func() bool { return s.current.Load().chain[0].Equal(early.chain[0]) })
}

// The files are links into a directory that is replaced, as in a Secret volume, or are written in place.
func TestChangedCertificateIsServedOnceWhole(t *testing.T) {
	t.Parallel()
	intermediate := writeKeyPair(t, -oneDay, 900*oneDay)
	first, second, third := writeKeyPair(t, -oneDay, 90*oneDay), writeKeyPair(t, -oneDay, 90*oneDay), writeKeyPair(t, -oneDay, 90*oneDay, intermediate)
	volume := t.TempDir()
	data, cert, key := filepath.Join(volume, "..data"), filepath.Join(volume, "tls.crt"), filepath.Join(volume, "tls.key")
	mount := func(p *keyPair) error {
		return errors.Join(os.Chmod(p.keyFile, 0o440), os.Symlink(filepath.Dir(p.certFile), data+"_tmp"), os.Rename(data+"_tmp", data))
	}
	noErrors(t, mount(first), os.Symlink("..data/tls.crt", cert), os.Symlink("..data/tls.key", key))
	loaded, err := readKeyPair(cert, key)
	chain, readErr := os.ReadFile(third.certFile)
	noErrors(t, err, readErr)
	var s servedCertificate
	s.current.Store(loaded)
	write := func(text []byte) func() error { return func() error { return os.WriteFile(cert, text, 0o600) } }
	for i, step := range []struct {
		change func() error
		checks int
		served *keyPair
		logged string
	}{
		{func() error { return nil }, 3, first, ""},
		{func() error { return mount(second) }, 3, second, "serving the TLS certificate"},
		{write(nil), 3, second, "the one in use stays"},
		{write(chain), 3, second, "does not match"},
		{func() error { return os.Remove(second.keyFile) }, 3, second, "no such file"},
		{func() error { return os.Rename(third.keyFile, second.keyFile) }, 1, second, ""},
		{write(chain[:bytes.LastIndex(chain, []byte("-----BEGIN"))]), 1, second, ""},
		{write(chain[:len(chain)-100]), 3, second, "incomplete certificate"},
		{write(chain), 3, third, "serving the TLS certificate"},
		{func() error { return errors.Join(os.Remove(key), syscall.Mkfifo(key, 0o600)) }, 3, third, ""},
	} {
		noErrors(t, step.change())
		logger, log := recordingLogger()
		for range step.checks {
			s.check(logger, time.Now())
		}
		right := slices.EqualFunc(s.current.Load().chain, step.served.chain, (*x509.Certificate).Equal)
		if !right || !strings.Contains(log.String(), step.logged) || strings.Count(log.String(), "\n") != min(1, len(step.logged)) {
			t.Errorf("step %d: serves the right chain: %t, log: %s", i, right, log)
		}
	}
}
