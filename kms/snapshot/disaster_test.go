package snapshot_test

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/snapshot"
)

// swappedFile is a file whose content changes when it is rewound.
type swappedFile struct {
	*bytes.Reader
	next []byte
}

func (s *swappedFile) Seek(offset int64, whence int) (int64, error) {
	if whence == io.SeekStart && s.next != nil {
		s.Reader, s.next = bytes.NewReader(s.next), nil
	}
	return s.Reader.Seek(offset, whence)
}

// A disaster-recovery restore reads the file twice: once for the seal record and membership, and
// once for the state. It must fail if the file changes in between.
func TestABackupThatChangesWhileItIsRead(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	save := func() []byte {
		b, err := snapshot.NewBackup(n.Snapshot)
		if err != nil {
			t.Fatal(err)
		}
		var out bytes.Buffer
		if err := b.Write(&out); err != nil {
			t.Fatal(err)
		}
		return out.Bytes()
	}
	first, second := save(), save() // two backups of one state, whose bytes differ because of random nonces
	prepare := func(second []byte) error {
		file := &swappedFile{Reader: bytes.NewReader(first)}
		r, err := snapshot.NewDisasterRestore(n.Core.Config, file, nil)
		if err != nil {
			t.Fatal(err)
		}
		file.next = second
		if _, _, err := r.SubmitShare(n.Share); err != nil {
			t.Fatal(err)
		}
		_, err = r.Prepare(true)
		return err
	}
	if err := prepare(first); err != nil {
		t.Errorf("the same file: %v", err)
	}
	if err := prepare(second); !errors.Is(err, errs.BadSnapshot) {
		t.Errorf("another file of the same state: %v", err)
	}
}

// Saving tombstones writes an audit record, so a checkpoint may follow before the backup is saved.
func TestTombstonesAreNoOlderForACheckpoint(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.LastChange()
	saved, err := n.Snapshot.Tombstones(t.Context(), n.RootCall("sys/storage/raft/tombstones"))
	n.Succeeds(err)
	var tombstones bytes.Buffer
	n.Succeeds(saved.Write(&tombstones))
	restore := func() error {
		_, err := n.Checkpoints.Checkpoint(t.Context())
		n.Succeeds(err)
		b, err := snapshot.NewBackup(n.Snapshot)
		n.Succeeds(err)
		var backup bytes.Buffer
		n.Succeeds(b.Write(&backup))
		r, err := snapshot.NewDisasterRestore(n.Core.Config, bytes.NewReader(backup.Bytes()), nil)
		n.Succeeds(err)
		if _, err := r.ReadTombstones(bytes.NewReader(tombstones.Bytes())); err != nil {
			return err
		}
		_, _, err = r.SubmitShare(n.Share)
		n.Succeeds(err)
		_, err = r.Prepare(false)
		return err
	}
	n.Succeeds(restore())
	n.Key("web", "ed25519")
	for _, step := range []func(){func() {}, n.Restart} { // after a new epoch, the refusal needs no shares
		step()
		if err := restore(); !errors.Is(err, errs.BadSnapshot) || !strings.Contains(err.Error(), "use newer tombstones") {
			t.Errorf("tombstones from before a change: %v", err)
		}
	}
}
