//go:build linux || darwin

package main

import (
	"bytes"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/signet-kms/signet/audit/atomicfile"
)

// Files in the state directory. None holds a secret.
const (
	publicKeysFile = "service-account.pub" // the published versions, in the form of --service-account-key-file
	withdrawnFile  = "withdrawn-keys"      // keySet.withdrawn, in the same form
	keyIDsFile     = "key-ids"             // every key id that Status has reported, a line each
)

// stateDir is the path of the directory with what the plugin remembers across restarts.
type stateDir string

// readKeys returns the public keys in a file, and when it was written. The time is zero if there are none.
func (d stateDir) readKeys(name string) (keys []publicKey, at time.Time, err error) {
	path := filepath.Join(string(d), name)
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, at, nil
	}
	if err == nil {
		keys, err = readPublicKeys(path)
	}
	if err != nil {
		return nil, at, fmt.Errorf("%s: %w", path, err)
	}
	if len(keys) > 0 {
		at = info.ModTime()
	}
	return keys, at, nil
}

// writeKeySet saves a set. If it cannot, it removes the former one, which may trust a key that has leaked.
func (d stateDir) writeKeySet(set *keySet) error {
	write := func(name string, keys []publicKey) error {
		var text []byte
		for _, key := range keys {
			text = append(text, pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: []byte(key)})...)
		}
		return d.write(name, text)
	}
	err := write(withdrawnFile, set.withdrawn)
	if err == nil {
		err = write(publicKeysFile, set.versions)
	}
	if err == nil {
		return nil
	}
	if stays := unless(os.Remove(filepath.Join(string(d), publicKeysFile)), fs.ErrNotExist); stays != nil {
		return fmt.Errorf("%w; the outdated saved keys couldn't be removed either: %w", err, stays)
	}
	return err
}

func (d stateDir) readKeyIDs() (ids []keyID, err error) {
	path := filepath.Join(string(d), keyIDsFile)
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for line := range strings.FieldsSeq(string(text)) {
		id, ok := parseKeyID(line)
		if !ok {
			return nil, fmt.Errorf("%s is damaged; you can safely remove it, because it contains no keys", path)
		}
		ids = append(ids, id)
	}
	return ids, nil
}

func (d stateDir) writeKeyIDs(ids []keyID) error {
	var text []byte
	for _, id := range ids {
		text = fmt.Appendln(text, id)
	}
	return d.write(keyIDsFile, text)
}

// write replaces a file atomically and durably, unless it has that text already.
func (d stateDir) write(name string, text []byte) error {
	path := filepath.Join(string(d), name)
	if old, err := os.ReadFile(path); err == nil && bytes.Equal(old, text) {
		return nil
	}
	return atomicfile.Write(path, text)
}
