//go:build linux || darwin

package server

import (
	"errors"
	"io/fs"
	"testing"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

func TestUsableMemory(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name    string
		limit   uint64
		err     error
		wantMiB int64
		wantErr error
	}{
		{name: "a small container", limit: 512 << 20, wantMiB: 412},
		{name: "a large container", limit: 10 << 30, wantMiB: 9168},
		{name: "a limit below the allowance", limit: 40 << 20, wantMiB: 20},
		{name: "no limit", err: memlimit.ErrNoLimit},
		{name: "no cgroup", err: memlimit.ErrNoCgroup},
		{name: "another operating system", err: memlimit.ErrCgroupsNotSupported},
		{name: "an unreadable file", err: fs.ErrPermission, wantErr: fs.ErrPermission},
	} {
		got, err := usableMemory(func() (uint64, error) { return tc.limit, tc.err })
		if !errors.Is(err, tc.wantErr) {
			t.Errorf("%s: the error is %v, want %v", tc.name, err, tc.wantErr)
		}
		if got>>20 != tc.wantMiB {
			t.Errorf("%s: %d MiB are usable, want %d", tc.name, got>>20, tc.wantMiB)
		}
	}
}
