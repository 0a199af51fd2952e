package ship

import (
	"cmp"
	"errors"
	"net"
	"net/url"
	"strconv"
	"strings"
)

func syslogKind() kind {
	return kind{
		name: Syslog, settings: networkSettings + "address facility framing max_message_size confirm_after keep_connection",
		configure: (*Settings).configureSyslog,
		transport: func(w *worker) transport { return &syslogTransport{Sink: w.Sink} },
	}
}

func (c *Settings) configureSyslog(s *Sink) error {
	s.KeepConnection = c.KeepConnection
	found := []error{
		c.configureTLS(s, c.TLSDisable),
		parseSetting(&s.Facility, "facility", cmp.Or(c.Facility, "local0"), parseFacility),
		parseSetting(&s.Newline, "framing", c.Framing, parseChoice("octet-counting", "newline")),
		parseSetting(&s.MaxMessage, "max_message_size", c.MaxMessageSize, c.parseMessageSize),
	}
	address, port := strings.TrimSpace(c.Address), "6514"
	if c.TLSDisable {
		port = "514"
	}
	if u, err := url.Parse("//" + address); err != nil || u.Host != address || !validHost(u) {
		found = append(found, settingErrorf("address", "must be host:port without a scheme, such as logs.example.com:6514; "+
			"for plain TCP add tls_disable = true; UDP is not supported"))
	} else {
		s.Target = net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), port))
	}
	return errors.Join(found...)
}

// parseFacility returns the number of a facility (RFC 5424, section 6.2.1).
func parseFacility(text string) (int, error) {
	numbers := map[string]int{"user": 1, "daemon": 3, "auth": 4, "authpriv": 10, "audit": 13}
	for i := range 8 {
		numbers["local"+strconv.Itoa(i)] = 16 + i
	}
	if n, ok := numbers[strings.ToLower(text)]; ok {
		return n, nil
	}
	return 0, errors.New("is unknown; use local0 to local7, auth, authpriv, audit, daemon or user")
}

func (c *Settings) parseMessageSize(text string) (int, error) {
	size, err := c.host.ParseSize(text)
	if err != nil || size < 1<<10 || size > 1<<20 {
		return 0, errors.New(`is not a size from "1KiB" to "1MiB"`)
	}
	return int(size), nil
}
