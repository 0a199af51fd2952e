package transit

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// KeyRef identifies a key by name and mount path. The path has no trailing slash ("transit").
type KeyRef struct {
	Mount string
	Name  string
}

// FindMount returns the mount that ref names, or errs.NoMount. It ties the call to that mount; see
// node.Call.UsesMount.
func FindMount(c *node.Call, ref KeyRef) (*mounts.Mount, error) {
	if m := c.View.Mount(ref.Mount + "/"); m != nil {
		c.UsesMount(m)
		return m, nil
	}
	return nil, errs.Errorf(errs.NoMount,
		"no handler for route: no engine is mounted at %s/", gate.ScrubPath(ref.Mount))
}

// FindKey returns the key that ref names. If the key does not exist, it returns notFound.
func FindKey(c *node.Call, ref KeyRef, notFound error) (*keystate.Key, error) {
	m, err := FindMount(c, ref)
	if err != nil {
		return nil, err
	}
	if k := c.View.Key(m.UUID, ref.Name); k != nil {
		return k, nil
	}
	return nil, explainMissing(c, m.UUID, ref.Name, notFound)
}

// findUsableKey is FindKey followed by CheckUsable.
func findUsableKey(c *node.Call, ref KeyRef, notFound error) (*keystate.Key, error) {
	k, err := FindKey(c, ref, notFound)
	if err != nil {
		return nil, err
	}
	if err := CheckUsable(k); err != nil {
		return nil, err
	}
	return k, nil
}

// LockKey locks a key for writing and updates c.View to the latest state. It returns the mount's
// UUID.
func (s *Service) LockKey(
	ctx context.Context, c *node.Call, ref KeyRef, operation string,
) (mount string, unlock func(), err error) {
	m, err := FindMount(c, ref)
	if err != nil {
		return "", nil, s.node.Refuse(c, node.Operation{Name: operation, Need: policy.Update}, err)
	}
	unlock, err = s.lockOn(ctx, c, m, ref.Name, operation, policy.Update, policy.Create)
	return m.UUID, unlock, err
}

// lockOn locks a key name on m for a write. It fails if m was moved or disabled while the call waited.
func (s *Service) lockOn(
	ctx context.Context, c *node.Call, m *mounts.Mount, name, operation string, needs ...policy.Capability,
) (unlock func(), err error) {
	unlock, err = s.node.LockToWrite(ctx, c, operation, m.UUID+"/"+name, needs...)
	if err != nil {
		return nil, err
	}

	if now := c.View.Mount(m.Path); now == nil || now.UUID != m.UUID {
		unlock()
		return nil, errs.Stale(errs.ChangedMeanwhile("mount", m.Name()))
	}
	return unlock, nil
}

// MountPath returns the path of k's mount, without the trailing slash.
func MountPath(v *replica.View, k *keystate.Key) string { return v.Mounts().Find(k.Mount).Name() }

// CheckUsable decides whether transit may use or change k. It returns errs.KeyBound for an issuer's key, with which a
// caller could make JWTs that no profile allows (invariant 12), and errs.KeyDeleted for a deleted key.
func CheckUsable(k *keystate.Key) error {
	if err := checkUnbound(k); err != nil {
		return err
	}
	if k.Deleted == 0 {
		return nil
	}
	return errs.Errorf(errs.KeyDeleted, "the key %s is deleted and will be destroyed after %s; undelete it to use "+
		"it", k.Name, clock.Format(k.DestroyAt))
}

// checkUnbound returns errs.KeyBound if k belongs to an issuer. Even the root token is refused,
// because a caller who can sign arbitrary bytes with k can forge JWTs with any claims.
func checkUnbound(k *keystate.Key) error {
	if k.Issuer == "" {
		return nil
	}
	return errs.Errorf(errs.KeyBound,
		"the key %s belongs to the issuer %s and cannot be used or changed through transit; see jwt/issuers/%s",
		k.Name, k.Issuer, k.Issuer)
}

// checkVisible returns errs.NotFound if k is deleted. Unlike CheckUsable it accepts issuer keys,
// because the transit API may describe them.
func checkVisible(k *keystate.Key) error {
	if k.Deleted == 0 {
		return nil
	}
	return errs.Errorf(errs.NotFound, "the key %s is deleted and will be destroyed after %s; until then it can be "+
		"undeleted", k.Name, clock.Format(k.DestroyAt))
}

// explainMissing returns notFound, with the remedy if the key was lost in a disaster recovery, or if
// its name is that of a hash.
func explainMissing(c *node.Call, mount, name string, notFound error) error {
	switch {
	case notFound == nil:
		return nil
	case c.View.LostKey(mount, name) != nil:
		return fmt.Errorf("%w; it was lost in disaster recovery; to get it back, "+
			"restore a later backup before you reuse its name", notFound)
	case strings.HasPrefix(name, "sha2-"), strings.HasPrefix(name, "sha3-"):
		return fmt.Errorf("%w; in the path, the key's name comes before the hash", notFound)
	}
	return notFound
}

// WarnOfLostName warns if the key or issuer that the call has just created took the name of a lost one.
func WarnOfLostName(c *node.Call, mount, name string) {
	if t := c.View.Tombstone(mount, name); t != nil && t.Lost != nil {
		c.Warnf("this replaces the %s that was lost in disaster recovery, "+
			"which can no longer be restored into this cluster; if you need the lost one, "+
			"restore a later backup into a separate cluster", name)
	}
}

// CheckTokenKey is like CheckUsable, for a key that encrypts JWTs. It also returns
// errs.KeyTypeUnsupported for a derived key, because a JWE has no context.
func CheckTokenKey(st *state.State, k *keystate.Key) error {
	if err := cmp.Or(CheckUsable(k), checkRuleAllows(st, k, pass.Decrypt, false)); err != nil || !k.Derived {
		return err
	}
	return errs.Errorf(errs.KeyTypeUnsupported,
		"the key %s can't encrypt tokens because it is derived; use a key that is not derived", k.Name)
}
