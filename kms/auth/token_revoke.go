package auth

import (
	"context"
	"errors"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stored"
)

// RevokeToken removes a token and its descendants, however many, in one command,
// or cuts the children loose if orphan is set, which needs sudo. It needs update.
// When it returns, no request begun afterwards is admitted with any of them. Errors:
// errs.BadRequest where none is named; errs.TokenNotFound for an accessor, and with orphan.
func (s *Service) RevokeToken(ctx context.Context, c *node.Call, ref TokenRef, orphan bool) error {
	need := policy.Update
	if orphan {
		need |= policy.Sudo
	}
	proposed := false
	_, err := s.node.Write(ctx, c, node.Operation{Name: "auth/token/revoke", Need: need}, func(a *gate.Admission) (state.Command, error) {
		t, err := s.resolve(c, ref)
		if errors.Is(err, errs.TokenNotFound) {
			t, err = s.resolveExpired(ctx, c, ref)
		}
		if errors.Is(err, errs.TokenNotFound) {
			if ref.Accessor == "" && !orphan {
				switch text := ref.Token.Reveal(); {
				case ref.Self:
				case text == "":
					return nil, errs.Errorf(errs.BadRequest, "missing token ID: name it in 'token'; an accessor goes to auth/token/revoke-accessor")
				case !c.View.Cluster.Dev && !credential.ValidToken(c.View.Cluster.TokenKey, text):
					c.Warnings = append(c.Warnings, "nothing was revoked: this is no token of this cluster, or not all of one")
				}
				return nil, nil // gone is what was asked for; a repeated request is no error
			}
			return nil, s.node.AfterBarrier(ctx, c, err)
		}
		if err != nil {
			return nil, err
		}
		a.Record.Fields = map[string]string{"accessor": t.Accessor}
		if c.View.Token(t.Hash) == nil {
			return nil, nil // below exhaustedLevel its last use took it, for this request
		}
		proposed = true
		return &state.RevokeToken{Hash: t.Hash, Orphan: orphan}, nil
	})
	if proposed && errors.Is(err, errs.TokenNotFound) { // somebody else revoked it meanwhile
		s.node.Refresh(c)
		return s.RevokeToken(ctx, c, ref, orphan)
	}
	return err
}

// resolveExpired finds a token that has expired by this node's clock, which may be ahead,
// and not by that of the cluster: other nodes accept it still, and when its revocation
// returns they must not.
func (s *Service) resolveExpired(ctx context.Context, c *node.Call, ref TokenRef) (*stored.Token, error) {
	t, err := s.resolveAt(c, ref, 0)
	if err != nil {
		return t, err
	}
	done, err := s.proposer.Propose(ctx, random.ProposalID(), &state.Tick{}) // removes what has expired
	if err != nil {
		return nil, err
	}
	s.node.MoveTo(c, done)
	return s.resolveAt(c, ref, 0)
}
