package snapshot

import (
	"context"
	"io"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
)

// This file exports internals to the external test package.

var NewBackup = (*Service).newBackup

// ReadRestore runs a restore up to its first proposal, and returns a function that finishes it.
func (s *Service) ReadRestore(ctx context.Context, c *node.Call, r io.Reader) (func(context.Context) (*wire.SnapshotRestore, error), error) {
	a, err := s.node.Admit(c, node.Operation{Name: restoreOperation, Need: policy.Update | policy.Sudo})
	if err != nil {
		return nil, err
	}
	job := &restoreJob{s: s, c: c, a: a}
	return job.run, job.read(ctx, r)
}
