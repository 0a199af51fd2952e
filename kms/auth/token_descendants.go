package auth

import (
	"bytes"
	"slices"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/authstate"
)

const (
	// maxVisited bounds the work of a lookup, which every token may request for itself.
	maxVisited = 1000
	// maxNames is the number of display names that come with a count.
	maxNames = 5
)

// countDescendants counts the valid tokens that a revocation of t takes with it. It must agree with
// authstate.RevokeToken.
func countDescendants(c *node.Call, t *authstate.Token) *wire.Descendants {
	type branch struct {
		token    *authstate.Token
		keepable bool // whether it survives if t's children become orphans
	}

	todo := []branch{{token: t}}
	found := &wire.Descendants{}

	// A console session that owns its token takes that token with it.
	if owned := c.View.Token(t.Parent); owned != nil && t.IsSession() && t.Meta[authstate.SessionOwns] != "" {
		todo = []branch{{token: owned}}
		found.Count = 1
		found.Names = withName(nil, owned)
	}

	now := c.Now()
	visited := 0
	for ; len(todo) > 0; todo = todo[1:] {
		parent := todo[0]
		for child := range c.View.Children(parent.token.Hash) {
			if visited == maxVisited {
				found.More = true
				return found
			}
			visited++
			if child.Expired(now) {
				continue
			}

			becomesOrphan := bytes.Equal(child.Parent, t.Hash) && !child.IsSession()
			keepable := parent.keepable || becomesOrphan
			todo = append(todo, branch{token: child, keepable: keepable})
			if child.IsSession() {
				continue
			}

			found.Count++
			found.Names = withName(found.Names, child)
			if keepable {
				found.Keepable++
			}
		}
	}
	return found
}

// withName adds t's display name to a sorted set of up to maxNames names.
func withName(names []string, t *authstate.Token) []string {
	i, present := slices.BinarySearch(names, t.DisplayName)
	if present || i == maxNames {
		return names
	}

	names = slices.Insert(names, i, t.DisplayName)
	return names[:min(len(names), maxNames)]
}
