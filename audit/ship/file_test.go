package ship

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
)

func TestFileSurvivesRotation(t *testing.T) {
	f := setup(t, audit.Options{Mode: 0o640})
	path := filepath.Join(t.TempDir(), "out")
	read := func(path string) string {
		b, err := os.ReadFile(path)
		must(t, err)
		return string(b)
	}
	must(t, os.WriteFile(path, []byte("torn"), 0o600))
	f.prepare(Sink{Kind: File, Target: path, ConfirmAfter: time.Hour})
	must(t, f.drive(), os.Rename(path, path+".1"))
	f.add(2, "k")
	must(t, f.drive())
	copied := read(path+".1") + read(path)
	equal(t, copied, "torn\n"+f.text(1))
	info, err := os.Stat(path)
	must(t, err)
	equal(t, info.Mode(), 0o640)

	f.add(2, "between copy and truncation")
	must(t, f.drive(), os.Truncate(path, 0))
	f.wantFailure("truncated")
	must(t, f.drive())
	equal(t, withoutRepeats(copied+read(path)), "torn\n"+f.text(1))
	equal(t, f.failures.Load(), 0)
	for _, want := range []uint64{0, f.log.Committed()} {
		f.transport.(*fileTransport).window.began = time.Time{}
		must(t, f.drive())
		equal(t, f.confirmed.seq, want)
	}
}

func TestFileMustBeRegular(t *testing.T) {
	f := setup(t, audit.Options{})
	path := filepath.Join(t.TempDir(), "out")
	f.prepare(Sink{Kind: File, Target: path})
	must(t, syscall.Mkfifo(path, 0o600))
	f.wantFailure("not a regular file")
	must(t, os.Remove(path), os.Symlink(filepath.Join(f.o.Audit.Dir, "audit.log"), path))
	f.wantFailure("symbolic links")
}
