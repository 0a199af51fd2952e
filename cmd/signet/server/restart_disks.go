//go:build linux || darwin

package server

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/signet-kms/signet/seal/detach"
)

// diskTestTimeout is how long a test write may take before its disk counts as hung.
const diskTestTimeout = 5 * time.Second

// checkDisks returns an error if a disk would keep the node from closing its files or from starting again.
func (r *restarter) checkDisks() error {
	for _, stall := range r.service.Sys.Health().Stalls {
		// The kernel can't replace a process while one of its threads is waiting for a hung volume.
		if stall.Cause != logStall {
			return errors.New(stall.Message)
		}
	}

	// The node notices a hung disk only when it writes to it.
	for _, dir := range []string{r.service.Core.Config.Store.Dir, r.cfg.Audit.Path} {
		if err := r.testDisk(dir); err != nil {
			return err
		}
	}
	return nil
}

// testDisk makes a test write in dir. It doesn't use the Raft log, because a failed write there would stop the node,
// and the next start could unseal it automatically.
func (r *restarter) testDisk(dir string) error {
	ctx, cancel := context.WithTimeout(context.Background(), diskTestTimeout)
	defer cancel()

	_, err := detach.Call(ctx, r.diskTests, func() (struct{}, error) { return struct{}{}, writeTestFile(dir) })
	switch {
	case errors.Is(err, detach.ErrBlocked):
		return fmt.Errorf("the disk of %s isn't responding", dir)
	case err != nil:
		return fmt.Errorf("a test write failed: %w", err)
	}
	return nil
}

// writeTestFile creates and syncs a file in dir, and leaves nothing behind. The file is empty, because a node can start
// on a full disk.
func writeTestFile(dir string) error {
	file, err := os.CreateTemp(dir, ".write-test-")
	if err != nil {
		return err
	}
	return errors.Join(os.Remove(file.Name()), file.Sync(), file.Close())
}
