package rest

import (
	"log"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
)

// newConnectionLog returns a logger for http.Server.ErrorLog.
func newConnectionLog(to hclog.Logger) *log.Logger { return log.New(&connectionLog{log: to}, "", 0) }

// connectionLog rate-limits net/http's error log, which any client could flood. Lines fall into
// three categories: handshake errors, accept errors and all others. In each category, one line per
// minute is a warning and the rest are logged at debug level. The limits are separate so that
// client errors cannot hide a failing listener.
type connectionLog struct {
	log hclog.Logger

	mu                       sync.Mutex
	handshake, accept, other lineLimit
}

type lineLimit struct {
	next       time.Time // earliest time for the next warning
	suppressed int       // number of lines demoted to debug level since the last warning
}

// Write logs p, which must be a single line.
func (c *connectionLog) Write(p []byte) (int, error) {
	line := strings.TrimSpace(string(p))
	switch warn, suppressed := c.admit(line, time.Now()); {
	case !warn:
		c.log.Debug(line)
	case suppressed > 0:
		c.log.Warn(line, "suppressed", suppressed)
	default:
		c.log.Warn(line)
	}
	return len(p), nil
}

// admit reports whether to log line as a warning, and how many lines in its category were
// suppressed since the previous warning.
func (c *connectionLog) admit(line string, now time.Time) (warn bool, suppressed int) {
	limit := &c.other
	switch {
	case strings.HasPrefix(line, "http: TLS handshake error"):
		if strings.HasSuffix(line, ": EOF") || strings.HasSuffix(line, "connection reset by peer") {
			return false, 0 // the peer just disconnected, as a load balancer's TCP check does
		}
		limit = &c.handshake
	case strings.HasPrefix(line, "http: Accept error"):
		limit = &c.accept
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if now.Before(limit.next) {
		limit.suppressed++
		return false, 0
	}
	suppressed = limit.suppressed
	*limit = lineLimit{next: now.Add(time.Minute)}
	return true, suppressed
}
