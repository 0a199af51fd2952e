package ship

import (
	"errors"
	"net/netip"
	"net/url"
	"regexp"
	"strings"
)

var headerName = regexp.MustCompile(`^[A-Za-z][\w-]*$`)

func httpKind() kind {
	api := httpAPI{contentType: "application/x-ndjson", scheme: "Bearer", otherLogin: "; for another header or scheme, set token_header", post: (*httpTransport).postLines}
	return kind{name: HTTP, settings: basicSettings + "token_header", configure: (*Settings).configurePlainHTTP, transport: api.transport}
}

func (c *Settings) configurePlainHTTP(s *Sink) error {
	s.TokenHeader = c.TokenHeader
	return errors.Join(
		c.configureHTTP(s, func(*url.URL) error { return nil }),
		refuseIf(c.TokenHeader != "" && (c.TokenFile == "" || !headerName.MatchString(c.TokenHeader)),
			"token_header", "must be the name of a header, such as X-Api-Key, and requires token_file"),
	)
}

// configureHTTP handles the settings that the kinds over HTTP share. endpoint completes and checks
// the path of the url.
func (c *Settings) configureHTTP(s *Sink, endpoint func(*url.URL) error) error {
	s.Username = c.Username
	if c.TokenFile+c.PasswordFile != "" {
		s.Secret = c.readSecret
	}
	return errors.Join(
		c.configureURL(s, endpoint),
		parseSetting(&s.SkipRejected, "on_reject", c.OnReject, parseChoice("wait", "skip")),
		refuseIf(c.TokenFile != "" && c.PasswordFile != "", "password_file", "cannot be combined with token_file"),
		refuseIf((c.Username == "") != (c.PasswordFile == ""), "username", "must be set together with password_file"),
		refuseIf(strings.Contains(c.Username, ":"), "username", "cannot contain a colon"),
	)
}

// configureURL does not quote the url in errors, because it may contain a secret.
func (c *Settings) configureURL(s *Sink, endpoint func(*url.URL) error) error {
	u, err := url.Parse(strings.TrimSpace(c.URL))
	switch {
	case err != nil || u.Scheme != "https" && u.Scheme != "http" || !validHost(u):
		return settingErrorf("url", "must be a URL such as https://logs.example.com:8088")
	case u.User != nil:
		return settingErrorf("url", "must not contain credentials; use token_file, or username and password_file")
	case u.Scheme == "https" && c.TLSDisable:
		return settingErrorf("tls_disable", "can't be used with an https URL; to trust a private certificate, set tls_ca_cert")
	case u.Scheme == "http" && !c.TLSDisable && !isLoopback(u.Hostname()):
		return settingErrorf("url", "http sends records and credentials unencrypted; use https, or add tls_disable = true")
	}
	if err := endpoint(u); err != nil {
		return err
	}
	s.Target = u.String()
	return c.configureTLS(s, u.Scheme == "http")
}

// defaultPath gives u the path of the receiver's API if it has none.
func defaultPath(u *url.URL, path string) {
	if u.Path = strings.Trim(u.Path, "/"); u.Path == "" {
		u.Path = path
	} else {
		u.Path = "/" + u.Path // one slash, also where the address that it was added to ended in one
	}
}

func isLoopback(host string) bool {
	addr, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && addr.Unmap().IsLoopback()
}
