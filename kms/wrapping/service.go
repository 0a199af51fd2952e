package wrapping

import (
	"context"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/wrapped"
)

// MaxTTL is the longest lifetime of a wrapping token.
const MaxTTL = wrapped.MaxTTL * time.Second

// Service wraps and unwraps responses. It is safe for concurrent use.
type Service struct {
	node   *node.Node
	reuses reuses
}

// New returns the wrapping service for n.
func New(n *node.Node) *Service { return &Service{node: n} }

// Check returns the error that wrapping a response for c would meet, as far as that is known before
// the operation runs. c is nil for a login. Errors: errs.ClusterLevel, errs.CannotWrap.
func (s *Service) Check(ctx context.Context, c *node.Call) error {
	if c != nil {
		if err := s.node.Replica.AwaitLevel(ctx, &state.PutWrapped{}); err != nil {
			return err
		}
		return withRemedy(c.View.CheckWrappedRoom(ownerOf(c), makerOf(c)))
	}
	v := s.node.Replica.View()
	switch {
	case v == nil: // the login reports why the node does not serve
		return nil
	case v.Membership.Level < feature.ResponseWrapping: // AwaitLevel would ask and name the nodes for an unauthenticated client
		return errs.ClusterLevel
	}
	return withRemedy(v.CheckWrappedRoom("", nil))
}

// withRemedy translates a refusal for lack of room, and names the endpoint that frees some.
func withRemedy(refusal error) error {
	if refusal == nil {
		return nil
	}
	return errs.Errorf(errs.CannotWrap, "%v; an operator can list and revoke them at sys/wrapping/owners", refusal)
}

// makerOf returns the wrapped.Entry.Maker for the caller's entries. A console session counts as its
// token, or any token could multiply its share by opening sessions.
func makerOf(c *node.Call) []byte {
	if c.Token.IsSession() {
		return c.Token.Parent
	}
	return c.Authority()
}

// ownerOf returns whose share of the table the caller's entries use. A caller must not get another
// share by logging in again or by creating a token, so all tokens of an application have one owner,
// as have those of a role, and a token and its descendants. Root's children are separate callers.
func ownerOf(c *node.Call) string {
	t := c.Token
	if t.Application != "" {
		return "application " + t.Application
	}
	for len(t.Parent) != 0 {
		parent := c.View.Token(t.Parent)
		if parent == nil || parent.Root() {
			break
		}
		t = parent
	}
	switch role := t.Meta[authstate.LoginRole]; {
	case role != "" && t.FromLogin():
		return loginOwner(t.Path, role)
	case t.Role != "" && len(t.Parent) == 0:
		return "token role " + t.Role
	}
	return tokenOwner + t.ID()
}

// tokenOwner starts the name of an owner that is a token. Its hash follows, in hex.
const tokenOwner = "token "

func loginOwner(path, role string) string { return path + " " + role }

// update describes an operation that needs the update capability.
func update(name string) node.Operation { return node.Operation{Name: name, Need: policy.Update} }
