package node_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/jwt"
)

// meanwhile is a reader of a stream that does something when the first of it has come.
type meanwhile struct {
	bytes.Buffer
	do func()
}

func (m *meanwhile) Write(p []byte) (int, error) {
	n, err := m.Buffer.Write(p)
	if m.do != nil {
		m.do()
		m.do = nil
	}
	return n, err
}

// A backup, or tombstones, of which a part has left goes no further when the caller may not
// have the whole any more, or the node was sealed.
func TestAStreamEndsWithItsPermission(t *testing.T) {
	n := kmstest.NewNode(t)
	const rules = `path "sys/storage/raft/*" { capabilities = ["read", "sudo"] }`
	streams := map[string]func(c *node.Call) (interface{ Write(io.Writer) error }, error){
		"snapshot": func(c *node.Call) (interface{ Write(io.Writer) error }, error) {
			return n.Snapshot.Backup(t.Context(), c)
		},
		"tombstones": func(c *node.Call) (interface{ Write(io.Writer) error }, error) {
			return n.Snapshot.Tombstones(t.Context(), c)
		},
	}
	n.Issuer("acme", "ES256", `{}`)
	for batch := range 3 { // tombstones that leave in several parts
		items := make([]jwt.JWTRevocation, 1000)
		for i := range items {
			items[i] = jwt.JWTRevocation{JTI: fmt.Sprint(batch, "-", i)}
		}
		if _, err := n.JWT.RevokeJWT(t.Context(), n.RootCall("jwt/revoke/acme"), "acme", items, true); err != nil {
			t.Fatal(err)
		}
	}
	for _, way := range []struct {
		name string
		take func(accessor string) error
		want error
	}{
		{"nothing", func(string) error { return nil }, nil},
		{"another policy", func(string) error {
			return n.Auth.WritePolicy(t.Context(), n.RootCall("sys/policies/acl/other"), "other", rules)
		}, nil},
		{"an hour", func(string) error { n.PushTime(time.Hour); return nil }, nil},
		{"the token", func(accessor string) error {
			return n.Auth.RevokeToken(t.Context(), n.RootCall("auth/token/revoke-accessor"), auth.TokenRef{Accessor: accessor}, false)
		}, errs.InvalidToken},
		{"the policy", func(string) error {
			return n.Auth.DeletePolicy(t.Context(), n.RootCall("sys/policies/acl/p"), "p")
		}, errs.PermissionDenied},
		{"the node", func(string) error { return n.Sealing.Seal(n.RootCall("sys/seal")) }, errs.Sealed},
	} {
		for what, stream := range streams {
			for _, uses := range []int64{0, 1} {
				if err := n.Auth.WritePolicy(t.Context(), n.RootCall("sys/policies/acl/p"), "p", rules); err != nil {
					t.Fatal(err)
				}
				token, info := n.Token(auth.TokenRequest{Policies: []string{"p"}, Uses: uses})
				c := n.Call(token, "GET", "sys/storage/raft/"+what)
				s, err := stream(c)
				if err != nil {
					t.Fatal(err)
				}
				to := &meanwhile{do: func() {
					if err := way.take(info.Accessor); err != nil {
						t.Errorf("%s: %v", way.name, err)
					}
				}}
				if err := s.Write(to); !errors.Is(err, way.want) {
					t.Errorf("%s, %d uses: %s was taken away meanwhile: %v", what, uses, way.name, err)
				}
				if way.want == errs.Sealed {
					n.Unseal()
				}
				records := n.RecordsOf(c)
				if last := records[len(records)-1]; (last.Outcome == audit.OutcomeWithheld) != (way.want != nil) {
					t.Errorf("%s, %s: the last record says %s", what, way.name, last.Outcome)
				}
			}
		}
	}
}
