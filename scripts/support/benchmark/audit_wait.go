package main

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/loadgen"
)

// backgroundLimit is how long a node may take for one step of the work on its audit log.
const backgroundLimit = 15 * time.Minute

// awaitBackground returns when a step of the node's background work is done.
func (s *server) awaitBackground(ctx context.Context, step string, done func() (bool, error)) error {
	for end := time.Now().Add(backgroundLimit); s.State() == nil && time.Now().Before(end); {
		if finished, err := done(); finished || err != nil {
			return err
		}
		if err := loadgen.Sleep(ctx, 250*time.Millisecond); err != nil {
			return err
		}
	}
	return fmt.Errorf("the node didn't finish %s; its log:\n%s", step, s.Log)
}

// awaitCompression returns when the node has compressed and indexed all closed segments.
func (s *server) awaitCompression(ctx context.Context) error {
	plain, err := fs.Glob(os.DirFS(s.auditDir()), "audit-*.log")
	if err != nil {
		return err
	}

	return s.awaitBackground(ctx, "compressing its audit log", func() (bool, error) {
		for ; len(plain) > 0; plain = plain[1:] {
			if _, err := os.Stat(filepath.Join(s.auditDir(), plain[0])); !os.IsNotExist(err) {
				return false, err
			}
		}
		return true, nil
	})
}

// awaitCheckpoint returns when the node's hash tree covers the given number of records.
func (s *server) awaitCheckpoint(ctx context.Context, records int) error {
	return s.awaitBackground(ctx, "hashing its audit log", func() (bool, error) {
		var response struct{ Data wire.AuditLogs }
		err := s.admin(ctx, "GET", "sys/audit-log/trees", "", &response)
		trees := response.Data.Logs
		return len(trees) == 1 && trees[0].Size >= int64(records), err
	})
}

// becomesIdle waits for the end of the node's background work, such as the self-check and building the totals.
func (b *bench) becomesIdle(ctx context.Context, s *server, patience time.Duration) (bool, error) {
	const (
		busy         = 0.03 // of a core; the self-check of a long log takes 0.1
		quietPeriods = 3    // the node pauses for up to a second between two kinds of work
	)

	period := b.Rest / 4
	end := time.Now().Add(patience)
	for quiet := 0; quiet < quietPeriods; {
		cpu, err := cpuDuring([]*server{s}, func() error { return loadgen.Sleep(ctx, period) })
		switch {
		case err != nil:
			return false, err
		case cpu[0] < busy*float64(period.Microseconds()):
			quiet++
		case time.Now().After(end):
			return false, nil
		default:
			quiet = 0
		}
	}
	return true, nil
}
