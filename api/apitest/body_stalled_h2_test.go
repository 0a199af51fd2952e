package apitest_test

import (
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/api/apitest"
)

// Request body limits also apply to the streams of one HTTP/2 connection. A client that stalls in
// the middle of its bodies blocks no other client. An error response arrives even while the body is
// still being sent.
//
// The test runs against a follower. Its last step, a token revocation, therefore shows that the
// node can still forward writes to the leader.
func TestHalfSentBodiesOverHTTP2(t *testing.T) {
	skipIfShort(t, needsLoad)
	t.Parallel()
	n := apitest.NewCluster(t, 3, apitest.TLS(certificate(t)), apitest.Durability("os")).Followers()[0]
	n.Must("transit/keys/web", object{"type": "ecdsa-p256"})
	transport := n.Transport()
	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2)}}
	transport.DialContext, transport.ForceAttemptHTTP2 = dialer.DialContext, true
	t.Cleanup(transport.CloseIdleConnections)
	client := &http.Client{Transport: transport}
	send := func(ctx context.Context, token string, body io.Reader, length int64) (*http.Response, error) {
		req, err := http.NewRequestWithContext(ctx, "POST", n.URL()+"/v1/transit/sign/web", body)
		if err != nil {
			return nil, err
		}
		req.ContentLength = length
		req.Header.Set("X-Vault-Token", token)
		return client.Do(req)
	}

	resp, err := send(t.Context(), n.NewToken("default"), strings.NewReader(strings.Repeat(" ", 20*mebibyte)), 20*mebibyte)
	if err != nil {
		t.Skip("this system has one loopback address only, or: ", err)
	}
	if resp.ProtoMajor != 2 || resp.StatusCode != 403 {
		t.Errorf("a large body of one who may do nothing: %s %d", resp.Proto, resp.StatusCode)
	}
	_ = resp.Body.Close()

	token := n.Allow("signer", "transit/sign/*", "update")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	quarter := strings.Repeat(" ", 8*mebibyte+mebibyte/2)
	for range 8 {
		r, w := io.Pipe()
		go func() {
			if resp, err := send(ctx, token, r, 32*mebibyte-1); err == nil {
				_ = resp.Body.Close()
			}
			_ = r.Close()
		}()
		_, _ = io.WriteString(w, quarter) // the rest of the body is never sent
	}
	time.Sleep(200 * time.Millisecond) // let the server read the partial bodies
	wantStatus(t, n.Post("transit/sign/web", n.Root(), object{"input": "aGk="}), 200)
	wantStatus(t, n.Post("auth/token/revoke", n.Root(), object{"token": token}), 204)
	wantStatus(t, n.Get("sys/health?standbyok=true", ""), 200)
}
