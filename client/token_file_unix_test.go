//go:build unix

package client

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func TestTokenFileIsRefused(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := func(name, content string, mode os.FileMode) string {
		path := filepath.Join(dir, name)
		writeFile(t, path, []byte(content))
		if err := os.Chmod(path, mode); err != nil {
			t.Fatal(err)
		}
		return path
	}
	fifo := filepath.Join(dir, "fifo")
	if err := syscall.Mkfifo(fifo, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{
		file("group", canary, 0o640), file("world", canary, 0o604), file("group-writable", canary, 0o620),
		file("lines", canary+"\nsecond", 0o600), file("binary", canary+"\x00", 0o600), file("long", strings.Repeat("a", maxToken+1), 0o600),
		dir, fifo,
	} {
		_, err := FileToken(path)(context.Background())
		if !errors.Is(err, ErrTokenFile) || strings.Contains(err.Error(), canary) {
			t.Errorf("%s: %v", filepath.Base(path), err)
		}
	}
	for _, path := range []string{filepath.Join(dir, "none"), file("empty", " \n", 0o600)} {
		if _, err := FileToken(path)(context.Background()); !errors.Is(err, ErrNoToken) {
			t.Errorf("%s: %v", filepath.Base(path), err)
		}
	}
}
