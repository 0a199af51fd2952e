//go:build signet_testhook

package testhook

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"time"
)

// At kills the process or waits, if a file in [Dir] says so.
func At(p Point, data ...byte) {
	dir := os.Getenv(Dir)
	if dir == "" {
		return
	}
	name := filepath.Join(dir, string(p))
	if prefix, err := os.ReadFile(name + Crash); err == nil && bytes.HasPrefix(data, prefix) && os.Remove(name+Crash) == nil {
		_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
		select {}
	}
	if !exists(name + Hold) {
		return
	}
	if err := os.WriteFile(name+Held, nil, 0o600); err != nil {
		panic(err)
	}
	for exists(name + Hold) {
		time.Sleep(5 * time.Millisecond)
	}
}

func exists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}

// Limit returns the number in the environment variable, or value if that is not set.
func Limit[T ~int64 | ~uint64](name LimitName, value T) T {
	text := os.Getenv(string(name))
	if text == "" {
		return value
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		panic(err)
	}
	return T(n)
}
