//go:build linux || darwin

package server

import (
	"errors"
	"math"
	"os"
	"runtime/debug"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/api"
)

// memoryOutsideGo allows for what the cgroup counts but the Go runtime doesn't, such as the program's code, libcrypto,
// socket buffers, and seal programs.
const memoryOutsideGo = 48 << 20

// usableMemory returns how many bytes the Go runtime may use under the cgroup limit that read returns, or 0 if there
// is no limit. A tenth is left over, because the heap overshoots its limit while a collection runs.
func usableMemory(read memlimit.Provider) (int64, error) {
	limit, err := read()
	noLimit := errors.Is(err, memlimit.ErrNoLimit) ||
		errors.Is(err, memlimit.ErrNoCgroup) ||
		errors.Is(err, memlimit.ErrCgroupsNotSupported)
	if noLimit {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}

	total := int64(min(limit, math.MaxInt64))
	return max(total-total/10-memoryOutsideGo, total/2), nil
}

// followCgroup sets the runtime's memory limit, unless GOMEMLIMIT does. It leaves the environment alone, so that seal
// programs don't inherit the limit, and so that the restart after a seal reads the cgroup again.
func followCgroup() {
	usable, err := usableMemory(memlimit.FromCgroup)
	if err != nil {
		return // requestMemory logs it
	}
	if usable != 0 && os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(usable)
	}
}

// requestMemory returns and logs the limits to which the API fits its memory for requests.
func requestMemory(logger hclog.Logger) api.MemoryLimits {
	usable, err := usableMemory(memlimit.FromCgroup)
	if err != nil {
		logger.Info("can't read the cgroup's memory limit; set GOMEMLIMIT if there is one", "error", err)
	}

	limits := api.MemoryLimits{Hard: usable}
	if current := debug.SetMemoryLimit(-1); current != math.MaxInt64 {
		limits.Soft = current
	}

	if limits != (api.MemoryLimits{}) {
		logger.Info("memory is limited", "usable_in_cgroup_mib", limits.Hard>>20, "gomemlimit_mib", limits.Soft>>20)
	}

	collectsInTime := limits.Soft != 0 && limits.Soft <= limits.Hard
	if limits.Hard != 0 && !collectsInTime {
		logger.Warn("GOMEMLIMIT is too high for the cgroup's memory limit, so the node may be killed; unset it")
	}
	return limits
}
