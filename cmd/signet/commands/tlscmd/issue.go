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
	"io"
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
		return nil, cli.UsageError("--ttl must be at least one hour",
			"a number without a unit means seconds; for days, write 365d")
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
		return nil, cli.UsageError("can't read the CA: "+err.Error(),
			"pass the CA's directory with --ca-dir, or create a CA with: signet tls ca")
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
func issue(c *cli.Env, files pairFiles, template *x509.Certificate, ca *authority) error {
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
	if err := createPEM(c, cli.Output{Path: files.CertFile, Public: true}, "CERTIFICATE", cert); err != nil {
		return err
	}
	if err = createPEM(c, cli.Output{Path: files.KeyFile}, "PRIVATE KEY", private); err != nil {
		_ = os.Remove(files.CertFile)
	}
	return err
}

func createPEM(c *cli.Env, to cli.Output, label string, der []byte) error {
	err := c.WriteOutput(to, func(w io.Writer) error { return pem.Encode(w, &pem.Block{Type: label, Bytes: der}) })
	if cli.IsUsage(err) { // the file exists
		return cli.UsageError(err.Error(), "choose another --dir, because this command doesn't overwrite files")
	}
	return err
}
