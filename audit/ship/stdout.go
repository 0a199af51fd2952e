package ship

import (
	"context"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

func stdoutKind() kind {
	return kind{
		name: Stdout, settings: commonSettings, exclusive: true,
		configure: func(*Settings, *Sink) error { return nil },
		transport: func(w *worker) transport { return &stdoutTransport{file: w.shipper.o.Stdout} },
	}
}

// pipeShare is how many bytes may wait in a pipe before the next line is held back.
const pipeShare = 16 << 10

// stdoutTransport writes lines to stdout. It avoids filling a pipe or socket, because stderr may be
// the same one, and the server's own log would then lose lines. The process must catch SIGPIPE.
type stdoutTransport struct {
	file *os.File
	torn bool // a failed write left part of a line, as on a full disk
}

func (t *stdoutTransport) send(ctx context.Context, events []event) (int, error) {
	for _, e := range events {
		if err := t.await(ctx, pipeShare); err != nil {
			return 0, err
		}
		line := append(e.body, '\n')
		if t.torn {
			line = append([]byte{'\n'}, line...)
		}
		n, err := t.file.Write(line)
		if n > 0 {
			t.torn = line[n-1] != '\n'
		}
		if err != nil {
			return 0, err
		}
	}
	return 0, t.await(ctx, 0) // lines in a pipe are lost if its reader exits
}

// await waits until stdout is writable and, if it is a pipe, has at most limit unread bytes.
func (t *stdoutTransport) await(ctx context.Context, limit int) error {
	raw, err := t.file.SyscallConn()
	for pause := time.Millisecond; err == nil; pause = min(2*pause, 250*time.Millisecond) {
		var ready, closed bool
		err = raw.Control(func(fd uintptr) {
			state := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLOUT}}
			n, _ := unix.Poll(state, 0) // an interrupted call counts as not ready
			ready, closed = n > 0 && unreadInPipe(int(fd)) <= limit, state[0].Revents&(unix.POLLERR|unix.POLLHUP) != 0
		})
		if closed {
			return unix.EPIPE
		}
		if ready {
			return nil
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			err = ctx.Err()
		}
	}
	return err
}

func (*stdoutTransport) confirm(_ context.Context, sent mark, _ bool) (mark, error) { return sent, nil }

func (*stdoutTransport) reset() {}
