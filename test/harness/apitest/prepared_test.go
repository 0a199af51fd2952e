package apitest

import (
	"net/http"
	"testing"

	"github.com/signet-kms/signet/test/harness/testtier"
)

func TestPreparedNodesShareTheWrappingKeyButNotLaterWrites(t *testing.T) {
	testtier.SkipIfQuick(t, "generates RSA-4096 keys")
	t.Parallel()
	for name, start := range map[string]func(testing.TB) *Node{
		"development": Dev,
		"production":  func(t testing.TB) *Node { return Prepared(t) },
	} {
		t.Run(name, func(t *testing.T) {
			first := start(t)
			first.Must("transit/keys/web", map[string]string{"type": "ed25519"})
			second := start(t)

			if first.WrappingKey(t) != second.WrappingKey(t) {
				t.Error("each node generated its own wrapping key")
			}
			if r := second.Get("transit/keys/web", second.Root()); r.Status != http.StatusNotFound {
				t.Errorf("reading the first node's key from the second: %s, want status 404", r)
			}
		})
	}
}
