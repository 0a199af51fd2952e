package api

import (
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
)

// connectionLog receives the error log of net/http, to which anybody who reaches the port
// can add lines. One line a minute of each kind is a warning, and the others are for the
// debug level. Kinds are limited apart, so that clients cannot hide a failing listener.
type connectionLog struct {
	log hclog.Logger

	mu                       sync.Mutex
	handshake, accept, other lineLimit
}

type lineLimit struct {
	next       time.Time // no warning before
	suppressed int       // lines since the last warning
}

// Write takes one line.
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

// admit reports whether line is a warning, and how many of its kind were not since the last.
func (c *connectionLog) admit(line string, now time.Time) (warn bool, suppressed int) {
	limit := &c.other
	switch {
	case strings.HasPrefix(line, "http: TLS handshake error"):
		if strings.HasSuffix(line, ": EOF") || strings.HasSuffix(line, "connection reset by peer") {
			return false, 0 // such as a load balancer's TCP check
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
