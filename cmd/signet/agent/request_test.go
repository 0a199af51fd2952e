package agent

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/signet-kms/signet/client"
)

// echoAgent is an agent that responds with the request. It responds to a rejected request with no bytes.
type echoAgent struct {
	*Agent
	t        *testing.T
	reported error
}

func newEchoAgent(t *testing.T) *echoAgent {
	a := &echoAgent{t: t}
	var err error
	a.Agent, err = New(t.Context(), new(client.Client), Source{}, nil, func(_ string, err error) { a.reported = err })
	a.must(err)
	return a
}

func (a *echoAgent) must(err error) {
	a.t.Helper()
	if err != nil {
		a.t.Fatal(err)
	}
}

// announce opens a connection, and sends only the size of a request.
func (a *echoAgent) announce(size int) net.Conn {
	tool, conn := net.Pipe()
	a.t.Cleanup(func() { _ = tool.Close() })
	echo := func(_ context.Context, request []byte) []byte { return request }
	go func() { _ = a.exchange(a.t.Context(), conn, conn, echo) }()

	a.must(binary.Write(tool, binary.BigEndian, uint32(size)))
	return tool
}

// accepts sends a request of the given size, and reports whether it reached the handler intact.
func (a *echoAgent) accepts(size int) bool {
	request := bytes.Repeat([]byte("abc"), size)[:size]
	tool := a.announce(size)
	_, err := tool.Write(request)
	a.must(err)

	var length uint32
	a.must(binary.Read(tool, binary.BigEndian, &length))
	response := make([]byte, length)
	_, err = io.ReadFull(tool, response)
	a.must(err)
	return bytes.Equal(response, request)
}

func TestRequestSizes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newEchoAgent(t)
		for _, size := range []int{1, smallRequest, smallRequest + 1, maxRequest} {
			if !a.accepts(size) {
				t.Errorf("a request of %d bytes didn't arrive", size)
			}
		}
		if a.accepts(maxRequest + 1) {
			t.Error("a request over the limit was accepted")
		}
		if !a.budget.TryAcquire(requestBudget) {
			t.Error("finished requests still use the budget")
		}
	})
}

func TestARequestUsesTheBudgetOnlyWhileItArrives(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newEchoAgent(t)
		budgetIsFree := func() bool {
			synctest.Wait()
			free := a.budget.TryAcquire(requestBudget)
			if free {
				a.budget.Release(requestBudget)
			}
			return free
		}

		tool := a.announce(maxRequest)
		if !budgetIsFree() {
			t.Error("an announcement uses the budget")
		}

		_, err := tool.Write(make([]byte, 2*smallRequest))
		a.must(err)
		if budgetIsFree() {
			t.Error("a partial request doesn't use the budget")
		}

		time.Sleep(transferTimeout)
		if !budgetIsFree() {
			t.Error("a request that timed out still uses the budget")
		}
	})
}

func TestOnlyLargeRequestsWaitForTheBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newEchoAgent(t)
		a.must(a.budget.Acquire(t.Context(), requestBudget))

		if !a.accepts(smallRequest) {
			t.Error("a small request was rejected")
		}
		if a.accepts(maxRequest) {
			t.Error("a large request exceeded the budget")
		}
		if !errors.Is(a.reported, errBusy) {
			t.Errorf("the agent reported %v, want errBusy", a.reported)
		}

		time.AfterFunc(time.Second, func() { a.budget.Release(requestBudget) })
		if !a.accepts(maxRequest) {
			t.Error("a large request didn't wait for its turn")
		}
	})
}
