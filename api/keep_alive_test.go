package api

import (
	"bufio"
	"encoding/base64"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/client/wire"
)

// keptAlive is one HTTP/1.1 connection to a server of its own.
type keptAlive struct {
	t    *testing.T
	s    *Server
	conn net.Conn
	in   *bufio.Reader
}

func newKeptAlive(t *testing.T) *keptAlive {
	t.Helper()
	s, dial := listen(t, nil)
	conn := dial()
	return &keptAlive{t, s, conn, bufio.NewReader(conn)}
}

// post sends a request and checks its status.
func (k *keptAlive) post(token, path, body string, status int) (*http.Response, []byte) {
	k.t.Helper()
	send(k.t, k.conn, strings.Replace(headOf("POST", "/v1/"+path, lengthOf(body)), rootToken, token, 1)+body)
	resp, err := http.ReadResponse(k.in, nil)
	if err != nil {
		k.t.Fatal(err)
	}
	text, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != status {
		k.t.Fatalf("%s: %s %.200s, %v; want %d", path, resp.Status, text, err, status)
	}
	return resp, text
}

func TestEveryRequestOnAConnectionIsCheckedAnew(t *testing.T) {
	t.Parallel()
	k := newKeptAlive(t)
	_, text := k.post(rootToken, "auth/token/create", "{}", http.StatusOK)
	var made wire.Envelope[*rest.Nothing]
	if err := json.Unmarshal(text, &made); err != nil {
		t.Fatal(err)
	}
	token := made.Auth.ClientToken.Reveal()
	k.post(token, "transit/keys/k", "{}", http.StatusOK)
	k.post(token, "transit/encrypt/k", `{"plaintext":"YQ=="}`, http.StatusOK)
	k.post("", "transit/encrypt/k", `{"plaintext":"YQ=="}`, http.StatusForbidden)
	k.post(token, "transit/encrypt/k", `{"plaintext":`, http.StatusBadRequest)
	k.post(token, "auth/token/revoke-self", "", http.StatusNoContent)
	k.post(token, "transit/encrypt/k", `{"plaintext":"YQ=="}`, http.StatusForbidden)

	const size = 2 * largeResponse
	_, text = k.post(rootToken, "transit/random/131072", "{}", http.StatusOK)
	if !json.Valid(text) || len(text) < base64.StdEncoding.EncodedLen(size) {
		t.Errorf("a large response has %d bytes", len(text))
	}

	k.s.Drain()
	if resp, _ := k.post(rootToken, "transit/encrypt/k", `{"plaintext":"YQ=="}`, http.StatusOK); !resp.Close {
		t.Error("a draining node keeps the connection")
	}
}
