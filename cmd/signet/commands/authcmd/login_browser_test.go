package authcmd

import (
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

func visit(c *callback, target string) *httptest.ResponseRecorder {
	page := httptest.NewRecorder()
	c.ServeHTTP(page, httptest.NewRequest(http.MethodGet, target, nil))
	return page
}

// Vault's CLI put error_description into its page as it came (CVE-2026-33758).
func TestCallbackEscapesProviderErrors(t *testing.T) {
	t.Parallel()
	const markup = `<script>alert("x")</script>`
	c := newCallback("ours", nil)
	page := visit(c, callbackPath+"?"+url.Values{"state": {"ours"}, "error": {markup}, "error_description": {markup}}.Encode())
	if body := page.Body.String(); strings.Contains(body, "<script") || strings.Count(body, "&lt;script&gt;") != 2 {
		t.Errorf("the page: %s", body)
	}
	if policy := page.Header().Get("Content-Security-Policy"); !strings.HasPrefix(policy, "default-src 'none'") {
		t.Errorf("the policy: %q", policy)
	}
	if result := <-c.done; result.err == nil || !strings.Contains(result.err.Error(), "the identity provider denied") {
		t.Errorf("the result: %v", result.err)
	}
}

func TestCallbackAcceptsOnlyItsStateOnce(t *testing.T) {
	t.Parallel()
	var redeemed []string
	c := newCallback("ours", func(response url.Values) (*wire.Auth, error) {
		redeemed = append(redeemed, response.Get("code"))
		return &wire.Auth{}, nil
	})
	for _, step := range []struct {
		target       string
		status, done int
	}{
		{"/favicon.ico?state=ours&code=a", 404, 0},
		{callbackPath + "?code=b", 400, 0},
		{callbackPath + "?state=theirs&code=c", 400, 0},
		{callbackPath + "?state=theirs&error=access_denied", 400, 0},
		{callbackPath + "?state=ours&code=d", 200, 1},
		{callbackPath + "?state=ours&code=e", 400, 1},
	} {
		if page := visit(c, step.target); page.Code != step.status || len(c.done) != step.done {
			t.Errorf("%+v: status %d, %d results", step, page.Code, len(c.done))
		}
	}
	if len(redeemed) != 1 || redeemed[0] != "d" {
		t.Errorf("redeemed %q", redeemed)
	}
	c = newCallback("ours", nil)
	if visit(c, callbackPath+"?state=ours"); (<-c.done).err == nil {
		t.Error("a response without a code is no error")
	}
}

func TestLoginNeedsThePortOnBothLoopbacks(t *testing.T) {
	t.Parallel()
	for _, address := range []string{"127.0.0.1:0", "[::1]:0"} {
		other, err := net.Listen("tcp", address)
		if err != nil {
			continue // the system lacks this family
		}
		if _, err := listenOnLoopback(other.Addr().(*net.TCPAddr).Port); err == nil {
			t.Errorf("it listens although another program has %s", other.Addr())
		}
		_ = other.Close()
	}
}
