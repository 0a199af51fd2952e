package console

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"
)

func request(h http.Handler, method, path, encoding string) *httptest.ResponseRecorder {
	r, w := httptest.NewRequest(method, path, nil), httptest.NewRecorder()
	r.Header.Set("Accept-Encoding", encoding)
	h.ServeHTTP(w, r)
	return w
}

func TestResponses(t *testing.T) {
	h := New()
	tokens := request(h, "GET", "/ui/tokens", "")
	const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src data:; connect-src 'none'; form-action 'none'; base-uri 'none'; " +
		"frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"
	if got := tokens.Header().Get("Content-Security-Policy"); got != policy || tokens.Header().Get("Cache-Control") != "no-store" {
		t.Errorf("headers of Tokens: %v", tokens.Header())
	}
	if got := request(h, "GET", "/ui/", "").Header().Get("Content-Security-Policy"); got != strings.Replace(policy, "connect-src 'none'", "connect-src 'self'", 1) {
		t.Errorf("policy of the other document: %s", got)
	}

	if got := request(h, "GET", "/ui/receipts", "").Header().Get("Content-Security-Policy"); got != policy {
		t.Errorf("policy of the receipt check: %s", got)
	}

	script := "/ui/" + regexp.MustCompile(`src="([^"]+)"`).FindStringSubmatch(tokens.Body.String())[1]
	plain := request(h, "GET", script, "br, gzip;q=0")
	if got := plain.Header(); !strings.Contains(got.Get("Cache-Control"), "immutable") || got.Get("Content-Encoding") != "" || !strings.HasPrefix(got.Get("Content-Type"), "text/javascript") {
		t.Errorf("headers of a script: %v", got)
	}
	unzipped, err := gzip.NewReader(request(h, "GET", script, "deflate, GZIP").Body)
	if err != nil {
		t.Fatal(err)
	}
	if text, err := io.ReadAll(unzipped); err != nil || !bytes.Equal(text, plain.Body.Bytes()) {
		t.Errorf("the compressed script differs (%v)", err)
	}

	for target, want := range map[string]string{
		"GET /ui": "302 ui/", "GET /": "302 ui/", "GET /ui/tokens/": "302 ../tokens", "POST /ui/": "405 ",
		"GET /ui/receipts/": "302 ../receipts", "GET /ui/keys": "302 ./#/keys",
		"GET /ui/audit": "302 ./#/audit", "GET /ui/Access/": "302 ../#/access", "GET /ui/vault/secrets/transit": "302 ../../#/login",
		"GET /ui/vault/auth/team/sso/oidc/callback?code=c%2F&state=s": "302 ../../../../../#/callback/team/sso?code=c%2F&state=s",
		"GET /ui/000000000000/app.js":                                 "404 ", "GET /ui/app.html": "404 ", "GET /ui/../go.mod": "404 ",
	} {
		method, path, _ := strings.Cut(target, " ")
		w := request(h, method, path, "")
		if got := fmt.Sprint(w.Code, " ", w.Header().Get("Location")); got != want || w.Header().Get("Cache-Control") != "no-store" {
			t.Errorf("%s: %s, %v; want %s", target, got, w.Header(), want)
		}
	}
}

func TestBudgets(t *testing.T) {
	files := load()
	page := files["/ui/tokens"]
	tokens, all, seen := len(page.gzipped), 0, map[string]bool{}
	for _, link := range regexp.MustCompile(`(?:href|src)="([0-9a-f]{12}/[^"]+)"`).FindAllStringSubmatch(string(page.plain), -1) {
		if !seen[link[1]] {
			tokens, seen[link[1]] = tokens+len(files["/ui/"+link[1]].gzipped), true
		}
		if strings.HasSuffix(link[1], "/parts/api.js") {
			t.Error("the Tokens document imports the module that sends requests")
		}
	}
	for path, f := range files {
		if !strings.HasSuffix(path, "/LICENSES.txt") { // no page loads it
			all += len(f.gzipped)
		}
	}
	t.Logf("gzipped: Tokens %d bytes, all %d bytes", tokens, all)
	if tokens > 70_000 || all > 330_000 {
		t.Error("the budgets are 70 KB for Tokens and 330 KB for all")
	}
}

func TestLibrariesAreUnchanged(t *testing.T) {
	var got strings.Builder
	entries, _ := static.ReadDir("static/vendor")
	for _, entry := range entries {
		if text, _ := static.ReadFile("static/vendor/" + entry.Name()); strings.HasSuffix(entry.Name(), ".js") {
			fmt.Fprintf(&got, "%x  %s\n", sha256.Sum256(text), entry.Name())
		}
	}
	if want, err := os.ReadFile("vendor.sha256"); err != nil || got.String() != string(want) {
		t.Errorf("static/vendor is not what scripts/console-libraries wrote (%v):\n%s", err, &got)
	}
}
