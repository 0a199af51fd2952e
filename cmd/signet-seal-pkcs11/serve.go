package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"
)

const (
	// socketDescriptor is where the server passes its connection. The library is free to print to stdout.
	socketDescriptor = 3

	// exitTimeout is how long the library gets to close its sessions once the server is gone.
	exitTimeout = 500 * time.Millisecond
)

// serve responds to the server's requests until the socket closes. The server limits how many are in progress.
func serve(o options) error {
	if !filepath.IsAbs(o.pinFile) {
		return fail(exitUsage, "--pin-file needs an absolute path")
	}
	socket, err := serverSocket()
	if err != nil {
		return err
	}

	// The process has the PIN and a logged-in session.
	err = errors.Join(syscall.Setrlimit(syscall.RLIMIT_CORE, &syscall.Rlimit{}), denyTracing())
	if err != nil {
		return fmt.Errorf("can't disable core dumps and tracing: %w", err)
	}
	signal.Ignore(syscall.SIGHUP) // a reload that is sent to the whole service is meant for the server

	d := &device{options: o}
	var working sync.WaitGroup

	// This loop never calls the library, so it notices a closed socket even while the library hangs.
	for lines := bufio.NewScanner(socket); lines.Scan(); {
		var q request
		if json.Unmarshal(lines.Bytes(), &q) != nil {
			return errors.New("the server sent an invalid message")
		}
		working.Go(func() {
			_ = json.NewEncoder(socket).Encode(d.respond(q)) // one write, which os.File doesn't interleave with others
		})
	}

	time.AfterFunc(exitTimeout, func() { os.Exit(0) })
	working.Wait()
	d.close()
	return nil
}

func serverSocket() (*os.File, error) {
	if _, err := syscall.Getsockname(socketDescriptor); err != nil {
		return nil, fail(exitUsage, "only the Signet server can run serve; put this command in a device block "+
			"of its configuration, and check the result with 'signet device status'")
	}
	syscall.CloseOnExec(socketDescriptor)
	return os.NewFile(socketDescriptor, "server"), nil
}

func (d *device) respond(q request) response {
	r := response{ID: q.ID}

	var err error
	switch q.Op {
	case "hello":
		r.Version = protocolVersion
		r.Credential, err = d.load()
	case "login":
		err = d.logIn()
	case "probe":
		err = d.withSession(d.probe)
	case "describe":
		err = d.withSession(func(s session) (err error) {
			r.Key, err = d.describe(s, q.Key)
			return err
		})
	case "list":
		err = d.withSession(func(s session) error {
			labels, err := s.labels()
			r.Labels, r.More = pageOf(labels, q.Prefix, q.After)
			return err
		})
	case "sign":
		err = d.withSession(func(s session) (err error) {
			r.Signature, err = d.sign(s, q)
			return err
		})
	default:
		err = protocolError.errorf("its program doesn't know the operation %q", q.Op)
	}

	if err != nil {
		known := classify(err)
		return response{ID: q.ID, Error: known.cause, Message: strings.ReplaceAll(known.Error(), "\n", ": ")}
	}
	return r
}
