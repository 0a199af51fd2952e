package witness

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"filippo.io/torchwood"
	"golang.org/x/mod/sumdb/note"

	"github.com/signet-kms/signet/client/savedtext"
)

// Settings is a witness block as the configuration file has it.
type Settings struct {
	URL        string `hcl:"url,optional"`
	Key        string `hcl:"key,optional"`
	CACert     string `hcl:"tls_ca_cert,optional"`
	TLSDisable bool   `hcl:"tls_disable,optional"`
}

// Witness is one configured witness. It is safe for concurrent use.
type Witness struct {
	Name string
	Key  string // its verifier key, in canonical form

	verifier note.Verifier
	endpoint string
	caFile   string
}

// SettingError reports an invalid setting. It quotes neither a URL nor a key, which may be secrets.
type SettingError struct {
	Name string // of the setting, or "witness" for the whole block
	Err  error
}

func (e *SettingError) Error() string { return e.Name + ": " + e.Err.Error() }
func (e *SettingError) Unwrap() error { return e.Err }

func settingErrorf(name, format string, args ...any) error {
	return &SettingError{name, fmt.Errorf(format, args...)}
}

var validName = regexp.MustCompile(`^[A-Za-z0-9][\w./-]{0,127}$`)

// Configure returns a witness. It reads no file: see CheckFiles. The error joins one *SettingError for
// each problem; even then the Witness has whatever is valid.
func Configure(name string, c Settings) (Witness, error) {
	w := Witness{Name: name, caFile: savedtext.ExpandHome(c.CACert)}
	var badName error
	if !validName.MatchString(name) {
		badName = settingErrorf("witness", "the name must have 1 to 128 characters, "+
			"using only letters, digits, periods, slashes, hyphens, and underscores")
	}
	err := errors.Join(badName, w.setURL(c), w.setKey(strings.TrimSpace(c.Key)))
	return w, err
}

func (w *Witness) setURL(c Settings) error {
	u, err := url.Parse(strings.TrimSpace(c.URL))
	if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Hostname() == "" || !validPort(u.Port()) {
		return settingErrorf("url", "must be a URL such as https://witness.example.com")
	}
	addr, _ := netip.ParseAddr(u.Hostname())
	switch plain := u.Scheme == "http"; {
	case u.User != nil || u.RawQuery != "" || u.Fragment != "":
		return settingErrorf("url", "must not contain credentials, a query, or a fragment")
	case !plain && c.TLSDisable:
		return settingErrorf("tls_disable", "can't be used with an https URL; to trust a private certificate, set tls_ca_cert")
	case plain && c.CACert != "":
		return settingErrorf("tls_ca_cert", "has no effect with an http url; use https")
	case plain && !c.TLSDisable && u.Hostname() != "localhost" && !addr.Unmap().IsLoopback():
		return settingErrorf("url", "over plain HTTP, an attacker on the network could trigger a false tampering alarm; "+
			"use https, or add tls_disable = true")
	}
	w.endpoint = strings.TrimSuffix(strings.TrimRight(u.String(), "/"), addCheckpoint) + addCheckpoint
	return nil
}

func validPort(port string) bool {
	n, err := strconv.ParseUint(port, 10, 16)
	return port == "" || err == nil && n != 0
}

func (w *Witness) setKey(key string) error {
	const want = "the verifier key that the witness's operator publishes, such as witness.example.com+1a2b3c4d+BC…"
	v, err := torchwood.NewCosignatureVerifier(key)
	_, notALog := note.NewVerifier(key)
	switch {
	case strings.HasPrefix(key, "PRIVATE+KEY+") || strings.Contains(key, "PRIVATE KEY"):
		return settingErrorf("key", "this is a private key, which only the witness may have; use %s", want)
	case notALog == nil:
		return settingErrorf("key", "this key signs logs (type 1), not cosignatures (type 4); use %s", want)
	case err != nil && strings.Count(key, "+") >= 2:
		return settingErrorf("key", "%w: the key is incomplete, damaged, or not an Ed25519 key; use %s", err, want)
	case err != nil:
		return settingErrorf("key", "must be %s", want)
	case strings.Contains(key, "#"):
		return settingErrorf("key", "the key's name contains #, which isn't allowed in a trust file")
	}
	w.Key, w.verifier = v.String(), v
	return nil
}

// CheckFiles reads the CA's file. Its error is a *SettingError.
func (w Witness) CheckFiles() error {
	_, err := w.loadTLS()
	return err
}

func (w Witness) loadTLS() (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if w.caFile == "" {
		return config, nil
	}
	if strings.Contains(w.caFile, "-----BEGIN") {
		return nil, settingErrorf("tls_ca_cert", "must be the path of a file, not its content")
	}
	pem, err := savedtext.ReadPEM(w.caFile)
	if err != nil {
		return nil, settingErrorf("tls_ca_cert", "%w", err)
	}
	if config.RootCAs = x509.NewCertPool(); !config.RootCAs.AppendCertsFromPEM(pem) {
		return nil, settingErrorf("tls_ca_cert", "%s contains no certificate in PEM format", w.caFile)
	}
	return config, nil
}
