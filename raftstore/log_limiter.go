package raftstore

import (
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
)

// repeatInterval is the minimum time between two log lines about the same lasting condition.
const repeatInterval = time.Minute

// LogLimiter keeps a retry loop from flooding the server log. Its zero value is ready for concurrent use.
type LogLimiter struct {
	mu     sync.Mutex
	last   map[string]time.Time // message and subject → when it was last logged
	pruned time.Time
}

// Warn logs a warning at most once a minute for each node or key that args names. It logs repeats at the debug level.
func (l *LogLimiter) Warn(log hclog.Logger, msg string, args ...any) {
	log.Log(l.level(time.Now(), hclog.Warn, msg, args), msg, args...)
}

// level returns the wanted level, or hclog.Debug if the line is a repeat.
func (l *LogLimiter) level(now time.Time, wanted hclog.Level, msg string, args []any) hclog.Level {
	key := msg
	for _, subject := range []string{"node", "key", "peer", "target", "from"} {
		key += fmt.Sprint(" ", logField(args, subject))
	}

	l.mu.Lock()
	defer l.mu.Unlock()

	if now.Sub(l.last[key]) < repeatInterval {
		return hclog.Debug
	}

	if now.Sub(l.pruned) >= repeatInterval {
		maps.DeleteFunc(l.last, func(_ string, at time.Time) bool { return now.Sub(at) >= repeatInterval })
		l.pruned = now
	}
	if l.last == nil {
		l.last = map[string]time.Time{}
	}
	l.last[key] = now
	return wanted
}

// logField returns the value of the named field in a log line's arguments, or nil.
func logField(args []any, name string) any {
	for i := 0; i+1 < len(args); i += 2 {
		if args[i] == name {
			return args[i+1]
		}
	}
	return nil
}
