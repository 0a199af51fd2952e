//go:build linux || darwin

package certificate

import (
	"bytes"
	"crypto/x509"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/test/harness/testca"
)

const oneDay = 24 * time.Hour

func noErrors(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func recordingLogger() (hclog.Logger, *strings.Builder) {
	out := &strings.Builder{}
	return hclog.New(&hclog.LoggerOptions{Output: out}), out
}

func serving(t *testing.T, p *testca.Pair) *Served {
	t.Helper()
	s, err := Load(p.CertFile, p.KeyFile)
	noErrors(t, err)
	return s
}

func TestCertificateWarnings(t *testing.T) {
	t.Parallel()
	s := serving(t, testca.WriteSelfSigned(t, 0, 90*oneDay, testca.WriteSelfSigned(t, -oneDay, 900*oneDay)))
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
	s := serving(t, testca.WriteSelfSigned(t, 0, 90*oneDay))
	early, logger := testca.WriteSelfSigned(t, oneDay, 180*oneDay), hclog.NewNullLogger()
	err := s.Replace(logger, early.CertFile, early.KeyFile, time.Now())
	var days atomic.Int32
	defer s.Watch(logger, func() time.Time { return time.Now().AddDate(0, 0, int(days.Load())) }, time.Millisecond)()
	if err == nil || s.current.Load().chain[0].Equal(early.Chain[0]) {
		t.Fatal("it is served before its time")
	}
	days.Store(15)
	for end := time.Now().Add(30 * time.Second); !s.current.Load().chain[0].Equal(early.Chain[0]); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("it is not served once it is valid")
		}
	}
}

// The files are links into a directory that is replaced, as in a Secret volume, or are written in place.
func TestChangedCertificateIsServedOnceWhole(t *testing.T) {
	t.Parallel()
	intermediate := testca.WriteSelfSigned(t, -oneDay, 900*oneDay)
	first, second, third := testca.WriteSelfSigned(t, -oneDay, 90*oneDay), testca.WriteSelfSigned(t, -oneDay, 90*oneDay), testca.WriteSelfSigned(t, -oneDay, 90*oneDay, intermediate)
	volume := t.TempDir()
	data, cert, key := filepath.Join(volume, "..data"), filepath.Join(volume, "tls.crt"), filepath.Join(volume, "tls.key")
	mount := func(p *testca.Pair) error {
		return errors.Join(os.Chmod(p.KeyFile, 0o440), os.Symlink(filepath.Dir(p.CertFile), data+"_tmp"), os.Rename(data+"_tmp", data))
	}
	noErrors(t, mount(first), os.Symlink("..data/tls.crt", cert), os.Symlink("..data/tls.key", key))
	s, err := Load(cert, key)
	chain, readErr := os.ReadFile(third.CertFile)
	noErrors(t, err, readErr)
	write := func(text []byte) func() error { return func() error { return os.WriteFile(cert, text, 0o600) } }
	for i, step := range []struct {
		change func() error
		checks int
		served *testca.Pair
		logged string
	}{
		{func() error { return nil }, 3, first, ""},
		{func() error { return mount(second) }, 3, second, "serving the TLS certificate"},
		{write(nil), 3, second, "still using the previous one"},
		{write(chain), 3, second, "does not match"},
		{func() error { return os.Remove(second.KeyFile) }, 3, second, "no such file"},
		{func() error { return os.Rename(third.KeyFile, second.KeyFile) }, 1, second, ""},
		{write(chain[:bytes.LastIndex(chain, []byte("-----BEGIN"))]), 1, second, ""},
		{write(chain[:len(chain)-100]), 3, second, "PEM block"},
		{write(chain), 3, third, "serving the TLS certificate"},
		{func() error { return errors.Join(os.Remove(key), syscall.Mkfifo(key, 0o600)) }, 3, third, ""},
	} {
		noErrors(t, step.change())
		logger, log := recordingLogger()
		for range step.checks {
			s.check(logger, time.Now())
		}
		right := slices.EqualFunc(s.current.Load().chain, step.served.Chain, (*x509.Certificate).Equal)
		if !right || !strings.Contains(log.String(), step.logged) || strings.Count(log.String(), "\n") != min(1, len(step.logged)) {
			t.Errorf("step %d: serves the right chain: %t, log: %s", i, right, log)
		}
	}
}
