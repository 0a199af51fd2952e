package node

import (
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// UsesMount notes the mount that the call has resolved. A write then takes effect only if the mount
// is unchanged, and Confirm withholds a result if it was moved or disabled. The first mount counts,
// because later steps may rest on it.
func (c *Call) UsesMount(m *mounts.Mount) {
	if c.mount == nil {
		c.mount = m
	}
}

// ForgetMount undoes UsesMount, for an operation that starts over within one call.
func (c *Call) ForgetMount() { c.mount = nil }

// MountBasis returns the call's state.Numbered.Mount.
func (c *Call) MountBasis() []byte {
	if c.mount == nil || c.View.Membership.Level < state.MountCheckLevel {
		return nil
	}
	return state.MountBasis(c.mount)
}

// stillMounted checks that the call's mount is still at the path that policy allowed. Error: errs.Busy.
func (c *Call) stillMounted(v *replica.View) error {
	if c.mount == nil {
		return nil
	}
	if now := v.Mounts().Live(c.mount.UUID); now == nil || now.MoveID != c.mount.MoveID {
		return errs.ChangedMeanwhile("mount", c.mount.Name())
	}
	return nil
}
