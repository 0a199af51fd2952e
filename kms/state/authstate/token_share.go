package authstate

import (
	"bytes"
	"encoding/binary"
	"maps"
	"slices"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/stored"
)

// The functions in this file save memory by replacing a token's values with equal ones that exist already.
// They modify the token, so call them only before it is published.

// share makes t use the memory of like for each value that the two have in common. Both must be derived.
// It never replaces nil with an empty value or the reverse, because responses distinguish them.
func (t *Token) share(like *Token) {
	if len(t.Policies) != 0 && slices.Equal(t.Policies, like.Policies) {
		t.Policies, t.policySet = like.Policies, like.policySet
	}
	if len(t.BoundCIDRs) != 0 && slices.Equal(t.BoundCIDRs, like.BoundCIDRs) {
		t.BoundCIDRs = like.BoundCIDRs
	}
	if t.Meta != nil && like.Meta != nil && maps.Equal(t.Meta, like.Meta) {
		t.Meta = like.Meta
	}
	if len(t.Parent) != 0 && bytes.Equal(t.Parent, like.Parent) {
		t.Parent = like.Parent
	}
	if len(t.Proof) != 0 && bytes.Equal(t.Proof.Reveal(), like.Proof.Reveal()) {
		t.Proof = like.Proof
	}
	shareText(&t.DisplayName, like.DisplayName)
	shareText(&t.Path, like.Path)
	shareText(&t.Role, like.Role)
	shareText(&t.Application, like.Application)
}

func shareText(own *string, other string) {
	if *own == other {
		*own = other
	}
}

// shareWithSibling lets a new token share memory with a stored one. It prefers a token of the same role, parent, or
// application, because those tend to differ only in their hash, accessor, and times.
func (tx *Txn) shareWithSibling(t *Token) {
	sibling := t.head()
	t.eachGroup(nil, func(g group) {
		if _, heads := tx.chunkFor(g, t.head()); len(heads) != 0 {
			sibling = heads[0]
		}
	})
	btree.WalkFrom(tx.tokens.Root(), binary.BigEndian.AppendUint32(nil, sibling), func(_ []byte, like *Token) bool {
		t.share(like)
		return true
	})
}

// siblings does the job of shareWithSibling while a snapshot is read, when there is no index yet. It maps a path,
// a login role, and a policy set to the latest token that had them.
type siblings map[[3]string]*Token

func (s siblings) share(t *Token) {
	key := [...]string{t.Path, t.Meta[LoginRole], t.PolicySet()}
	if like := s[key]; like != nil {
		t.share(like)
	}
	s[key] = t
}

// newExpiryKey returns t's key in Table.TokenExpiryIndex. The key ends with the hash, so t.Hash is changed to point into it.
func (t *Token) newExpiryKey() []byte {
	key := stored.TimePath(t.Expire, t.Hash)
	t.Hash = key[8:]
	return key
}
