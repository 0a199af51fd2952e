//go:build linux || darwin

package main

import (
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal/wrap"
)

// checkConfig is `signet server --check`: it reads the configuration and the files that it
// names, as a start would, makes nothing, and says all that is wrong at once.
func checkConfig(f serverFlags, stdout io.Writer) error {
	if f.dev || f.config == "" {
		return usageError("--check looks at a configuration", "say which: --config FILE")
	}
	c := &serverConfig{file: savedtext.Home(f.config)}
	found := c.read()
	if c.body == nil || c.partly {
		return found // which files are meant is not known for sure
	}
	if err := c.placeAll(nil, errors.Join(found, c.checkFiles())); err != nil {
		return err
	}
	_, err := fmt.Fprintf(stdout, "%s: no mistakes\n", printable(c.file))
	return err
}

// checkFiles looks at the files that the configuration names.
func (c *serverConfig) checkFiles() error {
	dataDir := c.checkDirectory("data_dir", c.DataDir)
	found := []error{c.refuseDevData(), c.checkNodeID(), dataDir}
	if dataDir == nil || filepath.Dir(c.Audit.Path) != filepath.Clean(c.DataDir) { // else it is the same mistake
		found = append(found, c.checkDirectory("path", c.Audit.Path))
	}
	if l := c.listener; !l.TLSDisable && l.TLSCertFile != "" && l.TLSKeyFile != "" {
		err := c.readyTLS()
		if err == nil { // a node does start with an expired one, which can be replaced while it runs
			err = checkDates(clock.Now(), c.cert.current.Load().chain[0])
		}
		found = append(found, err)
	}
	// A node that is in a cluster needs no join token any more.
	if _, err := os.Stat(filepath.Join(c.DataDir, "raft", "roster")); c.Raft != nil && errors.Is(err, os.ErrNotExist) {
		for _, at := range c.Raft.RetryJoin {
			if _, err := readPrivate(at.JoinTokenFile); err != nil {
				found = append(found, wrong("join_token_file", "%w", err))
			}
			if at.LeaderCACertFile == "" {
				continue
			}
			if pem, err := savedtext.ReadPEM(at.LeaderCACertFile); err != nil {
				found = append(found, wrong("leader_ca_cert_file", "%w", err))
			} else if !x509.NewCertPool().AppendCertsFromPEM(pem) {
				found = append(found, wrong("leader_ca_cert_file", "%s holds no certificate in PEM", at.LeaderCACertFile))
			}
		}
	}
	for _, s := range c.Seals {
		if s.TokenFile == "" {
			continue
		}
		if err := wrap.CheckTokenFile(s.TokenFile); err != nil {
			found = append(found, wrongIn("seal", s.Kind, "token_file", "%w", err))
		}
	}
	return errors.Join(found...)
}

// checkNodeID refuses another node id than the one that the data directory has.
func (c *serverConfig) checkNodeID() error {
	id, err := raftstore.NodeIDOf(filepath.Join(c.DataDir, "raft"))
	if err != nil || id == "" || c.NodeID == "" || c.NodeID == id {
		return nil // a start says what else is wrong with the directory
	}
	return wrong("node_id", "the data directory belongs to the node %q, whose id stays: write that, or leave node_id out", id)
}

// checkDirectory refuses a path that is a file or lies below one.
func (c *serverConfig) checkDirectory(field, path string) error {
	switch info, err := os.Stat(path); {
	case errors.Is(err, syscall.ENOTDIR):
		return wrong(field, "%w", err)
	case err == nil && !info.IsDir():
		return wrong(field, "%s is no directory", path)
	}
	return nil
}
