package ship

import (
	"cmp"
	"crypto/tls"
	"time"
)

// Kinds of sinks.
const (
	Syslog  = "syslog"  // RFC 5424 over TCP or TLS
	HTTP    = "http"    // newline-delimited JSON
	Splunk  = "splunk"  // HTTP Event Collector
	Elastic = "elastic" // bulk API
	Loki    = "loki"    // push API
	File    = "file"
	Stdout  = "stdout"
)

// Sink is one destination, usually the result of Configure. It holds no secrets: credentials are
// loaded when they are needed, so they can be replaced without a restart.
type Sink struct {
	Kind      string
	Name      string // unique; part of the cursor's file name
	Target    string // host:port for Syslog, a path for File, otherwise a URL
	ECS       bool   // use the field names of the Elastic Common Schema
	Hold      bool   // keep undelivered segments from being pruned; see Holds
	FirstSeq  uint64 // earlier records are not sent
	Transient bool   // the sink ends with the process, so it has no cursor file and always starts at FirstSeq
	Warning   error  // a *SettingError for a setting with which a receiver may confirm records and drop them

	Timeout time.Duration               // for one request, connection attempt or write; default 30 s
	TLS     func() (*tls.Config, error) // called again after a failure; nil for plain TCP

	// ConfirmAfter is how long a Syslog receiver or a File must stay intact before records count as
	// delivered. The default is 30 s.
	ConfirmAfter time.Duration

	// For Syslog.
	Facility       int
	MaxMessage     int  // bytes, including the header; default 8000
	Newline        bool // end messages with LF instead of counting octets
	KeepConnection bool // confirm by time alone, for receivers that ignore a half-close

	// For the HTTP kinds.
	Secret       func() (string, error) // returns the token, or the password of Username; may be nil
	Username     string
	TokenHeader  string // header for the bare token, instead of Authorization
	Index        string // Splunk and Elastic
	Tenant       string // Loki
	Labels       map[string]string
	SkipRejected bool // replace a permanently rejected record with a placeholder instead of waiting
}

func (s Sink) withDefaults() Sink {
	s.Timeout = cmp.Or(s.Timeout, 30*time.Second)
	s.ConfirmAfter = cmp.Or(s.ConfirmAfter, 30*time.Second)
	s.MaxMessage = cmp.Or(s.MaxMessage, 8000) // rsyslog cuts messages at 8096 bytes by default
	return s
}
