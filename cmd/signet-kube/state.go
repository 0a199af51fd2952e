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
)

// Files in the state directory. None holds a secret.
const (
	publicKeysFile = "service-account.pub" // the published keys, in the form of --service-account-key-file
	keyIDsFile     = "key-ids"             // every key id that Status has reported, a line each
)

// stateDir is the path of the directory with what the plugin remembers across restarts.
type stateDir string

// readPublicKeys returns nil if there are none.
func (d stateDir) readPublicKeys() (*keySet, error) {
	path := filepath.Join(string(d), publicKeysFile)
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	keys, readErr := readPublicKeys(path)
	if err = errors.Join(err, readErr); err != nil || len(keys) == 0 {
		return nil, err
	}
	return &keySet{keys: keys, at: info.ModTime()}, nil
}

func (d stateDir) writePublicKeys(keys []publicKey) error {
	var text []byte
	for _, key := range keys {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: []byte(key)})...)
	}
	return d.write(publicKeysFile, text)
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
			return nil, fmt.Errorf("%s is damaged: remove it, which loses no key", path)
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

// write replaces a file atomically, unless it has that text already.
func (d stateDir) write(name string, text []byte) error {
	path := filepath.Join(string(d), name)
	if old, err := os.ReadFile(path); err == nil && bytes.Equal(old, text) {
		return nil
	}
	f, err := os.OpenFile(path+".new", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}
