//go:build !signet_testhook

package testhook

import (
	"os"
	"path/filepath"
	"testing"
)

func TestOrdinaryBuildIgnoresHooks(t *testing.T) {
	dir := t.TempDir()
	t.Setenv(Dir, dir)
	t.Setenv(string(FeatureLevel), "1")
	if err := os.WriteFile(filepath.Join(dir, string(EntryStored)+Crash), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	At(EntryStored) // would kill the test
	if got := Limit(FeatureLevel, uint64(7)); got != 7 {
		t.Errorf("the limit is %d, want 7", got)
	}
}
