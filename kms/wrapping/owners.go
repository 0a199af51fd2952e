package wrapping

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/wrapped"
)

// maxListed is the most owners that Owners describes.
const maxListed = 1000

// ownerID names an owner in the API. The stored name may hold slashes, or the hash of a token.
func ownerID(owner string) string {
	sum := sha256.Sum256([]byte(owner))
	return hex.EncodeToString(sum[:12])
}

// Owners describes the owners with the most bytes of wrapped responses. It needs the read and sudo
// capabilities.
func (s *Service) Owners(c *node.Call) (*wire.WrappingOwners, error) {
	var out *wire.WrappingOwners
	err := s.node.Read(c, node.Operation{Name: "sys/wrapping/owners", Need: policy.Read | policy.Sudo}, func(*gate.Admission) error {
		type charge struct {
			owner string
			bytes int
		}
		var all []charge
		c.View.Wrapped.Owners(func(owner string, bytes int) { all = append(all, charge{owner, bytes}) })
		slices.SortStableFunc(all, func(a, b charge) int { return cmp.Compare(b.bytes, a.bytes) })
		out = &wire.WrappingOwners{Bytes: c.View.Wrapped.Bytes(), MaxBytes: wrapped.MaxTotal, Omitted: max(0, len(all)-maxListed)}
		for _, one := range all[:len(all)-out.Omitted] {
			out.Owners = append(out.Owners, describeOwner(c, one.owner))
		}
		return nil
	})
	return out, err
}

func describeOwner(c *node.Call, owner string) wire.WrappingOwner {
	out := wire.WrappingOwner{ID: ownerID(owner), Name: ownerName(c, owner)}
	held := map[string]int{} // maker → bytes
	for _, e := range c.View.Wrapped.OwnedBy(owner) {
		out.Responses, out.Bytes = out.Responses+1, out.Bytes+e.Size()
		held[string(e.Maker)] += e.Size()
		if t := c.View.Token(e.Maker); t != nil && held[string(e.Maker)] > out.TokenBytes {
			out.TokenAccessor, out.TokenBytes = t.Accessor, held[string(e.Maker)]
		}
	}
	return out
}

// ownerName returns an owner's name with a token's accessor in place of its hash.
func ownerName(c *node.Call, owner string) string {
	id, isToken := strings.CutPrefix(owner, tokenOwner)
	hash, err := hex.DecodeString(id)
	if !isToken || err != nil { // "token role …" has the prefix too
		return owner
	}
	if t := c.View.Token(hash); t != nil {
		return tokenOwner + t.Accessor
	}
	return "ended token or batch token"
}

// RevokeOwner revokes all wrapping tokens of the owner with an id from Owners. It needs the delete and
// sudo capabilities. An unknown owner gets a warning. Error: errs.ClusterLevel.
func (s *Service) RevokeOwner(ctx context.Context, c *node.Call, id string) error {
	_, err := s.node.Write(ctx, c, node.Operation{Name: "sys/wrapping/owners/revoke", Need: policy.Delete | policy.Sudo}, func(a *gate.Admission) (state.Command, error) {
		var found string
		c.View.Wrapped.Owners(func(owner string, _ int) {
			if ownerID(owner) == id {
				found = owner
			}
		})
		if found == "" {
			c.Warn("nothing was revoked: no owner with this ID has wrapped responses; list the owners at sys/wrapping/owners")
			return nil, nil
		}
		a.Note("owner", ownerName(c, found))
		a.Note("responses", strconv.Itoa(len(c.View.Wrapped.OwnedBy(found))))
		return &state.RevokeWrappedOwner{Owner: found}, nil
	})
	return err
}
