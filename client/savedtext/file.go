package savedtext

import (
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
)

// ExpandHome expands a leading "~" in path to the home directory. This covers paths that no shell
// has expanded: those in quotes, after "=" or in a file. If a directory named "~" exists, path is
// returned unchanged.
func ExpandHome(path string) string {
	rest, ok := strings.CutPrefix(path, "~")
	if !ok || rest != "" && !os.IsPathSeparator(rest[0]) {
		return path
	}
	if _, err := os.Lstat("~"); err == nil {
		return path
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return path
	}
	return filepath.Join(home, rest)
}

// CheckPrivate returns an error if every user has access to a service's secret file. Its group may
// have: a Kubernetes Secret belongs to root, and reaches the service through fsGroup. info must describe
// the file, not a link to it. Windows has no such modes, so there every file passes.
func CheckPrivate(path string, info os.FileInfo) error {
	if mode := info.Mode().Perm(); mode&0o007 != 0 && runtime.GOOS != "windows" {
		return fmt.Errorf("%s can be read by others (mode %04o); run chmod 600 on it, or mount it with mode 0440", path, mode)
	}
	return nil
}

// errPEMAsPath takes the place of an error that would quote the path, and with it a private key.
var errPEMAsPath = errors.New("the value is PEM text, but the path of a file is expected: save the text to a file, " +
	"and give its path")

// ReadPEM reads a file and normalises it with [PEM]. It fails only if the file cannot be read.
func ReadPEM(path string) ([]byte, error) {
	if boundary.MatchString(path) {
		return nil, errPEMAsPath
	}
	raw, err := os.ReadFile(ExpandHome(path))
	if err != nil {
		return nil, err
	}
	return PEM(raw), nil
}

// AddKeyPair loads a certificate and its key into config. It is like tls.LoadX509KeyPair, but reads
// the files with [ReadPEM].
func AddKeyPair(config *tls.Config, certFile, keyFile string) error {
	cert, err := ReadPEM(certFile)
	if err != nil {
		return err
	}
	key, err := ReadPEM(keyFile)
	if err != nil {
		return err
	}
	defer clear(key)
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return err
	}
	config.Certificates = append(config.Certificates, pair)
	return nil
}
