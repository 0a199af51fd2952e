package dpop

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
)

// nonceServer checks proofs, and echoes the body of a request that has the nonce. Otherwise it refuses like a
// token endpoint at /token, and like a resource server elsewhere.
func nonceServer(t *testing.T, nonce string) (url string, requests *atomic.Int32) {
	requests = new(atomic.Int32)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		p, err := Parse(Request{r.Header[Header], r.Method, "http://" + r.Host + r.RequestURI, strings.TrimPrefix(r.Header.Get("Authorization"), "DPoP ")})
		w.Header().Set(NonceHeader, nonce)
		switch {
		case err != nil:
			t.Error(err)
		case r.URL.Path == "/bad":
			http.Error(w, `{"error":"invalid_grant"}`+strings.Repeat(" ", maxErrorBody), http.StatusBadRequest)
		case r.URL.Path == "/moved":
			http.Redirect(w, r, "/orders", http.StatusTemporaryRedirect)
		case p.Nonce == nonce && r.URL.Path != "/never":
			io.Copy(w, r.Body)
		case r.URL.Path == "/token":
			http.Error(w, `{"error":"use_dpop_nonce"}`, http.StatusBadRequest)
		default:
			w.Header()["Www-Authenticate"] = []string{"Bearer", `DPoP error="use_dpop_nonce"`}
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	t.Cleanup(s.Close)
	return s.URL, requests
}

func TestTransport(t *testing.T) {
	t.Parallel()
	// One client for all, since a nonce must stay with its origin.
	client := &http.Client{Transport: must(GenerateProver()).Transport(&http.Transport{})}
	t.Cleanup(client.CloseIdleConnections)
	once := func() io.Reader { return io.MultiReader(strings.NewReader("body")) }
	again := func() io.Reader { return strings.NewReader("body") }
	for n, c := range []struct {
		path          string
		body          func() io.Reader
		first, second string // status, length of the body, and requests so far
	}{
		{"/token", again, "200 4 2", "200 4 3"},
		{"/a%2Fb?page=2", again, "200 4 2", "200 4 3"},
		{"", func() io.Reader { return nil }, "200 0 2", "200 0 3"},
		{"/orders", once, "401 0 1", "200 4 2"},
		{"/moved", again, "200 4 2", "200 4 4"},
		{"/never", again, "401 0 2", "401 0 4"},
		{"/bad", again, "400 4122 1", "400 4122 2"},
	} {
		url, requests := nonceServer(t, fmt.Sprint("nonce", n))
		for _, want := range []string{c.first, c.second} {
			r := must(http.NewRequest("POST", url+c.path, c.body()))
			if c.path != "/token" {
				r.Header.Set("Authorization", "DPoP token")
			}
			resp := must(client.Do(r))
			got := fmt.Sprint(resp.StatusCode, len(must(io.ReadAll(resp.Body))), requests.Load())
			if resp.Body.Close(); got != want || r.Header.Get(Header) != "" {
				t.Errorf("%s: %s, want %s; header %v", c.path, got, want, r.Header)
			}
		}
	}
}
