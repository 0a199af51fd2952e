//go:build linux || darwin

package server

import (
	"bytes"
	"crypto/fips140"
	"io"
	"os"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/signet-kms/signet/audit/safeurl"
	"github.com/signet-kms/signet/cmd/signet/server/config"
	"github.com/signet-kms/signet/cmd/signet/server/logqueue"
	"github.com/signet-kms/signet/kms"
)

// newLogger returns the server's logger, and makes the queue report dropped lines in the same format.
func newLogger(cfg *config.Config, queue *logqueue.Queue) hclog.Logger {
	loggerFor := func(output io.Writer, level hclog.Level) hclog.Logger {
		return hclog.New(&hclog.LoggerOptions{
			Name:       "signet",
			Level:      level,
			Output:     output,
			JSONFormat: cfg.LogFormat == "json",
		})
	}

	queue.SetNotice(func(dropped uint64) []byte {
		var line bytes.Buffer
		loggerFor(&line, hclog.Warn).Warn("dropped log lines that stderr didn't accept", "lines", dropped)
		return line.Bytes()
	})
	return loggerFor(safeURLWriter{queue}, hclog.LevelFromString(cfg.LogLevel))
}

// safeURLWriter hides the credentials of URLs. The logger passes it a whole line at a time.
type safeURLWriter struct{ output io.Writer }

func (w safeURLWriter) Write(line []byte) (int, error) {
	if !safeurl.MayNeedRedacting(line) {
		return w.output.Write(line)
	}
	_, err := io.WriteString(w.output, safeurl.Redact(string(line)))
	return len(line), err
}

func droppedLinesMetric(queue *logqueue.Queue) prometheus.Collector {
	return prometheus.NewCounterFunc(prometheus.CounterOpts{
		Name: "signet_log_dropped_lines_total",
		Help: "Lines of the server log that were dropped because stderr was blocked, too slow, or closed.",
	}, func() float64 { return float64(queue.Dropped()) })
}

// logStart logs the node's version, and any warnings about its configuration and its memory protections.
func logStart(logger hclog.Logger, cfg *config.Config, version string, afterSeal bool, unprotected []string) {
	fields := []any{"version", version, "pid", os.Getpid(), "data_dir", cfg.DataDir}
	if fips140.Enabled() {
		fields = append(fields, "go_fips140", "on")
	}
	if afterSeal {
		logger.Info("node restarted to clear its memory", fields...)
	} else {
		logger.Info("node starting", fields...)
	}

	for _, warning := range unprotected {
		logger.Warn("a memory protection is unavailable", "what", warning)
	}
	logRSA(logger)
	cfg.LogWarnings(logger)
}

// logStall is the cause that the node reports while stderr is blocked.
const logStall = "server_log"

// logStalledAfter is how long a write to stderr may take before the node reports a stall.
const logStalledAfter = 5 * time.Second

// watchLog makes the node report a blocked stderr, which the log itself can't do. The node stays ready.
func watchLog(service *kms.Service, queue *logqueue.Queue) {
	stalled := func() bool { return queue.Pending() >= logStalledAfter }
	service.Sys.WatchStall(logStall, "the server log is blocked because stderr isn't accepting output", stalled)
}

// readyTimeout is how long startup waits for the ready line to be printed.
const readyTimeout = 5 * time.Second

// announce calls o.Ready after the lines that have been logged so far. Stdout often leads to the same collector as
// stderr. If it is blocked, the node must still go on to join its cluster and unseal itself.
func announce(o Options, logger hclog.Logger, status Status) error {
	o.Log.Flush()

	printed := make(chan error, 1)
	go func() { printed <- o.Ready(status) }()

	select {
	case err := <-printed:
		return err
	case <-time.After(readyTimeout):
		// The ready line will still be the first, because an os.File handles one write at a time.
		logger.Warn("stdout is blocked, so the ready line is delayed")
		return nil
	}
}
