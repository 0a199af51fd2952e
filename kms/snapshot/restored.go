package snapshot

import (
	"context"
	"fmt"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/transit"
)

// RestoredKey is a key that a restore into an empty directory took out of use.
type RestoredKey struct {
	Mount    string // without the slash
	Name     string
	Issuer   string // "" of a transit key
	Versions int    // that wait to be enabled
}

// RestoredKeys lists the keys that wait to be enabled after a restore into an empty
// directory. It needs read and sudo on sys/storage/raft/restored.
func (s *Service) RestoredKeys(c *node.Call) ([]RestoredKey, error) {
	out := []RestoredKey{}
	err := s.node.Read(c, node.Verb{Operation: "sys/storage/raft/restored", Need: policy.Read | policy.Sudo}, func(*gate.Admission) error {
		c.View.Restored(func(k *state.Key, versions int) {
			out = append(out, RestoredKey{transit.MountPath(c.View, k), k.Name, k.Issuer, versions})
		})
		return nil
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}

// EnableRestored puts the versions of one key that a restore into an empty directory
// suspended back to what they were, and says how many those are. Versions that were
// suspended before stay so. It needs update and sudo on
// sys/storage/raft/restored/enable. Errors: errs.KeyNotFound, errs.KeyDeleted,
// errs.BadTransition when none waits.
func (s *Service) EnableRestored(ctx context.Context, c *node.Call, ref transit.KeyRef) (int, error) {
	result, err := s.node.Write(ctx, c, node.Verb{Operation: "sys/storage/raft/restored/enable", Need: policy.Update | policy.Sudo}, func(a *gate.Admission) (state.Command, error) {
		a.Record.Key = ref.Name
		k, err := transit.FindKey(c, ref, errs.KeyNotFound)
		if err != nil {
			return nil, err
		}
		if k.Deleted != 0 {
			return nil, errs.KeyDeleted
		}
		waiting := 0
		c.View.Restored(func(o *state.Key, versions int) {
			if o.ID() == k.ID() {
				waiting = versions
			}
		})
		if waiting == 0 {
			return nil, errs.Errorf(errs.BadTransition, "%s", state.ErrNotRestored.Error())
		}
		a.Note("versions", fmt.Sprint(waiting))
		return &state.EnableRestored{Mount: k.Mount, Name: k.Name}, nil
	})
	if err != nil {
		return 0, err
	}
	s.node.WakeScheduler()
	n, _ := result.(int)
	return n, nil
}
