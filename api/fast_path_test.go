package api

import (
	"bufio"
	"encoding/base64"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

// keptAlive is one HTTP/1.1 connection to a server of its own.
type keptAlive struct {
	t     *testing.T
	s     *Server
	conn  net.Conn
	in    *bufio.Reader
	state atomic.Int32 // the last of http.StateNew and http.StateHijacked
}

func newKeptAlive(t *testing.T) *keptAlive {
	t.Helper()
	k := &keptAlive{t: t}
	s, dial := listen(t, func(web *http.Server) {
		web.ConnState = func(_ net.Conn, state http.ConnState) {
			if state == http.StateNew || state == http.StateHijacked {
				k.state.Store(int32(state))
			}
		}
	})
	k.s, k.conn = s, dial()
	k.in = bufio.NewReader(k.conn)
	return k
}

// post sends a request and checks its status, and which path has served it.
func (k *keptAlive) post(fast bool, token, path, body string, status int) (*http.Response, []byte) {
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
	// net/http's last response leaves just before the connection is taken, so only the next one can tell.
	if fast && http.ConnState(k.state.Load()) != http.StateHijacked {
		k.t.Fatalf("%s: net/http has served the request", path)
	}
	return resp, text
}

func TestEveryRequestOnTheFastPathIsCheckedAnew(t *testing.T) {
	t.Parallel()
	k := newKeptAlive(t)
	_, text := k.post(false, rootToken, "auth/token/create", "{}", http.StatusOK)
	var made wire.Envelope[*nothing]
	if err := json.Unmarshal(text, &made); err != nil {
		t.Fatal(err)
	}
	token := made.Auth.ClientToken.Reveal()
	k.post(true, token, "transit/keys/k", "{}", http.StatusOK)
	k.post(true, token, "transit/encrypt/k", `{"plaintext":"YQ=="}`, http.StatusOK)
	k.post(true, "", "transit/encrypt/k", `{"plaintext":"YQ=="}`, http.StatusForbidden)
	k.post(true, token, "transit/encrypt/k", `{"plaintext":`, http.StatusBadRequest)
	k.post(true, token, "auth/token/revoke-self", "", http.StatusNoContent)
	k.post(true, token, "transit/encrypt/k", `{"plaintext":"YQ=="}`, http.StatusForbidden)

	const size = 2 * largeResponse
	_, text = k.post(true, rootToken, "transit/random/131072", "{}", http.StatusOK)
	if !json.Valid(text) || len(text) < base64.StdEncoding.EncodedLen(size) {
		t.Errorf("a large response has %d bytes", len(text))
	}

	k.s.Drain()
	if resp, _ := k.post(true, rootToken, "transit/encrypt/k", `{"plaintext":"YQ=="}`, http.StatusOK); !resp.Close {
		t.Error("a draining node keeps the connection")
	}
}

func TestOnlyAnAuthenticatedSuccessLeadsToTheFastPath(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for _, c := range []struct {
		token, path, body string
		want              bool
	}{
		{rootToken, "transit/keys/k", "{}", true},
		{rootToken, "transit/keys/k", "{", false},
		{"wrong", "transit/keys/k", "{}", false},
		{rootToken, "nowhere", "{}", false},
		{rootToken, "sys/unseal", `{"reset":true}`, false},
		{rootToken, "sys/rotate", "{}", false}, // does not read its body
	} {
		r := httptest.NewRequest("POST", "/v1/"+c.path, strings.NewReader(c.body))
		r.Header.Set(wire.HeaderToken, c.token)
		if got := (fastHandler{s}).Serve(httptest.NewRecorder(), r); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestRoutesThatSuitTheFastPath(t *testing.T) {
	t.Parallel()
	f := fastHandler{newServer(t)}
	for path, want := range map[string]bool{
		"transit/sign/k": true, "teams/a/transit/encrypt/k": true, "transit/keys/k/rotate": true, "jwt/sign/i/p": true,
		"jwt/introspect/i": true, "auth/token/create": true,
		"sys/unseal": false, "sys/init": false, "sys/seal": false, "sys/rekey/update": false, "sys/storage/raft/snapshot": false,
		"auth/approle/login": false, "jwt/authorize/i": false, "sys/health": false, "nowhere": false,
	} {
		if got := f.Suits(httptest.NewRequest("POST", "/v1/"+path, nil)); got != want {
			t.Errorf("%s: got %v", path, got)
		}
	}
}
