package nodetest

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

// hookWriter is a buffer that runs a callback after the first write.
type hookWriter struct {
	bytes.Buffer
	do func()
}

func (m *hookWriter) Write(p []byte) (int, error) {
	n, err := m.Buffer.Write(p)
	if m.do != nil {
		m.do()
		m.do = nil
	}
	return n, err
}

// A backup or tombstone download stops midway if the caller loses access or the node is sealed.
func TestDownloadStopsOnAccessLoss(t *testing.T) {
	t.Parallel()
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
	for batch := range 3 { // revoke enough JWTs that the download takes several writes
		items := make([]jwt.RevokeRequest, 1000)
		for i := range items {
			items[i] = jwt.RevokeRequest{JTI: fmt.Sprint(batch, "-", i)}
		}
		if _, err := n.JWT.Revoke(t.Context(), n.RootCall("jwt/revoke/acme"), "acme", items, true); err != nil {
			t.Fatal(err)
		}
	}
	for _, tc := range []struct {
		name   string
		change func(accessor string) error
		want   error
	}{
		{"no change", func(string) error { return nil }, nil},
		{"unrelated policy written", func(string) error {
			return n.Auth.WritePolicy(t.Context(), n.RootCall("sys/policies/acl/other"), "other", rules)
		}, nil},
		{"an hour passes", func(string) error { n.AdvanceTime(time.Hour); return nil }, nil},
		{"token revoked", func(accessor string) error {
			return n.Auth.RevokeToken(t.Context(), n.RootCall("auth/token/revoke-accessor"), auth.TokenRef{Accessor: accessor}, false)
		}, errs.InvalidToken},
		{"policy deleted", func(string) error {
			return n.Auth.DeletePolicy(t.Context(), n.RootCall("sys/policies/acl/p"), "p")
		}, errs.PermissionDenied},
		{"node sealed", func(string) error { return n.Sealing.Seal(n.RootCall("sys/seal")) }, errs.Sealed},
	} {
		for name, stream := range streams {
			for _, uses := range []int64{0, 1} {
				if err := n.Auth.WritePolicy(t.Context(), n.RootCall("sys/policies/acl/p"), "p", rules); err != nil {
					t.Fatal(err)
				}
				token, info := n.Token(auth.TokenRequest{Policies: []string{"p"}, Uses: uses})
				c := n.Call(token, "GET", "sys/storage/raft/"+name)
				s, err := stream(c)
				if err != nil {
					t.Fatal(err)
				}
				to := &hookWriter{do: func() {
					if err := tc.change(info.Accessor); err != nil {
						t.Errorf("%s: %v", tc.name, err)
					}
				}}
				if err := s.Write(to); !errors.Is(err, tc.want) {
					t.Errorf("%s, %d uses, %s: got %v", name, uses, tc.name, err)
				}
				if tc.want == errs.Sealed {
					n.Unseal()
				}
				records := n.RecordsOf(c)
				if last := records[len(records)-1]; (last.Outcome == audit.OutcomeWithheld) != (tc.want != nil) {
					t.Errorf("%s, %s: the last record says %s", name, tc.name, last.Outcome)
				}
			}
		}
	}
}
