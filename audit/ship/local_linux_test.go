package ship

import (
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/test/harness/poll"
)

func TestBlockedAndClosedStdout(t *testing.T) {
	f := setup(t, audit.Options{})
	pipe := func() *os.File {
		r, w, err := os.Pipe()
		must(t, err)
		t.Cleanup(func() { r.Close(); w.Close() })
		f.o.Stdout, f.o.flush = w, time.Millisecond
		return r
	}
	f.add(900, "more than fits into a pipe")
	r := pipe()
	fd := int(r.Fd())
	f.start(Sink{Kind: Stdout})
	poll.Eventually(t, "the sink blocks", func() bool { return unreadInPipe(fd) > pipeShare })
	f.shipper.Close()
	f.shipper.running.Wait()
	equal(t, unreadInPipe(fd) < 2*pipeShare, true) // the server's log still fits

	r.Close()
	f.prepare(Sink{Kind: Stdout})
	f.wantFailure("broken pipe")

	var got buffer
	go io.Copy(&got, pipe())
	f.prepare(Sink{Kind: Stdout})
	must(t, f.drive())
	want := f.text(1)
	poll.Eventually(t, "a new reader gets everything", func() bool { return got.String() == want })
}

func TestFileLeavesSpaceToTheLog(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=100m"); err != nil {
		t.Skipf("needs root to mount a tmpfs: %v", err)
	}
	defer syscall.Unmount(dir, syscall.MNT_DETACH)
	for logDir, refused := range map[string]bool{dir: true, t.TempDir(): false} {
		file := fileTransport{Sink: Sink{Target: filepath.Join(dir, "out")}, log: audit.Options{Dir: logDir, Mode: 0o600}}
		_, err := file.send(t.Context(), []event{{}})
		file.reset()
		equal(t, err != nil, refused)
	}
}

func TestStdoutEndsALineThatAFullDiskTore(t *testing.T) {
	f := setup(t, audit.Options{})
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "nr_blocks=1"); err != nil {
		t.Skipf("needs root to mount a tmpfs: %v", err)
	}
	defer syscall.Unmount(dir, syscall.MNT_DETACH)
	out, err := os.Create(filepath.Join(dir, "out"))
	must(t, err)
	defer out.Close()
	_, err = out.Write(make([]byte, os.Getpagesize()-10))
	must(t, err)
	f.o.Stdout = out
	f.prepare(Sink{Kind: Stdout})
	f.wantFailure("no space")
	f.wantFailure("no space")
	must(t, syscall.Mount("tmpfs", dir, "tmpfs", syscall.MS_REMOUNT, "size=1m"), f.drive())
	got, err := os.ReadFile(out.Name())
	must(t, err)
	equal(t, string(got[os.Getpagesize():]), "\n"+f.text(1))
}
