package auth

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Method is a type of auth method, such as AppRole. It owns its roles and verifies credentials, and
// leaves the rest of a login to [Service.Login]. DESIGN.md says how to add one.
type Method interface {
	// Type returns the type of the method's mounts. The method's routes and audit operations begin
	// with "auth/" and this type, wherever it is mounted.
	Type() string

	// Role returns the role with the given name at the mount m, or nil, and the basis of its stored
	// record. A renewal follows the limits that the role has now.
	Role(c *node.Call, m *mounts.Mount, name string) (*Role, stored.Basis)
}

// Renewer is a [Method] that checks a login's credential again at each renewal, because the credential may have
// been revoked or the role narrowed since.
type Renewer interface {
	// CheckRenewal returns errs.TokenNotRenewable if the credential in t.Proof would no longer log in to t's
	// role, which exists at m. It runs after the policy check, and may ask another server.
	CheckRenewal(ctx context.Context, c *node.Call, m *mounts.Mount, t *authstate.Token) error
}

// Register lets operators enable a method. Call it before the node serves requests.
func (s *Service) Register(m Method) { s.methods[m.Type()] = m }

// Types returns the types of the registered methods, sorted. The token store is not one of them.
func (s *Service) Types() []string { return slices.Sorted(maps.Keys(s.methods)) }

// MountAt returns the path and the type of the innermost mount above path, for choosing a route.
// Both are "" if there is none or the node is sealed. If latest is true, a node that may be behind
// first tries to catch up.
func (s *Service) MountAt(ctx context.Context, path string, latest bool) (mount, typ string) {
	if latest && s.replica.View() != nil && s.replica.MayBeStale() {
		_ = s.replica.AwaitFresh(ctx, 0, true) // if it fails, so does the handler when it misses its mount
	}
	if v := s.replica.View(); v != nil {
		if m := v.Mounts().Covering(path); m != nil {
			return m.Name(), m.Type
		}
	}
	return "", ""
}

// Mount returns the method's mount at path, or errs.NoMount. A method takes path from the call's
// path, which ties the operation to the policy that allowed it.
func (s *Service) Mount(c *node.Call, method Method, path string) (*mounts.Mount, error) {
	if m := c.View.Mounts().At(path + "/"); m != nil && m.Type == method.Type() {
		c.UsesMount(m)
		return m, nil
	}
	return nil, errs.Errorf(errs.NoMount, "no handler for route: no auth method is enabled at %s/ that has this "+
		"endpoint; the supported types are %s",
		gate.ScrubPath(path), strings.Join(s.Types(), ", "))
}

// LongestTTL returns the limit that an auth method sets on the lifetime of its tokens.
func LongestTTL(m *mounts.Mount) time.Duration { return cmp.Or(clock.Seconds(m.MaxTTL), MaxTTL) }

// defaultTTL returns the lifetime of an auth method's tokens if nothing else sets one.
func defaultTTL(m *mounts.Mount) time.Duration {
	return min(cmp.Or(clock.Seconds(m.DefaultTTL), DefaultTTL), LongestTTL(m))
}

// tokenMount returns the auth method that creates tokens without a login.
func tokenMount(c *node.Call) *mounts.Mount { return c.View.Mounts().Find(mounts.TokenMount) }
