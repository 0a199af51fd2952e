package kmstest

import (
	"errors"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
)

// RolePrefix is the path prefix of AppRole roles.
const RolePrefix = "auth/approle/role/"

// Grant creates or replaces the policy named "p".
func (n *Node) Grant(text string) {
	n.T.Helper()
	n.Succeeds(n.Auth.WritePolicy(n.T.Context(), n.RootCall("sys/policies/acl/p"), "p", text))
}

// Token creates a service token and returns its text and properties.
func (n *Node) Token(req auth.TokenRequest) (string, auth.TokenInfo) {
	n.T.Helper()
	tok, info, err := n.Auth.CreateToken(n.T.Context(), n.RootCall("auth/token/create"), req)
	if err != nil {
		n.T.Fatal(err)
	}
	return tok.Reveal(), info
}

// Authenticates reports whether a token is currently accepted. It consumes one use of a limited-use
// token.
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

// Application creates or updates an application.
func (n *Node) Application(name string, change wire.ApplicationRequest) {
	n.T.Helper()
	if err := n.Auth.WriteApplication(n.T.Context(), n.RootCall("identity/applications/"+name), name, change); err != nil {
		n.T.Fatal(err)
	}
}

// Block blocks or unblocks an application.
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

// WriteRole creates or updates an AppRole role.
func (n *Node) WriteRole(name string, change wire.AppRoleRequest) error {
	return n.AppRole.WriteRole(n.T.Context(), n.RootCall(RolePrefix+name), name, change)
}

// Role creates or updates an AppRole role and returns its role id.
func (n *Node) Role(name string, change wire.AppRoleRequest) string {
	n.T.Helper()
	if err := n.WriteRole(name, change); err != nil {
		n.T.Fatal(err)
	}
	return n.Core.Replica.View().AppRole(name).RoleID
}

// SecretID creates a secret id for a role and returns its text and properties.
func (n *Node) SecretID(role string, req approle.SecretIDRequest) (string, approle.SecretIDInfo) {
	n.T.Helper()
	text, info, err := n.AppRole.CreateSecretID(n.T.Context(), n.RootCall(RolePrefix+role+"/secret-id"), role, req)
	if err != nil {
		n.T.Fatal(err)
	}
	return text.Reveal(), info
}

// Login performs an AppRole login from the loopback address and returns the new token.
func (n *Node) Login(roleID, secretID string) (string, auth.TokenInfo, error) {
	n.T.Helper()
	token, info, err := n.AppRole.Login(n.T.Context(), n.LoginCall("127.0.0.1"), Credentials(roleID, secretID))
	return token.Reveal(), info, err
}

// Credentials returns the body of an AppRole login.
func Credentials(roleID, secretID string) wire.LoginRequest {
	return wire.LoginRequest{RoleID: wire.StringOf(roleID), SecretID: wire.SecretOf(secretID)}
}
