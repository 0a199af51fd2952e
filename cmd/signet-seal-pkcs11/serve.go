package main

import (
	"errors"
	"path/filepath"

	"github.com/signet-kms/signet/cmd/internal/deviceserver"
)

// serve signs for the server that started this program, until that server closes the connection.
func serve(o options) error {
	if !filepath.IsAbs(o.pinFile) {
		return fail(exitUsage, "--pin-file needs an absolute path")
	}

	d := &device{options: o}
	err := deviceserver.Serve(d.respond)
	if errors.Is(err, deviceserver.ErrNoServer) {
		return failure{exitUsage, err}
	}
	if err != nil {
		return err
	}

	d.close()
	return nil
}

func (d *device) respond(q request) (r response, err error) {
	switch q.Op {
	case "hello":
		r.Version = deviceserver.ProtocolVersion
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
			r = deviceserver.Page(q, labels)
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
		return r, deviceserver.Error{Cause: deviceserver.Cause(known.cause), Err: known.error}
	}
	return r, nil
}
