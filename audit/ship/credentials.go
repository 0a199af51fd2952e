package ship

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"strings"

	"github.com/signet-kms/signet/client/savedtext"
)

var visibleASCII = regexp.MustCompile(`^[!-~]*$`)

func (c *Settings) configureTLS(s *Sink, plain bool) error {
	switch {
	case plain && c.CACert+c.ClientCert+c.ClientKey+c.ServerName != "":
		return settingErrorf("tls_disable", "the sink does not use TLS, so its other tls_ settings have no effect; remove them, or turn TLS on")
	case (c.ClientCert == "") != (c.ClientKey == ""):
		return settingErrorf("tls_client_cert", "must be set together with tls_client_key")
	case !plain:
		s.TLS = c.loadTLS
	}
	return nil
}

func (c *Settings) loadTLS() (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: c.ServerName}
	var found []error
	if c.CACert != "" {
		config.RootCAs = x509.NewCertPool()
		if pem, err := savedtext.ReadPEM(c.CACert); err != nil {
			found = append(found, settingErrorf("tls_ca_cert", "%w", withoutPath(err)))
		} else if !config.RootCAs.AppendCertsFromPEM(pem) {
			found = append(found, settingErrorf("tls_ca_cert", "%s contains no certificate in PEM format", c.CACert))
		}
	}
	if c.ClientCert != "" {
		if err := savedtext.AddKeyPair(config, c.ClientCert, c.ClientKey); err != nil {
			found = append(found, settingErrorf("tls_client_cert", "can't load the certificate with the key in tls_client_key: %w", withoutPath(err)))
		} else if leaf := config.Certificates[0].Leaf; leaf != nil && c.host.Now().After(leaf.NotAfter) {
			found = append(found, settingErrorf("tls_client_cert", "%s has expired", c.ClientCert))
		}
	}
	return config, errors.Join(found...)
}

// authScheme matches a scheme that was saved along with its token.
var authScheme = regexp.MustCompile(`(?i)^(bearer|splunk|apikey)(\s+|$)`)

// readSecret returns the sink's token or password. A password loses only its line ending.
func (c *Settings) readSecret() (string, error) {
	if c.TokenFile == "" {
		password, err := readCredential(c.PasswordFile, bytes.Clone)
		if err != nil {
			return "", settingErrorf("password_file", "%w", err)
		}
		return password, nil
	}
	const wrapping = " \t\"'`"
	token, err := readCredential(c.TokenFile, savedtext.Pasted)
	if err != nil {
		return "", settingErrorf("token_file", "%w", err)
	}
	token = strings.Trim(savedtext.Plain(token), wrapping)
	if name, value, ok := strings.Cut(token, ":"); ok && strings.EqualFold(name, cmp.Or(c.TokenHeader, "Authorization")) {
		token = strings.Trim(value, wrapping)
	}
	checked := strings.ReplaceAll(token, " ", "") // with token_header, the file has the header's whole value
	if c.TokenHeader == "" {
		token = strings.Trim(authScheme.ReplaceAllString(token, ""), wrapping)
		checked = token
		if strings.HasPrefix(strings.ToLower(token), "basic ") {
			return "", settingErrorf("token_file", "%s contains HTTP Basic credentials, not a token; use username and password_file instead", c.TokenFile)
		}
	}
	if checked == "" || !visibleASCII.MatchString(checked) {
		return "", settingErrorf("token_file", "%s must contain only the token, in ASCII without spaces", c.TokenFile)
	}
	return token, nil
}

// readCredential returns the one line of a private file, after clean has been applied to its text.
func readCredential(path string, clean func([]byte) []byte) (string, error) {
	info, err := os.Stat(path)
	if err != nil {
		return "", withoutPath(err)
	}
	if !info.Mode().IsRegular() || info.Size() > 64<<10 {
		return "", fmt.Errorf("%s is not a regular file of at most 64 KiB", path)
	}
	if err := savedtext.CheckPrivate(path, info); err != nil {
		return "", err
	}
	raw, err := os.ReadFile(path)
	if err == nil {
		raw, err = savedtext.Decode(raw)
	}
	if err != nil {
		return "", err
	}
	line := strings.Trim(string(clean(raw)), "\r\n")
	if line == "" || strings.ContainsAny(line, "\r\n") {
		return "", fmt.Errorf("%s must have exactly one line", path)
	}
	return line, nil
}

// withoutPath drops the file name from err. It may be the secret itself, pasted into the field.
func withoutPath(err error) error {
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		return fmt.Errorf("%w; set this to the path of a readable file", pathErr.Err)
	}
	return err
}
