package snapshot_test

import (
	"bytes"
	"errors"
	"io"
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
