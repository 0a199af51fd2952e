package access

import (
	"strings"

	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// Family names a group of related tokens, for limits that a caller must not escape by creating tokens. A family
// consists of the tokens of one application or role, or of a token and its descendants. A root token doesn't count as
// an ancestor, because most tokens would then be in one family.
func Family(v *replica.View, t *authstate.Token) string {
	for len(t.Parent) > 0 {
		parent := v.Token(t.Parent)
		if parent == nil || parent.Root() {
			break
		}
		t = parent
	}

	switch {
	case t.Application != "":
		return "application " + t.Application
	case t.FromLogin():
		return "role " + strings.TrimSuffix(t.Path, "login") + t.Meta[authstate.LoginRole]
	case t.Role != "" && len(t.Parent) == 0:
		return "token role " + t.Role
	}
	return "token " + t.Accessor
}
