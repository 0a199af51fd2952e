package state

import (
	"bytes"
	"strings"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/stored"
)

// OnlyAdds reports whether an applied command created a policy, role or application that replaces and outranks no other
// record. Such a command need not wait until all nodes have applied it, because a node catches up before it relies on the
// absence of such a record. Nodes do that from feature.CreationsSkipBarrier on. after is the state that the
// command produced.
//
// A duplicate never qualifies: the original may have been an update whose revocation barrier did not finish.
func OnlyAdds(c Command, result any, after *State) bool {
	if _, again := result.(Replay); again || after.Membership.Level < feature.CreationsSkipBarrier {
		return false
	}
	switch c := c.(type) {
	case *authstate.PutPolicy:
		return result == false
	case *authstate.PutTokenRole:
		return basedOnNothing(c.Basis)
	case *authstate.PutApplication:
		return basedOnNothing(c.Basis)
	case *authstate.PutAppRole:
		// A login also tries its role ID without quotes or a label, and an exact match would outrank that.
		return basedOnNothing(c.Basis) && savedtext.Secret(c.Role.RoleID) == c.Role.RoleID
	case *authstate.PutExternalRole:
		// A login also tries the role's name in lower case, and a certificate login may choose among all roles.
		name := c.Role.ShortName()
		return basedOnNothing(c.Basis) && name == strings.ToLower(name) && c.Role.Cert == nil
	}
	return false
}

// basedOnNothing reports whether a command with the basis b succeeds only if its record does not exist.
func basedOnNothing(b stored.Basis) bool {
	return bytes.Equal(b.Sum, stored.BasedOn[struct{}](nil).Sum)
}

// OnlyRevokesCredentials reports whether c revokes credentials and changes no definition, such as a policy, role or mount.
// These are the frequent commands that have a revocation barrier, and a later creation does not depend on them.
func OnlyRevokesCredentials(c Command) bool {
	switch KindOf(c) {
	case KindRevokeToken, KindRevokePath, KindDeleteSecretID, KindRevokeIssued, KindSpendIssued, KindTurnRefresh, KindReplaceGrant,
		KindRevokeWrapped, KindRevokeWrappedOwner:
		return true
	}
	return false
}
