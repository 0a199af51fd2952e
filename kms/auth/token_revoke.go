package auth

import (
	"context"
	"errors"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/clusterstate"
)

// NothingRevoked is the warning for TokenRef.MayBeGone.
const NothingRevoked = "nothing was revoked: the token has expired, was revoked, or was mistyped"

// RevokeToken removes a token and all its descendants in one command. Once it returns, no new
// request is accepted with any of them. The caller needs the update capability.
//
// If orphan is true, the token's children are kept as orphans. This also requires sudo.
//
// Errors: errs.BadRequest if no token is given, or a valid batch token. An unknown token is an error
// (errs.TokenNotFound) only if ref is an accessor or orphan is true, and see TokenRef.MayBeGone.
func (s *Service) RevokeToken(ctx context.Context, c *node.Call, ref TokenRef, orphan bool) error {
	need := policy.Update
	if orphan {
		need |= policy.Sudo
	}
	proposed := false
	_, err := s.node.Write(ctx, c, node.Operation{Name: "auth/token/revoke", Need: need}, func(a *gate.Admission) (state.Command, error) {
		if authstate.IsBatchAccessor(ref.Accessor) {
			return nil, errBatchRevoked
		}
		t, err := s.resolve(c, ref)
		if errors.Is(err, errs.TokenNotFound) {
			t, err = s.resolveExpired(ctx, c, ref)
		}
		if errors.Is(err, errs.TokenNotFound) {
			if ref.Accessor == "" && !orphan {
				switch flaw := ref.flaw(c); {
				case ref.Self:
				case ref.Token.Reveal() == "":
					return nil, errs.Errorf(errs.BadRequest, "missing token ID: send it in 'token'; if you have an "+
						"accessor, use auth/token/revoke-accessor")
				case flaw != "" && c.View.Cluster.Dev: // its root token has any form, and the status stays 204
					c.WarnCoded(errs.Minor, wire.SubcodeNoSuchToken, "nothing was revoked: the token "+flaw)
				case flaw != "":
					c.WarnCoded(errs.Normal, wire.SubcodeNoSuchToken, "nothing was revoked: the token "+flaw)
				default:
					c.WarnCoded(errs.Minor, wire.SubcodeAlreadyRevoked, "nothing was revoked: the token had already expired or been revoked")
				}
				return nil, nil // the token does not exist; revoking twice is not an error
			}
			if ref.MayBeGone && IsGone(err) {
				c.WarnCoded(errs.Normal, wire.SubcodeNoSuchToken, NothingRevoked)
				return nil, nil
			}
			return nil, s.node.AfterBarrier(ctx, c, err)
		}
		if err != nil {
			return nil, err
		}
		a.Record.Fields = map[string]string{"accessor": t.Accessor}
		if t.Batch() != nil {
			return nil, errBatchRevoked
		}
		if c.View.Token(t.Hash) == nil {
			return nil, nil // the token is already gone: below feature level 2, it is removed as soon as its last allowed use begins
		}
		proposed = true
		return &authstate.RevokeToken{Hash: t.Hash, Orphan: orphan}, nil
	})
	if proposed && errors.Is(err, errs.TokenNotFound) { // another request revoked the token first; start over, to respond as for any missing token
		s.node.Refresh(c)
		return s.RevokeToken(ctx, c, ref, orphan)
	}
	return err
}

// resolveExpired finds a token even though it has expired by this node's clock. Such a token must
// still be revoked, because this clock may be ahead and other nodes may still accept it. The lookup
// fails if the token has also expired by the time in the replicated state.
func (s *Service) resolveExpired(ctx context.Context, c *node.Call, ref TokenRef) (*authstate.Token, error) {
	t, err := s.resolveAt(c, ref, 0)
	if err == nil && t.Batch() != nil { // it is never removed, so do not write again once it has expired everywhere
		t, err = s.resolveAt(c, ref, c.View.Time)
	}
	if err != nil {
		return t, err
	}
	done, err := s.proposer.Propose(ctx, random.ProposalID(), &clusterstate.Tick{}) // a Tick removes expired tokens from the state
	if err != nil {
		return nil, err
	}
	s.node.MoveTo(c, done)
	if t.Batch() != nil {
		return s.resolveAt(c, ref, c.View.Time)
	}
	return s.resolveAt(c, ref, 0)
}
