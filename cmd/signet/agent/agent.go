package agent

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/signet-kms/signet/client"
)

const (
	maxConnections = 512 // for each socket
	// transferTimeout limits the time to receive a request or send a response. A connection may be idle for longer,
	// because ssh keeps one open while a person answers its prompts.
	transferTimeout = 30 * time.Second
)

// An Agent serves a fixed list of keys. It is safe for concurrent use.
type Agent struct {
	source  Source
	transit client.Transit
	keys    []*key // the index is the PKCS #11 slot
	report  func(what string, err error)
	budget  *semaphore.Weighted // the bytes of requestBudget, shared by both sockets
}

// New reads the keys, and fails if tools can't use one of them. SSH and PKCS #11 can't carry an error message, so
// the agent later passes each error to report, along with a description of what failed.
func New(
	ctx context.Context, cl *client.Client, source Source, refs []Ref, report func(what string, err error),
) (*Agent, error) {
	transit := cl.Transit(source.Mount)
	a := &Agent{source: source, transit: transit, report: report, budget: semaphore.NewWeighted(requestBudget)}
	for _, ref := range refs {
		k := &key{Ref: ref, label: ref.Name}
		if slices.ContainsFunc(refs, func(other Ref) bool { return other.Name == ref.Name && other != ref }) {
			k.label = ref.String()
		}
		if err := k.read(ctx, transit); err != nil {
			return nil, err
		}
		if v := k.view.Load(); v.signing != nil && v.signing != v.offered {
			report("warning", fmt.Errorf("using version %d of %s, because version %d has no certificate",
				v.offered.Version(), k, v.signing.Version()))
		}
		a.keys = append(a.keys, k)
	}
	return a, nil
}

// ServeSSH handles the ssh-agent protocol until the listener is closed. Open connections end with ctx.
func (a *Agent) ServeSSH(ctx context.Context, l net.Listener) { a.serve(ctx, l, a.handleSSH) }

// ServePKCS11 is like ServeSSH, for the requests of the PKCS #11 module and of an [OpenPGPClient].
func (a *Agent) ServePKCS11(ctx context.Context, l net.Listener) {
	a.serve(ctx, l, func(ctx context.Context, request []byte) []byte {
		if body, ok := bytes.CutPrefix(request, []byte(openPGPPrefix)); ok {
			return a.handleOpenPGP(ctx, body)
		}
		return a.handlePKCS11(ctx, request)
	})
}

// A handler returns the response to a request. It responds to an empty request with its protocol's failure.
type handler func(ctx context.Context, request []byte) []byte

func (a *Agent) serve(ctx context.Context, l net.Listener, handle handler) {
	open := make(chan struct{}, maxConnections)
	for {
		conn, err := l.Accept()
		switch {
		case errors.Is(err, net.ErrClosed):
			return
		case err != nil: // the process has probably run out of file descriptors
			a.report("cannot accept a connection", err)
			time.Sleep(time.Second)
		case len(open) == cap(open):
			a.report("rejected a connection", fmt.Errorf("%s already has %d connections", l.Addr(), maxConnections))
			_ = conn.Close()
		default:
			open <- struct{}{}
			go func() {
				defer func() { <-open }()
				defer conn.Close()
				defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
				for in := bufio.NewReaderSize(conn, 256); a.exchange(ctx, conn, in, handle) == nil; {
				}
			}()
		}
	}
}

// exchange handles one request. In all protocols, each message follows its length as a big-endian uint32.
func (a *Agent) exchange(ctx context.Context, conn net.Conn, in io.Reader, handle handler) error {
	var size uint32
	_ = conn.SetDeadline(time.Time{})
	if err := binary.Read(in, binary.BigEndian, &size); err != nil {
		return err
	}

	response, err := a.receive(ctx, conn, in, int64(size), handle)
	if err != nil {
		return err
	}

	_ = conn.SetWriteDeadline(time.Now().Add(transferTimeout))
	_, err = conn.Write(withLength(response))
	return err
}

func withLength(message []byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(message))), message...)
}
