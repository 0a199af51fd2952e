package transit

import (
	"context"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stored"
)

// WrappingKey returns the RSA key of a mount that keys are wrapped for to be
// imported. The first who asks has it made, which takes seconds; it is one for the
// life of the cluster. It needs read. The result is not to be changed.
func (s *Service) WrappingKey(ctx context.Context, c *node.Call, mount string) (*stored.KeyVersion, error) {
	read := node.Operation{Name: "transit/wrapping-key", Need: policy.Read}
	m, err := FindMount(c, KeyRef{Mount: mount})
	if err != nil {
		return nil, s.node.Refuse(c, read, err)
	}
	if found := c.View.WrappingKey(m.UUID); found != nil || !c.Caller.Allow(c.Path, policy.Read) {
		return s.shown(c, read, found)
	}
	// Those who come meanwhile wait for this one and for nothing else: no key that is
	// used has this name.
	unlock, err := s.node.LockToWrite(ctx, c, read.Name, m.UUID+"/"+state.WrappingName, read.Need)
	if err != nil {
		return nil, err
	}
	defer unlock()
	if found := c.View.WrappingKey(m.UUID); found != nil {
		return s.shown(c, read, found)
	}
	making := read
	making.Action, making.Key = pass.Generate, m.UUID+"/"+state.WrappingName
	result, err := s.node.Write(ctx, c, making, func(a *gate.Admission) (state.Command, error) {
		v, err := s.Generate(ctx, a, m.UUID, state.WrappingName, 1, stored.RSA4096, 0)
		if err != nil {
			return nil, err
		}
		return &state.PutWrappingKey{Version: *v}, nil
	})
	if err != nil {
		return nil, err
	}
	made, ok := result.(*stored.KeyVersion)
	if !ok {
		return nil, errs.NotFound
	}
	return made, nil
}

func (s *Service) shown(c *node.Call, read node.Operation, found *stored.KeyVersion) (*stored.KeyVersion, error) {
	return found, s.node.Read(c, read, func(a *gate.Admission) error {
		if found == nil {
			return errs.PermissionDenied // admit said so before
		}
		a.Record.KeyVersion, a.Record.KID = found.Number, found.KID
		return nil
	})
}
