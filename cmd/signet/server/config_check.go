//go:build linux || darwin

package server

import (
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/cmd/signet/cli"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal/wrap"
)

// checkConfig implements signet server --check. It returns all errors that would end a start, and
// prints as warnings what a node would only log. It changes nothing, and a node may be running.
func checkConfig(f serverFlags, stdout, stderr io.Writer) error {
	if f.dev || f.config == "" {
		return cli.UsageError("--check needs a configuration", "pass --config FILE")
	}
	if err := f.validate(); err != nil {
		return err
	}
	c := &serverConfig{file: savedtext.ExpandHome(f.config)}
	found := c.read()
	if c.body != nil && !c.incomplete { // otherwise some paths and addresses are unknown
		found = c.collectErrors(flattenErrors(found), errors.Join(c.refuseDevData(), c.prepare(), c.checkDirectories()))
		c.warn(errors.Join(c.checkLaterFiles(), c.checkOwner("signet server")))
		if pair := c.cert.current.Load(); pair != nil {
			c.warn(checkDates(clock.Now(), pair.chain...))
		}
	}
	c.warn(ignoredVariables(false))
	for _, warning := range c.warnings {
		fmt.Fprintf(stderr, "signet: warning: %s\n", cli.Printable(warning.Error()))
	}
	if found != nil {
		return found
	}
	_, err := fmt.Fprintf(stdout, "%s: no mistakes\n", cli.Printable(c.file))
	return err
}

// prepare is the part of a start that changes nothing: it loads the certificate and tries the addresses.
func (c *serverConfig) prepare() error { return errors.Join(c.loadTLS(), c.checkAddresses()) }

// checkDirectories foresees the errors of opening the store and the audit log.
func (c *serverConfig) checkDirectories() error {
	u, store := thisUser(), c.serviceConfig(hclog.NewNullLogger()).Store
	store.Level = state.Level
	var found []error
	dataErr := u.canOpenStore(store.Dir)
	if dataErr != nil {
		found = append(found, fieldErrorf("data_dir", "%w", dataErr))
	} else if err := raftstore.Inspect(store); err != nil {
		found = append(found, blameField(err))
	}
	if dataErr == nil || filepath.Dir(c.Audit.Path) != filepath.Clean(c.DataDir) { // or the error would be repeated
		found = append(found, u.canOpenAudit(c.Audit.parsed))
	}
	return errors.Join(found...)
}

// blameField names the field behind an error of the store, if there is one.
func blameField(err error) error {
	switch {
	case errors.Is(err, raftstore.ErrNodeID):
		return fieldErrorf("node_id", "%w", err)
	case errors.Is(err, raftstore.ErrPortMissing):
		return fieldErrorf("cluster_addr", "%w", err)
	}
	return err
}

// checkLaterFiles validates the files that a node reads only when it runs. It starts without them and
// tries again, because another program may write them later.
func (c *serverConfig) checkLaterFiles() error {
	found := []error{c.checkSinkFiles()}
	// A node that has a member list has joined, and needs no retry_join any more.
	if _, err := os.Stat(filepath.Join(c.DataDir, "raft", "roster")); c.Raft != nil && errors.Is(err, os.ErrNotExist) {
		const waits = "; the node starts, but cannot join until that is mended"
		for _, at := range c.Raft.RetryJoin {
			if _, err := cli.ReadSecretFile(at.JoinTokenFile); errors.Is(err, os.ErrNotExist) {
				found = append(found, fieldErrorf("join_token_file", "there is no such file yet; the node starts, and waits for it"))
			} else if err != nil {
				found = append(found, fieldErrorf("join_token_file", "%w"+waits, err))
			}
			if at.LeaderCACertFile == "" {
				continue
			}
			if pem, err := savedtext.ReadPEM(at.LeaderCACertFile); err != nil {
				found = append(found, fieldErrorf("leader_ca_cert_file", "%w"+waits, err))
			} else if !x509.NewCertPool().AppendCertsFromPEM(pem) {
				found = append(found, fieldErrorf("leader_ca_cert_file", "%s holds no certificate in PEM"+waits, at.LeaderCACertFile))
			}
		}
	}
	for _, s := range c.Seals {
		if s.TokenFile == "" {
			continue
		}
		if err := wrap.CheckTokenFile(s.TokenFile); err != nil {
			found = append(found, blockFieldErrorf("seal", s.Kind, "token_file", "%w; the node starts, but this seal cannot unseal it", err))
		}
	}
	if c.Snapshots != nil {
		if err := canWriteIn(c.Snapshots.Directory); err != nil {
			found = append(found, fieldErrorf("directory", "%w; the node starts, but writes no backups", err))
		}
	}
	return errors.Join(found...)
}
