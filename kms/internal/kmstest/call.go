package kmstest

import (
	"context"
	"errors"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// Begin starts an unauthenticated request from the address remote.
func (n *Node) Begin(method, path, remote string) *node.Call {
	n.T.Helper()
	c, err := n.Core.Begin(node.Origin{RequestID: random.UUID(), Method: method, Path: path, Remote: remote})
	if err != nil {
		n.T.Fatal(err)
	}
	return c
}

// Call starts a request from the loopback address and authenticates it with token.
func (n *Node) Call(token, method, path string) *node.Call {
	n.T.Helper()
	c, err := n.Core.Begin(node.Origin{RequestID: random.UUID(), Method: method, Path: path, Remote: "127.0.0.1"})
	if err != nil {
		n.T.Fatal(err)
	}
	if err := n.Core.Authenticate(c, token); err != nil {
		n.T.Fatal(err)
	}
	return c
}

// RootCall starts a POST request with the root token.
func (n *Node) RootCall(path string) *node.Call { return n.Call(n.Root, "POST", path) }

// LoginCall starts an unauthenticated request to the AppRole login path.
func (n *Node) LoginCall(remote string) *node.Call {
	n.T.Helper()
	return n.Begin("POST", authstate.LoginPath, remote)
}

// AuthenticateApplication authenticates a call with a role ID and a secret ID, in the same steps as the HTTP layer.
func (n *Node) AuthenticateApplication(c *node.Call, roleID, secretID string) error {
	if err := n.AppRole.IdentifyApplication(c, roleID, secretID); err != nil {
		return err
	}
	return n.Core.Reauthenticate(c)
}

// BasicCall starts a request authenticated by a role id and secret id, as with HTTP Basic. It first
// creates a role and an application, both named "shop". The application gets the policy "p", which
// allows update on jwt/*.
func (n *Node) BasicCall(path string, role wire.AppRoleRequest) *node.Call {
	n.T.Helper()
	n.Grant(`path "jwt/*" { capabilities = ["update"] }`)
	n.Application("shop", wire.ApplicationRequest{Policies: []string{"p"}})
	role.Application = wire.StringOf("shop")
	id := n.Role("shop", role)
	secret, _ := n.SecretID("shop", approle.SecretIDRequest{})
	c := n.Begin("POST", path, "127.0.0.1")
	n.Succeeds(n.AuthenticateApplication(c, id, secret))
	return c
}

// GrantRoot gives the call root rights. They last until the next write to the node, which makes the
// call look up its real rights again.
func (n *Node) GrantRoot(c *node.Call) {
	c.View, c.Caller.Root = n.Core.Replica.View(), true
	c.SetLogin(c.Login, c.Token, c.Caller)
}

// WantConfirm checks that Confirm(c) returns want. To simulate a change just before a response is
// sent, a test runs the operation, changes the state, and then calls WantConfirm. The string
// argument describes that change for the failure message.
func (n *Node) WantConfirm(c *node.Call, after string, want error) {
	n.T.Helper()
	if err := n.Core.Confirm(c); !errors.Is(err, want) {
		n.T.Errorf("%s after %s: %v, want %v", c.Path, after, err, want)
	}
}

// Hook is a context for use as node.Call.Client. It calls the Before function each time the node
// checks whether the client has disconnected. In a batch, that happens once per item.
type Hook struct {
	context.Context
	Before func()
}

// Err calls h.Before and returns the error of the embedded context.
func (h *Hook) Err() error {
	h.Before()
	return h.Context.Err()
}
