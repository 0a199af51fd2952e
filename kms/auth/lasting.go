package auth

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// maxLasting limits each kind separately, so that a fleet's secret IDs can't push a root token off the list.
const maxLasting = 2000

// NeverExpiring lists the credentials that have no end date, in one scan of the tokens and secret IDs. Call it from an
// operation that has authorized the caller.
//
// The result has no hash, role ID, or metadata, any of which may be or contain a secret (invariant 3).
func (s *Service) NeverExpiring(c *node.Call) *wire.NeverExpiring {
	list := &lastingList{counts: map[string]int{}}
	s.addLastingTokens(c, list)
	for _, m := range c.View.Mounts().All() {
		if m.Type == mounts.AppRoleMount && m.Deleted == 0 {
			addLastingAppRoles(c, list, m)
		}
	}

	for _, t := range c.View.Membership.JoinTokens {
		if t.Expire == clusterstate.NoExpiry {
			list.add(wire.LastingCredential{
				Kind:     wire.LastingJoinToken,
				Name:     strings.Join(t.Nodes, ", "),
				Accessor: t.ID,
				Created:  time.Unix(0, t.Created).UTC(),
			})
		}
	}
	return list.result()
}

func (s *Service) addLastingTokens(c *node.Call, list *lastingList) {
	now := c.Now()
	for _, t := range btree.Values(c.View.TokenTree, nil) {
		if t.Exhausted() || s.latestExpiry(c, t) != never || !access.TokenAlive(c.View, t, now) {
			continue
		}
		ancestors := s.ancestorsEnd(c, t)
		if ancestors.latest != never {
			continue
		}

		kind := wire.LastingPeriodicToken
		if t.Expire == 0 && ancestors.current == never {
			kind = wire.LastingToken
		}
		list.add(wire.LastingCredential{
			Kind:        kind,
			Name:        t.DisplayName,
			Accessor:    t.Accessor,
			Application: t.Application,
			Policies:    t.Policies,
			Created:     time.Unix(0, t.Created).UTC(),
			UsesLeft:    t.Uses,
		})
	}
}

func addLastingAppRoles(c *node.Call, list *lastingList, m *mounts.Mount) {
	for _, name := range c.View.AppRoleNames(m) {
		role := c.View.AppRole(m.RoleName(name))
		ofRole := wire.LastingCredential{
			Kind:        wire.LastingRoleID,
			Name:        m.Path + name,
			Application: role.Application,
			Policies:    role.LoginPolicies(c.View.Application(role.Application)),
		}
		if role.NoSecretID {
			list.add(ofRole)
		}

		c.View.SecretIDs(role.Name, func(id *authstate.SecretID) {
			if id.Expire != 0 {
				return
			}

			secret := ofRole
			secret.Kind = wire.LastingSecretID
			secret.Accessor = id.Accessor
			secret.Created = time.Unix(0, id.Created).UTC()
			secret.UsesLeft = id.Uses
			list.add(secret)
		})
	}
}

// lastingList keeps the first maxLasting credentials of each kind, and counts all of them.
type lastingList struct {
	kept   []wire.LastingCredential
	counts map[string]int // kind → its credentials
}

func (l *lastingList) add(credential wire.LastingCredential) {
	l.counts[credential.Kind]++
	if l.counts[credential.Kind] <= maxLasting {
		l.kept = append(l.kept, credential)
	}
}

func (l *lastingList) result() *wire.NeverExpiring {
	slices.SortStableFunc(l.kept, func(a, b wire.LastingCredential) int {
		return cmp.Or(strings.Compare(a.Kind, b.Kind), a.Created.Compare(b.Created))
	})

	omitted := map[string]int{}
	for kind, n := range l.counts {
		if n > maxLasting {
			omitted[kind] = n - maxLasting
		}
	}
	return &wire.NeverExpiring{Credentials: l.kept, Omitted: omitted}
}
