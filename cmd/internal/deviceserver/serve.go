package deviceserver

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"time"
)

// exitTimeout is how long a program gets to close its sessions once the server is gone.
const exitTimeout = 500 * time.Millisecond

// ErrNoServer means that someone ran the program by hand.
var ErrNoServer = errors.New("only the Signet server can run serve; put this command in a device block " +
	"of its configuration, and check the result with 'signet device status'")

// A Handler performs one request. It is called concurrently, and the server limits how many calls are in progress.
// An error that isn't an [Error] has the cause [Failed].
type Handler func(Request) (Response, error)

// Serve responds to the server's requests until the socket closes. It then waits for the requests in progress, and
// returns. The process exits after exitTimeout, even if a request or the caller's cleanup hangs.
func Serve(handle Handler) error {
	socket, err := serverSocket()
	if err != nil {
		return err
	}

	// The process has credentials with which anyone could sign.
	if err := errors.Join(denyCoreDumps(), denyTracing()); err != nil {
		return fmt.Errorf("can't disable core dumps and tracing: %w", err)
	}
	signal.Ignore(syscall.SIGHUP) // a reload that is sent to the whole service is meant for the server

	// This loop never calls the device, so it notices a closed socket even while the device hangs.
	var working sync.WaitGroup
	for lines := bufio.NewScanner(socket); lines.Scan(); {
		var q Request
		if json.Unmarshal(lines.Bytes(), &q) != nil {
			return errors.New("the server sent an invalid message")
		}
		working.Go(func() {
			// This is one write, which os.File doesn't interleave with others.
			_ = json.NewEncoder(socket).Encode(handle.respond(q))
		})
	}

	time.AfterFunc(exitTimeout, func() { os.Exit(0) })
	working.Wait()
	return nil
}

func (handle Handler) respond(q Request) Response {
	r, err := handle(q)
	if err == nil {
		r.ID = q.ID
		return r
	}

	known := Error{Cause: Failed, Err: err}
	errors.As(err, &known)
	return Response{ID: q.ID, Error: known.Cause, Message: strings.ReplaceAll(known.Error(), "\n", ": ")}
}
