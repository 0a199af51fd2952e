package tlscmd

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

type pairFiles struct {
	CertFile string `json:"cert_file"`
	KeyFile  string `json:"key_file"`
}

func filesOf(dir, name string) (pairFiles, error) {
	base, err := filepath.Abs(filepath.Join(savedtext.ExpandHome(dir), name))
	return pairFiles{base + ".crt", base + ".key"}, err
}

// newTemplate returns a certificate that is valid for ttl, and since an hour ago, for clocks that are behind.
func newTemplate(ttl time.Duration) (*x509.Certificate, error) {
	if ttl < time.Hour {
		return nil, cli.UsageError("--ttl is less than an hour", "a number alone is seconds; write days as 365d")
	}
	now := time.Now().UTC().Truncate(time.Second)
	return &x509.Certificate{NotBefore: now.Add(-time.Hour), NotAfter: now.Add(ttl), BasicConstraintsValid: true}, nil
}

type authority struct {
	pairFiles
	cert *x509.Certificate
	key  crypto.PrivateKey
}

func readCA(c *cli.Env, dir string) (*authority, error) {
	files, err := filesOf(dir, "ca")
	if err != nil {
		return nil, err
	}
	var loaded tls.Config
	if err := savedtext.AddKeyPair(&loaded, files.CertFile, files.KeyFile); errors.Is(err, fs.ErrNotExist) {
		return nil, cli.UsageError("no CA: "+err.Error(), "name its directory with --ca-dir, or make one with: signet tls ca")
	} else if err != nil {
		return nil, fmt.Errorf("%s with %s: %w", files.CertFile, files.KeyFile, err)
	}
	pair := loaded.Certificates[0]
	cert, err := x509.ParseCertificate(pair.Certificate[0])
	switch {
	case err != nil:
		return nil, err
	case !cert.IsCA:
		return nil, fmt.Errorf("%s is not the certificate of a CA", files.CertFile)
	case time.Now().After(cert.NotAfter):
		return nil, fmt.Errorf("%s expired at %s; make a new CA in another directory", files.CertFile, cli.Cell(cert.NotAfter))
	}
	if info, err := os.Stat(files.KeyFile); err == nil {
		if err := savedtext.CheckPrivate(files.KeyFile, info); err != nil {
			c.Note("warning: " + err.Error())
		}
	}
	return &authority{files, cert, pair.PrivateKey}, nil
}

// issue writes a new key and its certificate, or neither. Without a CA the certificate is self-signed.
func issue(files pairFiles, template *x509.Certificate, ca *authority) error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	if ca == nil {
		ca = &authority{cert: template, key: key}
	}
	cert, certErr := x509.CreateCertificate(rand.Reader, template, ca.cert, key.Public(), ca.key)
	private, keyErr := x509.MarshalPKCS8PrivateKey(key)
	if err := errors.Join(certErr, keyErr); err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(files.KeyFile), 0o755); err != nil {
		return err
	}
	if err := createPEM(files.CertFile, 0o644, "CERTIFICATE", cert); err != nil {
		return err
	}
	if err = createPEM(files.KeyFile, 0o600, "PRIVATE KEY", private); err != nil {
		_ = os.Remove(files.CertFile)
	}
	return err
}

func createPEM(path string, mode fs.FileMode, label string, der []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if errors.Is(err, fs.ErrExist) {
		return cli.UsageError(cli.Printable(path)+" exists already", "no file is overwritten: choose another --dir")
	}
	if err != nil {
		return err
	}
	if err = errors.Join(pem.Encode(f, &pem.Block{Type: label, Bytes: der}), f.Sync(), f.Close()); err != nil {
		_ = os.Remove(path)
	}
	return err
}
