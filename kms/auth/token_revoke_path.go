package auth

import (
	"context"
	"strconv"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// The Token.Path of tokens that do not come from a login. A token role adds its name to createPath.
const (
	createPath = "auth/token/create"
	orphanPath = "auth/token/create-orphan"
)

// RevokePath revokes the tokens that were issued at or below a path, with their descendants and the batch
// tokens of the logins there. Once it returns, no node accepts any of them. The path consists of whole
// segments. The caller needs the update and sudo capabilities.
//
// Errors: errs.BadRequest for a path at which no token can be issued, errs.ClusterLevel.
func (s *Service) RevokePath(ctx context.Context, c *node.Call, prefix string, _ wire.RevokePathRequest) (wire.RevokedTokens, error) {
	cmd := &state.RevokePath{Prefix: prefix, ID: random.UUID()}
	op := node.Operation{Name: "auth/token/revoke-prefix", Need: policy.Update | policy.Sudo}
	result, err := s.node.Write(ctx, c, op, func(a *gate.Admission) (state.Command, error) {
		if err := checkTokenPath(c, cmd); err != nil {
			return nil, err
		}
		a.Note("prefix", prefix)
		a.Note("tokens", strconv.Itoa(c.View.CountTokens(func(t *authstate.Token) bool { return cmd.Covers(t.Path) })))
		return cmd, nil
	})
	if err != nil {
		return wire.RevokedTokens{}, err
	}
	revoked, counted := result.(int) // a repeated request has no count
	switch {
	case coversCreation(cmd):
		c.Warn("batch tokens that were created at this path stay valid until they expire, unless their parent was " +
			"revoked; to invalidate them, revoke that parent, block their application or delete their policies")
	case !counted || revoked > 0:
	case len(cmd.Methods(c.View.Mounts())) > 0:
		c.Warn("this path had no service tokens to revoke; any batch tokens from this path are now invalid")
	default:
		c.Warn("nothing was revoked: no auth method is enabled at this path, and no token was issued there; check its spelling")
	}
	if c.Token.Batch() == nil && c.View.Token(c.Token.Hash) == nil {
		c.Warn("the token that you used for this request was revoked too")
	}
	return wire.RevokedTokens{Tokens: revoked}, nil
}

// CountPath counts the tokens that RevokePath would revoke, and rejects the same paths. Like RevokePath, it scans all
// tokens. The caller needs the read and sudo capabilities.
func (s *Service) CountPath(c *node.Call, prefix string) (wire.PathTokens, error) {
	cmd := &state.RevokePath{Prefix: prefix}
	op := node.Operation{Name: "auth/token/lookup", Need: policy.Read | policy.Sudo}

	var found wire.PathTokens
	err := s.node.Read(c, op, func(a *gate.Admission) error {
		if err := checkTokenPath(c, cmd); err != nil {
			return err
		}
		a.Note("prefix", prefix)

		now := c.Now()
		found = wire.PathTokens{IncludesCaller: losesValidity(c, cmd, c.Token, now)}
		found.Count = c.View.CountTokens(func(t *authstate.Token) bool {
			if !losesValidity(c, cmd, t, now) {
				return false
			}
			found.Names = withName(found.Names, t)
			return true
		})
		return nil
	})
	return found, err
}

// losesValidity reports whether t is valid at the given time, and cmd revokes it or one of its ancestors.
func losesValidity(c *node.Call, cmd *state.RevokePath, t *authstate.Token, now int64) bool {
	covered := cmd.Covers(t.Path)
	if t.Batch() != nil && !t.FromLogin() {
		covered = false // only its ancestors can revoke it
	}

	for ancestor := range ancestors(c, t) {
		if ancestor.Expired(now) {
			return false
		}
		covered = covered || cmd.Covers(ancestor.Path)
	}
	return covered && !t.Expired(now)
}

// coversCreation reports whether cmd covers a path at which tokens are created without a login.
func coversCreation(cmd *state.RevokePath) bool {
	return cmd.Covers(createPath) || cmd.Covers(orphanPath) || strings.HasPrefix(cmd.Prefix, createPath+"/")
}

// checkTokenPath refuses a path that no token can have. A warning would not do, because Vault's commands
// print none here. A path without a mount passes: the mount may be gone, and its tokens with it.
func checkTokenPath(c *node.Call, cmd *state.RevokePath) error {
	table := c.View.Mounts()
	switch {
	case gate.LooksSecret(cmd.Prefix):
		return errs.Errorf(errs.BadRequest, "nothing was revoked: the prefix looks like a token or another secret, "+
			"not a path; to revoke a single token, use auth/token/revoke")
	case cmd.Prefix == authstate.RootPath:
		return errs.Errorf(errs.BadRequest, "nothing was revoked: root tokens from init or generate-root can't be "+
			"revoked by prefix; revoke each by its accessor")
	case coversCreation(cmd), cmd.Covers(authstate.SessionPath), len(cmd.Methods(table)) > 0,
		strings.HasPrefix(cmd.Prefix, "auth/") && table.Covering(cmd.Prefix) == nil:
		return nil
	}
	return errs.Errorf(errs.BadRequest, "nothing was revoked: no token is issued at or below this prefix; use the "+
		"path that a token lookup shows, such as auth/MOUNT/login (all roles of the mount), "+
		"auth/token/create, or auth/token/create/ROLE")
}
