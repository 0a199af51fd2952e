package server

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"unsafe"

	"github.com/go-json-experiment/json"
	"golang.org/x/sys/unix"

	"github.com/signet-kms/signet/seal/detach"
)

const (
	// ownProgram is the running program, even if an upgrade has replaced or deleted its file.
	ownProgram = "/proc/self/exe"

	// handoverVariable names the file descriptor from which a new process reads its handover. The handover itself
	// isn't in the environment, because it contains the TLS key.
	handoverVariable = "SIGNET_HANDOVER_FD"
)

// parentDeathSignal is the signal that this process gets when its supervisor dies, or 0. Linux stores it only for the
// first thread, and only package initialization is certain to run there.
var parentDeathSignal = func() (number int32) {
	_, _, _ = unix.RawSyscall(unix.SYS_PRCTL, unix.PR_GET_PDEATHSIG, uintptr(unsafe.Pointer(&number)), 0)
	return number
}()

// receiveHandover returns what the previous process passed on, or nil at an ordinary start.
func receiveHandover() (*handover, error) {
	value := os.Getenv(handoverVariable)
	if value == "" {
		return nil, nil
	}
	_ = os.Unsetenv(handoverVariable)

	const invalid = "unset " + handoverVariable + ", which is only for Signet's internal use: %w"
	fd, err := strconv.ParseUint(value, 10, 31)
	if err != nil {
		return nil, fmt.Errorf(invalid, err)
	}

	var h handover
	file := os.NewFile(uintptr(fd), "handover")
	err = json.UnmarshalRead(file, &h)
	_ = file.Close()
	if err != nil {
		return nil, fmt.Errorf(invalid, err)
	}

	if !h.Rehearsal {
		unix.CloseOnExec(int(h.SocketFD))
		h.socket = os.NewFile(h.SocketFD, "API port")
		setProcessName(h.Name)
	}
	return &h, nil
}

// setProcessName replaces the name "exe", under which pgrep and monitoring wouldn't find the node.
func setProcessName(name []byte) {
	threads, _ := filepath.Glob("/proc/self/task/*/comm")
	for _, file := range threads {
		_ = os.WriteFile(file, name, 0)
	}
}

// rehearse has a child process check that this program can still run, with the files that the configuration names.
func (h *handover) rehearse(ctx context.Context) error {
	input, err := json.Marshal(handover{Config: h.Config, Rehearsal: true})
	if err != nil {
		return err
	}

	cmd := exec.CommandContext(ctx, ownProgram)
	cmd.Args = os.Args
	cmd.Env = append(os.Environ(), handoverVariable+"=0")
	cmd.Stdin = bytes.NewReader(input)

	var output []byte
	detach.Do(ctx, func() { output, err = cmd.CombinedOutput() })

	switch {
	case ctx.Err() != nil:
		return errors.New("the startup check timed out; check the files and volumes that the configuration names")
	case err == nil:
		return nil
	case len(output) == 0:
		return fmt.Errorf("can't run the signet program: %w", err)
	}
	return errors.New(strings.TrimPrefix(firstLine(string(output)), "signet: "))
}

// waitsForDisk reports whether one of this process's threads is in an uninterruptible sleep.
func waitsForDisk() bool {
	threads, _ := filepath.Glob("/proc/self/task/*/status")
	for _, file := range threads {
		status, _ := os.ReadFile(file) // the thread may have ended
		if bytes.Contains(status, []byte("\nState:\tD")) {
			return true
		}
	}
	return false
}

// exec replaces this process, and with it all of its memory. It returns only if it fails.
func (h *handover) exec() error {
	name, err := os.ReadFile("/proc/self/comm")
	if err != nil {
		return err
	}
	h.Name = bytes.TrimSuffix(name, []byte("\n"))

	// Unlike all other descriptors, such as those of the directory locks, these two stay open across the exec.
	socket, err := unix.Dup(int(h.socket.Fd()))
	if err != nil {
		return fmt.Errorf("dup: %w", err)
	}
	defer func() { _ = unix.Close(socket) }()
	h.SocketFD = uintptr(socket)

	fd, err := unix.MemfdCreate("handover", 0)
	if err != nil {
		return fmt.Errorf("memfd_create: %w", err)
	}
	file := os.NewFile(uintptr(fd), "handover")
	defer func() { _ = file.Close() }()

	if err := json.MarshalWrite(file, h); err != nil {
		return err
	}
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return err
	}

	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	_ = unix.Prctl(unix.PR_SET_PDEATHSIG, uintptr(parentDeathSignal), 0, 0, 0)

	return syscall.Exec(ownProgram, os.Args, append(os.Environ(), handoverVariable+"="+strconv.Itoa(fd)))
}
