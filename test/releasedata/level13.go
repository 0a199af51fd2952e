package main

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"

	"github.com/signet-kms/signet/kms/state/feature"
)

// level13 stores what feature level 13 added. It does nothing if the server's release is older.
func (d *server) level13() error {
	if supported, err := d.hasLevel(feature.TimeAhead); !supported {
		return err
	}

	if err := d.publishJWKS(); err != nil {
		return err
	}
	return d.runWithSlowClock()
}

// publishJWKS stores a key with a public JWKS. Its first version is destroyed, and then marked as compromised.
func (d *server) publishJWKS() error {
	const key = "transit/keys/published"

	d.readLater(key)
	return d.post([]write{
		{key, object{"type": "ecdsa-p256"}},
		{key + "/config", object{"public_jwks": true}},
		{key + "/rotate", object{}},
		{key + "/state", object{"version": 1, "state": "retired"}},
		{key + "/state", object{"version": 1, "state": "destroyed"}},
		{key + "/state", object{"version": 1, "state": "compromised"}},
	}...)
}

// runWithSlowClock stores a distance between replicated time and the wall clock. The distance is gone when it returns.
func (d *server) runWithSlowClock() error {
	dir, err := os.MkdirTemp("", "slow-clock")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()

	original := d.binary
	slow := filepath.Join(dir, "signet")
	if err := copyWithSlowClock(original, slow); err != nil {
		return err
	}

	for _, binary := range []string{slow, original} {
		d.binary = binary
		if err := d.restart(stopped); err != nil {
			return err
		}
		if err := d.post(write{"auth/token/create", object{"ttl": "1h"}}); err != nil {
			return err
		}
	}
	return nil
}

// copyWithSlowClock copies a Go program for amd64, and makes the copy's wall clock an hour slow. A release has no
// test hooks, so it changes the constant that time.Now adds to the system's seconds.
func copyWithSlowClock(from, to string) error {
	const secondsFrom1885To1970, slowBy = 2682288000, 60 * 60

	program, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	right := binary.LittleEndian.AppendUint32(nil, secondsFrom1885To1970)
	if bytes.Count(program, right) != 1 {
		return errors.New("can't slow the clock of this binary; use a build for amd64")
	}

	wrong := binary.LittleEndian.AppendUint32(nil, secondsFrom1885To1970-slowBy)
	return os.WriteFile(to, bytes.Replace(program, right, wrong, 1), 0o700)
}
