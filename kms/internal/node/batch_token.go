package node

import (
	"errors"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// NewBatchToken returns a batch token with the properties in t, and the record that a request with
// that token will see. appRole is the name of the role that was logged in to, or "". The token is
// valid at once, so it must not be sent before its audit record is durable and the call confirmed.
//
// Errors: errs.Sealed; errs.BadRequest if the token would be too long.
func (n *Node) NewBatchToken(c *Call, t *authstate.Token, appRole string) (credential.Token, *authstate.Token, error) {
	content := authstate.BatchContent(c.View.NewBatch(t, appRole), t)
	sealed, err := n.Proposer.SealBatchToken(content)
	if err != nil {
		return credential.Token{}, nil, err
	}
	token := credential.BatchToken(c.View.Cluster.TokenKey, sealed)
	if length := len(token.Reveal()); length > credential.MaxBatchToken {
		return credential.Token{}, nil, errs.Errorf(errs.BadRequest,
			"a batch token contains its policy names, metadata and bound addresses, "+
				"and these would make it %d characters long; the limit is %d: shorten them, or use a service token",
			length, credential.MaxBatchToken)
	}
	return token, authstate.BatchToken(content, token.Hash()), nil
}

// LookupToken is access.LookupToken for both service and batch tokens. Error: errs.Sealed.
func (n *Node) LookupToken(c *Call, token string, now int64) (*authstate.Token, error) {
	return n.openToken(c, token, credential.SealedBatch(c.View.Cluster.TokenKey, token), now)
}

// openToken is LookupToken, given the result of credential.SealedBatch.
func (n *Node) openToken(c *Call, token string, sealed []byte, now int64) (*authstate.Token, error) {
	if sealed == nil {
		return access.LookupToken(c.View, token, now), nil
	}

	content, err := n.Proposer.OpenBatchToken(sealed)
	if errors.Is(err, errs.InvalidToken) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	hash := credential.TokenHash(token)
	t := authstate.BatchToken(content, hash[:])
	if !access.TokenAlive(c.View, t, now) {
		return nil, nil
	}

	// No node makes a batch token with the root policy, but whoever has opened a backup could forge one.
	if t.Root() {
		return nil, nil
	}
	return t, nil
}
