package kmstest

import (
	"errors"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/logentry"
	"github.com/signet-kms/signet/kms/state/stored"
)

const RoleAt = "auth/approle/role/"

func (n *Node) Application(name string, change wire.ApplicationRequest) {
	n.T.Helper()
	if err := n.Auth.WriteApplication(n.T.Context(), n.RootCall("identity/applications/"+name), name, change); err != nil {
		n.T.Fatal(err)
	}
}

func (n *Node) WriteRole(name string, change wire.AppRoleRequest) error {
	return n.Auth.WriteAppRole(n.T.Context(), n.RootCall(RoleAt+name), name, change)
}

// Role makes a role and returns its role id.
func (n *Node) Role(name string, change wire.AppRoleRequest) string {
	n.T.Helper()
	if err := n.WriteRole(name, change); err != nil {
		n.T.Fatal(err)
	}
	return n.Core.Replica.View().AppRole(name).RoleID
}

func (n *Node) SecretID(role string, req auth.SecretIDRequest) (string, auth.SecretIDInfo) {
	n.T.Helper()
	text, info, err := n.Auth.CreateSecretID(n.T.Context(), n.RootCall(RoleAt+role+"/secret-id"), role, req)
	if err != nil {
		n.T.Fatal(err)
	}
	return text.Reveal(), info
}

// Stranger is a request without a token.
func (n *Node) Stranger(remote string) *node.Call {
	n.T.Helper()
	c, err := n.Core.Begin(node.Origin{RequestID: random.UUID(), Method: "POST", Path: stored.LoginPath, Remote: remote})
	if err != nil {
		n.T.Fatal(err)
	}
	return c
}

func (n *Node) Login(roleID, secretID string) (string, auth.TokenInfo, error) {
	n.T.Helper()
	token, info, err := n.Auth.LoginAppRole(n.T.Context(), n.Stranger("127.0.0.1"), roleID, secretID)
	return token.Reveal(), info, err
}

func (n *Node) Block(name string, blocked bool) {
	n.T.Helper()
	var err error
	if path := "identity/applications/" + name; blocked {
		err = n.Auth.BlockApplication(n.T.Context(), n.RootCall(path+"/block"), name, wire.BlockRequest{Reason: "a test"})
	} else {
		err = n.Auth.UnblockApplication(n.T.Context(), n.RootCall(path+"/unblock"), name)
	}
	if err != nil {
		n.T.Fatal(err)
	}
}

// PushTime moves replicated time ahead of this node's clock.
func (n *Node) PushTime(d time.Duration) {
	n.T.Helper()
	// An epoch of its own keeps the command clear of the node's numbering.
	plain, err := state.Encode(&state.Numbered{Epoch: n.Core.Replica.View().Epoch + 1, At: time.Now().Add(d).UnixNano(), Proposal: random.ProposalID(), Command: &state.Epoch{}})
	if err != nil {
		n.T.Fatal(err)
	}
	sealed, err := n.Core.Proposer.Barrier().Seal(machine.CommandName, plain)
	if err != nil {
		n.T.Fatal(err)
	}
	_, err = n.Core.Store.Propose(n.T.Context(), logentry.EncodeEntry(logentry.Part{Kind: logentry.PartCommand, Data: sealed}))
	if err := errs.First(err, n.Core.Proposer.OpenEpoch(n.T.Context())); err != nil {
		n.T.Fatal(err)
	}
}

func (n *Node) Token(req auth.TokenRequest) (string, auth.TokenInfo) {
	n.T.Helper()
	tok, info, err := n.Auth.CreateToken(n.T.Context(), n.RootCall("auth/token/create"), req)
	if err != nil {
		n.T.Fatal(err)
	}
	return tok.Reveal(), info
}

// Authenticates says whether a token is accepted now.
func (n *Node) Authenticates(token string) bool {
	n.T.Helper()
	c, err := n.Core.Begin(node.Origin{RequestID: random.UUID(), Method: "GET", Path: "auth/token/lookup-self", Remote: "127.0.0.1"})
	if err != nil {
		n.T.Fatal(err)
	}
	if err = n.Core.Authenticate(c, token); err != nil && !errors.Is(err, errs.InvalidToken) {
		n.T.Fatal(err)
	}
	return err == nil
}
