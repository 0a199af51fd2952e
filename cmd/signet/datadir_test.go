//go:build linux || darwin

package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestRootDoesNotWriteIntoAnotherUsersDataDirectory(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	for command, owned := range map[string]string{"operator snapshot restore none --accept-resurrection": "", "operator recover": "raft"} {
		dir, file := t.TempDir(), filepath.Join(t.TempDir(), "signet.hcl")
		owned = filepath.Join(dir, owned)
		if err := errors.Join(os.MkdirAll(owned, 0o700), os.Chown(owned, 1234, 1234), os.WriteFile(file, fmt.Appendf(nil, "data_dir = %q\n", dir), 0o600)); err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		code := run(append(strings.Fields(command), "--config", file), os.Stdin, &out, &out)
		if left, _ := os.ReadDir(owned); code != 1 || !strings.Contains(out.String(), "setpriv --reuid 1234") || len(left) != 0 {
			t.Errorf("%s: exit %d, files %v: %s", command, code, left, &out)
		}
	}
}
