package transit

import (
	"context"

	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stored"
)

// AutoRotate rotates the keys whose period is over, as the node itself.
func (s *Service) AutoRotate(ctx context.Context, v *replica.View, now int64) {
	v.Keys(func(k *stored.Key) {
		if v.RotationDue(k, now) && mayRotate(k) == nil && ctx.Err() == nil {
			s.rotateByItself(ctx, v, k)
		}
	})
}

// rotateByItself rotates a key as the node: its period is over, or its version
// has made half of the encryptions that are safe.
func (s *Service) rotateByItself(ctx context.Context, v *replica.View, k *stored.Key) {
	mount := MountPath(v, k)
	c, err := s.node.BeginAsNode("auto-rotate", "POST", mount+"/keys/"+k.Name+"/rotate")
	if err == nil {
		_, err = s.rotate(ctx, c, KeyRef{Mount: mount, Name: k.Name}, k.Latest)
	}
	if err != nil {
		s.log.Warn("could not rotate a key that is due, trying again", "key", k.Name, "error", err)
	}
}

// MountPath is where a key's engine is mounted, without the slash.
func MountPath(v *replica.View, k *stored.Key) (path string) {
	v.Mounts(func(m *stored.Mount) {
		if m.UUID == k.Mount {
			path = m.Path[:len(m.Path)-1]
		}
	})
	return path
}

// DestroyDue destroys the deleted keys whose grace period is over by replicated
// time and by this node's clock, unless that clock jumped a short while ago: what
// is destroyed does not come back when the clock is put right.
func (s *Service) DestroyDue(ctx context.Context, now int64) {
	for ctx.Err() == nil {
		v := s.replica.View()
		if v == nil || !s.proposer.Leading() {
			return
		}
		k := v.NextDestroy()
		if k == nil || now < k.DestroyAt || !s.replica.ClockSteady() {
			return
		}
		mount := MountPath(v, k)
		c, err := s.node.BeginAsNode("auto-destroy", "DELETE", mount+"/keys/"+k.Name)
		if err == nil {
			_, err = s.node.Write(ctx, c, node.Operation{Name: "transit/keys/destroy", Need: policy.Delete}, func(a *gate.Admission) (state.Command, error) {
				a.Record.Key = k.Name
				return &state.DestroyKey{Mount: k.Mount, Name: k.Name}, nil
			})
		}
		if err != nil {
			s.log.Warn("could not destroy a deleted key that is due, trying again", "key", k.Name, "error", err)
			return
		}
		s.Evict(k.Mount, k.Name)
		s.log.Info("destroyed a deleted key whose grace period is over", "key", k.Name)
	}
}
