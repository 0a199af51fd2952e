package raftstore

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestFullDiskRefusesAndResumes(t *testing.T) {
	t.Parallel()
	mount := tmpfs(t, "24m")
	b := newRecorder()
	s := openLeader(t, filepath.Join(mount, "data"), b)
	propose(t, s, "before")
	filler := filepath.Join(mount, "filler")
	if err := os.WriteFile(filler, make([]byte, 17<<20), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := s.Propose(testContext(t), []byte("meanwhile"))
	wantErr(t, err, ErrNotProposed, ErrStorageFull)
	if !s.Leading() || s.Err() != nil {
		t.Errorf("a full disk stopped the node: %v", s.Err())
	}
	// Removing it frees nothing while the child process of a parallel test has inherited it.
	if err := os.Truncate(filler, 0); err != nil {
		t.Fatal(err)
	}
	propose(t, s, "after")
	if got := b.read(); !slices.Equal(got, []string{"before", "after"}) {
		t.Errorf("entries %q", got)
	}
}
