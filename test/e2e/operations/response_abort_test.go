//go:build slow

package operations_test

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// A large response to a slow reader is aborted when the token is revoked. The abort is not logged
// as an internal error.
func TestRevocationAbortsLargeResponse(t *testing.T) {
	t.Parallel()
	cert, key := fixture.Certificate(t)
	n := apitest.New(t, apitest.TLS(cert, key), apitest.Durability("os"))
	for i := range 250 { // store about 16 MB of policies, so that the snapshot download overflows the network buffers
		n.Must(fmt.Sprintf("sys/policies/acl/p%d", i), object{"policy": "#" + strings.Repeat("x", 63<<10)})
	}
	n.Must("transit/keys/box", object{"type": "aes256-gcm96"})
	items := make([]object, 1000)
	for i := range items {
		items[i] = object{"plaintext": base64.StdEncoding.EncodeToString(make([]byte, 12<<10))}
	}
	batch, err := json.Marshal(object{"batch_input": items})
	apitest.NoError(t, err)
	for _, way := range []struct {
		method, path string
		body         []byte
		version      int // HTTP major version
	}{
		{"GET", "sys/storage/raft/snapshot", nil, 1},
		{"GET", "sys/storage/raft/snapshot", nil, 2},
		{"POST", "transit/encrypt/box", batch, 1},
		{"POST", "transit/encrypt/box", batch, 2},
	} {
		transport := n.Transport()
		transport.ForceAttemptHTTP2 = way.version == 2
		t.Cleanup(transport.CloseIdleConnections)
		for _, revoked := range []bool{false, true} {
			token := n.Allow("reader", way.path, "read", "update", "sudo")
			req, err := http.NewRequestWithContext(t.Context(), way.method, n.URL()+"/v1/"+way.path, bytes.NewReader(way.body))
			apitest.NoError(t, err)
			req.Header.Set("X-Vault-Token", token)
			resp, err := (&http.Client{Transport: transport}).Do(req)
			apitest.NoError(t, err)
			if resp.StatusCode != 200 || resp.ProtoMajor != way.version {
				t.Fatalf("%s: %s %s", way.path, resp.Proto, resp.Status)
			}
			if revoked {
				apitest.WantStatus(t, n.Post("auth/token/revoke", n.Root(), object{"token": token}), 204)
			}
			if rest, err := io.Copy(io.Discard, resp.Body); (err != nil) != revoked {
				t.Errorf("%s, %s, revoked %t: after %d bytes: %v", way.path, resp.Proto, revoked, rest, err)
			}
			_ = resp.Body.Close()
		}
	}
}
