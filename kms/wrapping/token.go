package wrapping

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/wrapped"
)

// In Vault a wrapping token is a service token, so the endpoints below auth/token/ look it up and
// revoke it. This file serves those requests.

var errAccessor = errs.Errorf(errs.TokenNotFound, "invalid accessor")

// Names reports whether ref has the form of a wrapping token or of its accessor.
func Names(ref auth.TokenRef) bool { return ref.Token.IsWrapping() || wrapped.IsAccessor(ref.Accessor) }

// resolve returns the entry for ref even if it has expired, or nil.
func resolve(c *node.Call, ref auth.TokenRef) *wrapped.Entry {
	if ref.Accessor != "" {
		return c.View.Wrapped.ByAccessor(ref.Accessor)
	}
	return c.View.Wrapped.ByHash(ref.Token.Hash())
}

// LookupToken is auth.Service.LookupToken for a wrapping token.
func (s *Service) LookupToken(c *node.Call, ref auth.TokenRef) (auth.TokenInfo, error) {
	var info auth.TokenInfo
	err := s.node.Read(c, update("auth/token/lookup"), func(a *gate.Admission) error {
		e, now := resolve(c, ref), c.Now()
		if e == nil || now >= e.Expire() {
			if ref.Accessor != "" {
				return errAccessor
			}
			return errs.TokenNotFound
		}
		c.NoteMissing() // see Lookup
		a.Note("wrapping_accessor", e.Accessor())
		info = auth.TokenInfo{
			Accessor: e.Accessor(), Policies: []string{holderName}, Path: e.Path, Orphan: true, Uses: 1,
			Created: time.Unix(0, e.Created).UTC(), Expires: time.Unix(0, e.Expire()).UTC(),
			TTL: clock.Seconds(e.TTL), ExplicitMax: clock.Seconds(e.TTL), Left: clock.Seconds(clock.CeilSeconds(e.Expire() - now)),
			Descendants: &wire.Descendants{},
		}
		return nil
	})
	return info, err
}

// RevokeToken is auth.Service.RevokeToken for a wrapping token. As in Vault, a token or secret id in
// the response is not revoked; nobody can have it.
func (s *Service) RevokeToken(ctx context.Context, c *node.Call, ref auth.TokenRef, orphan bool) error {
	op := update("auth/token/revoke")
	if orphan {
		op.Need |= policy.Sudo
	}
	proposed := false
	_, err := s.node.Write(ctx, c, op, func(a *gate.Admission) (state.Command, error) {
		if err := auth.CheckOrphaning(c, ref, orphan); err != nil {
			return nil, err
		}
		if e := resolve(c, ref); e != nil {
			a.Note("wrapping_accessor", e.Accessor())
			proposed = true
			return &state.RevokeWrapped{TakeWrapped: state.TakeWrapped{Hash: e.Hash}}, nil
		}
		if ref.Accessor != "" && ref.MayBeGone {
			c.WarnCoded(errs.Normal, wire.SubcodeNoSuchToken, auth.NothingRevoked)
			return nil, nil
		}
		if ref.Accessor != "" {
			return nil, s.node.AfterBarrier(ctx, c, errAccessor)
		}
		if _, ours := ref.Token.WrappingExpiry(c.View.Cluster.TokenKey); !ours {
			c.WarnCoded(errs.Normal, wire.SubcodeNoSuchToken,
				"nothing was revoked: the token is incomplete or not from this cluster")
		} else {
			c.WarnCoded(errs.Minor, wire.SubcodeAlreadyRevoked,
				"nothing was revoked: the wrapping token had already expired or been used")
		}
		return nil, nil
	})

	goneMeanwhile := proposed && errors.Is(err, errs.TokenNotFound)
	if !goneMeanwhile {
		return err
	}

	// The token was used or expired before the command was applied. That is an error only for an accessor.
	var notFound error
	switch {
	case ref.MayBeGone:
		c.WarnCoded(errs.Normal, wire.SubcodeNoSuchToken, auth.NothingRevoked)
	case ref.Accessor != "":
		notFound = errAccessor
	}
	s.node.Refresh(c)
	return cmp.Or(s.node.AwaitBarrier(ctx, c), notFound)
}
