//go:build linux || darwin

package config

import (
	"crypto/x509"
	"fmt"
	"io/fs"
	"net"
	"os"
	"syscall"
	"testing"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/cmd/signet/cli"
	"github.com/signet-kms/signet/scripts/wording"
)

// File system and certificate errors get hints, however deeply they are wrapped.
func TestFileAndCertificateErrorHints(t *testing.T) {
	c := &Config{file: "signet.hcl"}
	file := func(err error) error {
		return c.withLine(fieldErrorf("data_dir", "%w", &fs.PathError{Op: "mkdir", Path: "/data", Err: err}))
	}
	network := func(err error) error { return &client.NetworkError{Address: "https://a:1", Err: err} }
	for _, c := range []struct {
		err  error
		hint string
	}{
		{file(syscall.EACCES), "@change-the-owner-of-data"},
		{file(syscall.EPERM), "@change-the-owner-of-data"},
		{file(syscall.ENOSPC), "@free-space-on-disk-of-data"},
		{file(syscall.EDQUOT), "@free-space-on-disk-of-data"},
		{file(syscall.EROFS), "@mounted-read-only"},
		{file(syscall.ENOTDIR), "@move-that-away"},
		{network(x509.UnknownAuthorityError{}), "@set-signet-cacert"},
		{network(x509.HostnameError{Certificate: &x509.Certificate{}}), "@name-certificate-for"},
		{network(fmt.Errorf("tls: %w", x509.CertificateInvalidError{Reason: x509.Expired})), "@clock-of-machine-right"},
		{client.ErrTokenFile, "chmod 600"},
	} {
		t.Setenv("SIGNET_CACERT", "")
		if got := cli.Hints(c.err); len(got) == 0 || !wording.Says(t, got[0], c.hint) {
			t.Errorf("%v: hints %q, want %q", c.err, got, c.hint)
		}
	}
	t.Setenv("SIGNET_CACERT", "ca.pem")
	if got := cli.Hints(network(x509.UnknownAuthorityError{})); len(got) != 1 || !wording.Says(t, got[0], "@signet-cacert-is-ca-pem") {
		t.Errorf("hints %q for another CA", got)
	}
	if got := cli.Hints(file(syscall.EIO)); got != nil {
		t.Errorf("hints %q for an error with no known fix", got)
	}
}

func TestListenErrorHints(t *testing.T) {
	t.Parallel()
	for err, want := range map[syscall.Errno]string{
		syscall.EADDRINUSE:    "@is-in-use",
		syscall.EADDRNOTAVAIL: "@not-address-of-machine-2",
		syscall.EACCES:        "@choose-one-above-1023",
		syscall.EINVAL:        "invalid argument",
	} {
		wrapped := &net.OpError{Op: "listen", Err: os.NewSyscallError("bind", err)}
		if got := describeListenError("192.0.2.1:81", wrapped); !wording.Says(t, got, want) {
			t.Errorf("%v: %q, want %q", err, got, want)
		}
	}
}
