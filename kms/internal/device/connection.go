package device

import (
	"bufio"
	"encoding/json"
	"errors"
	"sync"
	"sync/atomic"
	"time"
)

// A connection matches the requests to one run of a program with its responses.
type connection struct {
	program Program
	config  *Config

	signatures atomic.Uint64 // responses that contained a signature, which show that the device is making progress

	users sync.WaitGroup // the requests that have been given this connection, and haven't returned yet

	breakOnce sync.Once
	broken    chan struct{} // closed once the program must be replaced
	reason    *failure      // set before broken is closed

	writing sync.Mutex // held while a request is written

	mu      sync.Mutex
	lastID  uint64
	pending map[uint64]chan *Response // request ID → where its response goes
}

func newConnection(program Program, config *Config) *connection {
	c := &connection{
		program: program,
		config:  config,
		broken:  make(chan struct{}),
		pending: map[uint64]chan *Response{},
	}
	go c.readResponses()
	return c
}

// fail closes the connection, which fails all pending calls. Only the first reason is kept.
func (c *connection) fail(reason *failure) {
	c.breakOnce.Do(func() {
		c.reason = reason
		close(c.broken)
		_ = c.program.Close()
	})
}

func (c *connection) isBroken() bool {
	select {
	case <-c.broken:
		return true
	default:
		return false
	}
}

// end gives the program of a broken connection some time to exit, and then kills it. It reports whether the program has
// exited.
func (c *connection) end() (exited bool) {
	if c.reason.cause == Timeout {
		c.program.Kill()
	}

	select {
	case <-c.program.Exited():
		return true
	case <-time.After(exitGrace):
		c.program.Kill()
		return false
	}
}

func (c *connection) awaitExit() {
	c.end()
	<-c.program.Exited()
}

func (c *connection) readResponses() {
	// The message never quotes the line, which could contain a faulty signature.
	invalid := failuref(ProtocolError, "its program sent an invalid message")

	lines := bufio.NewScanner(c.program)
	lines.Buffer(nil, maxLine)
	for lines.Scan() {
		if !c.deliver(lines.Bytes()) {
			c.fail(invalid)
			return
		}
	}

	if errors.Is(lines.Err(), bufio.ErrTooLong) {
		c.fail(invalid)
		return
	}
	c.fail(failuref(Crashed, "its program closed the connection"))
}

// deliver passes a line to the call that is waiting for it, and reports whether it was a valid response.
func (c *connection) deliver(line []byte) bool {
	response := new(Response)
	if json.Unmarshal(line, response) != nil {
		return false
	}

	c.mu.Lock()
	reply, expected := c.pending[response.ID]
	delete(c.pending, response.ID)
	c.mu.Unlock()
	if !expected {
		return false
	}

	if response.Signature != nil {
		c.signatures.Add(1)
	}
	reply <- response
	return true
}

// send returns the channel that will receive the response. It doesn't block, even if the program has stopped reading.
func (c *connection) send(request Request) <-chan *Response {
	reply := make(chan *Response, 1)

	c.mu.Lock()
	c.lastID++
	request.ID = c.lastID
	c.pending[request.ID] = reply
	c.mu.Unlock()

	go func() {
		c.writing.Lock()
		defer c.writing.Unlock()
		_ = json.NewEncoder(c.program).Encode(request) // readResponses notices a closed socket
	}()
	return reply
}

// call sends a request, and waits at most timeout for the response. It calls finished once the program is no longer
// working on the request, which may be after call has returned.
func (c *connection) call(request Request, timeout time.Duration, finished func()) (*Response, *failure) {
	progress := c.signatures.Load()
	reply := c.send(request)

	select {
	case response := <-reply:
		finished()
		return response, response.failure()

	case <-c.broken:
		finished()
		select {
		case response := <-reply: // the program responded, and then exited
			return response, response.failure()
		default:
			return nil, c.reason
		}

	case <-time.After(timeout):
		late := failuref(Timeout, "it didn't respond within %s", timeout)
		go func() {
			defer finished()
			if c.hangs(request.Op, reply, progress) {
				c.fail(late)
			}
		}()
		return nil, late
	}
}

// hangs decides whether an overdue call is hung or only slow. A device that works on one call at a time can have
// MaxParallel others ahead of this one, so the call gets that many more timeouts, as long as each brings a signature.
// A list needs no such sign of life, because it can take long by itself.
func (c *connection) hangs(op string, reply <-chan *Response, progress uint64) bool {
	for range c.config.MaxParallel {
		latest := c.signatures.Load()
		if latest == progress && op != OpList {
			return true
		}
		progress = latest

		select {
		case <-reply:
			return false
		case <-c.broken:
			return false
		case <-time.After(c.config.Timeout):
		}
	}
	return true
}
