package agent

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"
)

const (
	maxRequest = 1<<20 + pkcs11HeaderSize // bytes

	// smallRequest is how many bytes each connection may send without using the budget. Digests and SSH logins are
	// much smaller, so they never wait for large messages.
	smallRequest = 16 << 10

	// requestBudget is the total size in bytes of the larger requests that the agent keeps in memory.
	requestBudget = 32 << 20
)

var errBusy = errors.New("too many large requests are in progress")

// receive reads a request of the announced size, and returns the handler's response. The reader buffers conn.
func (a *Agent) receive(ctx context.Context, conn net.Conn, in io.Reader, size int64, handle handler) ([]byte, error) {
	restartTimeout := func() { _ = conn.SetReadDeadline(time.Now().Add(transferTimeout)) }
	reject := func(unread int64, reason error) ([]byte, error) {
		a.report("rejected a request", reason)
		if _, err := io.CopyN(io.Discard, in, unread); err != nil {
			return nil, err
		}
		return handle(ctx, nil), nil
	}

	restartTimeout()
	if size > maxRequest {
		return reject(size, fmt.Errorf("it has %d bytes, but the limit is 1 MiB", size))
	}

	// Reading the beginning first keeps a client that only announces a request from using the budget.
	beginning := make([]byte, min(size, smallRequest))
	if _, err := io.ReadFull(in, beginning); err != nil {
		return nil, err
	}
	if size <= smallRequest {
		return handle(ctx, beginning), nil
	}

	// Reserve the whole size in one step. Requests that grew gradually could all end up waiting for each other.
	waiting, cancel := context.WithTimeout(ctx, transferTimeout)
	defer cancel()
	err := a.budget.Acquire(waiting, size)
	restartTimeout()
	if err != nil {
		return reject(size-smallRequest, errBusy)
	}
	defer a.budget.Release(size)

	request := make([]byte, size)
	copy(request, beginning)
	if _, err := io.ReadFull(in, request[smallRequest:]); err != nil {
		return nil, err
	}
	return handle(ctx, request), nil
}
