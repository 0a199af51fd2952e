package kmstest

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/internal/config"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/sealing"
	"github.com/signet-kms/signet/kms/transit"
	"github.com/signet-kms/signet/raftstore"
)

// Most of these tests change something after a verb returned and then call Confirm, as the verb
// does when the change comes while its audit record is being written.

func (n *Node) Succeeds(err error) {
	n.T.Helper()
	if err != nil {
		n.T.Fatal(err)
	}
}

// Grant writes the policy p.
func (n *Node) Grant(text string) {
	n.T.Helper()
	n.Succeeds(n.Auth.WritePolicy(n.T.Context(), n.RootCall("sys/policies/acl/p"), "p", text))
}

func (n *Node) WantConfirm(c *node.Call, after string, want error) {
	n.T.Helper()
	if err := n.Core.Confirm(c); !errors.Is(err, want) {
		n.T.Errorf("%s after %s: %v, want %v", c.Path, after, err, want)
	}
}

// BasicCall authenticates with a new secret id of the application shop, which has the policy p.
func (n *Node) BasicCall(path string, role wire.AppRoleRequest) *node.Call {
	n.T.Helper()
	n.Grant(`path "jwt/*" { capabilities = ["update"] }`)
	n.Application("shop", wire.ApplicationRequest{Policies: []string{"p"}})
	role.Application = wire.StringOf("shop")
	id := n.Role("shop", role)
	secret, _ := n.SecretID("shop", auth.SecretIDRequest{})
	c := n.Begin("POST", path, "127.0.0.1")
	n.Succeeds(n.Auth.AuthenticateApplication(c, id, secret))
	return c
}

// Node is a service on a directory of its own, made with one share.
type Node struct {
	*kms.Service
	T     testing.TB
	Dir   string
	Share string
	Root  string
}

func NewNode(t testing.TB) *Node {
	t.Helper()
	n := &Node{T: t, Dir: t.TempDir()}
	n.Open()
	made, err := n.Sealing.Init(t.Context(), node.Origin{}, sealing.InitRequest{Shares: 1, Threshold: 1})
	if err != nil {
		t.Fatal(err)
	}
	n.Share, n.Root = made.Shares[0].Hex(), made.RootToken.Reveal()
	n.Unseal()
	t.Cleanup(func() {
		if err := n.Close(); err != nil {
			t.Errorf("close: %v", err)
		}
	})
	return n
}

func (n *Node) Open() {
	n.T.Helper()
	s, err := kms.Open(config.Config{
		Store:  raftstore.Options{Dir: filepath.Join(n.Dir, "raft"), Dev: true},
		Audit:  audit.Options{Dir: filepath.Join(n.Dir, "audit"), Durability: audit.DurabilityOS},
		Logger: hclog.NewNullLogger(), Version: "0.0.0-test",
	})
	if err != nil {
		n.T.Fatal(err)
	}
	n.Service = s
}

func (n *Node) Unseal() {
	n.T.Helper()
	if _, err := n.Sealing.Unseal(n.T.Context(), node.Origin{}, n.Share); err != nil {
		n.T.Fatal(err)
	}
}

func (n *Node) Restart() {
	n.T.Helper()
	if err := n.Close(); err != nil {
		n.T.Fatal(err)
	}
	n.Open()
	n.Unseal()
}

// Call is an authenticated request of token at path.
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

func (n *Node) RootCall(path string) *node.Call { return n.Call(n.Root, "POST", path) }

func (n *Node) Key(name, typ string) transit.KeyRef {
	n.T.Helper()
	ref := transit.KeyRef{Mount: "transit", Name: name}
	if _, err := n.Transit.CreateKey(n.T.Context(), n.RootCall("transit/keys/"+name), ref, wire.KeyCreateRequest{Type: typ}); err != nil {
		n.T.Fatal(err)
	}
	return ref
}

func (n *Node) Sign(ref transit.KeyRef) (string, error) {
	r, err := n.Transit.Sign(n.RootCall("transit/sign/"+ref.Name), ref, transit.SignOptions{}, []transit.Item{{Input: Field("hello")}}, false)
	if err != nil {
		return "", err
	}
	return r[0].Text, nil
}

func Field(s string) transit.Field { return transit.Field{Bytes: []byte(s), Set: true} }

func (n *Node) AuditLog() []byte {
	n.T.Helper()
	b, err := os.ReadFile(filepath.Join(n.Dir, "audit", "audit.log"))
	if err != nil {
		n.T.Fatal(err)
	}
	return b
}

func (n *Node) MountUUID() string { return n.Core.Replica.View().Mount("transit/").UUID }

// GrantRoot lets a call pass every policy until the state changes.
func (n *Node) GrantRoot(c *node.Call) {
	c.View, c.Caller.Root = n.Core.Replica.View(), true
	c.SetLogin(c.Login, c.Token, c.Caller)
}

func (n *Node) Begin(method, path, remote string) *node.Call {
	n.T.Helper()
	c, err := n.Core.Begin(node.Origin{RequestID: random.UUID(), Method: method, Path: path, Remote: remote})
	if err != nil {
		n.T.Fatal(err)
	}
	return c
}
