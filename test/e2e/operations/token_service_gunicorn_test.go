//go:build slow

package operations_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// TestTokenServiceUnderGunicorn follows move-signing-key.md on three nodes behind nginx, with the Python program in
// forked workers. One PyJWKClient verifies every token, through expired logins, a rotation, a killed leader, and a
// compromise.
func TestTokenServiceUnderGunicorn(t *testing.T) {
	g := newGuide(t, "jwt/move-signing-key.md", "/usr/bin/python3", "-c", "import jwt")
	apitest.Needs(t, "gunicorn", "nginx", "openssl", "curl", "jq")
	fixture.WriteFile(t, filepath.Join(g.dir, "sign_jwt.py"), fixture.ReadFile(t, tokenServiceExamples+"/sign_jwt.py"))

	cluster := apitest.NewCluster(t, 3)
	leader := cluster.Leader()
	survivor := cluster.Followers()[0]
	sh := newGuideShell(t, g, survivor)
	sh.importKey(survivor)
	checkGuidesToken(t, g, sh)
	sh.run("signet approle write token-service --ttl 5s; signet key config tokens --rotation-lead-time 3s")

	proxy := startSignetProxy(t, g, sh, cluster)
	service := sh.asService(proxy).startService(
		`exec gunicorn --preload --workers 4 --threads 2 --bind "127.0.0.1:$PORT" sign_jwt:app 2> gunicorn.log`)
	verifier := sh.startVerifier(proxy + "/jwks.json?from=verifier")
	issued := requestTokens(t, service)

	// accept verifies each token that the service issues, until enough have come from the wanted key. It returns the
	// last one. A request to the service may fail, but no token may be rejected.
	accept := func(when, key string) string {
		t.Helper()
		const enough = 40
		deadline := time.After(poll.Timeout)
		for count := 0; ; {
			select {
			case token := <-issued:
				result := verifier.verify(token)
				if result == "rejected" {
					t.Fatalf("the verifier rejected a token %s", when)
				}
				if result == key {
					count++
				}
				if count == enough {
					return token
				}
			case <-deadline:
				t.Fatalf("only %d tokens came from the %s key %s:\n%s", count, key, when, sh.run("tail gunicorn.log"))
			}
		}
	}
	imported := accept("at first", "imported")

	// This login expires after all those that the workers have now.
	login := sh.run(`signet approle login "$(cat role-id)" --field client_token < secret-id`)
	sh.run("signet key rotate tokens")
	accept("during the rotation", "rotated")

	poll.Eventually(t, "the first logins expire", func() bool {
		return survivor.Get("auth/token/lookup-self", login).Code() == "invalid_token"
	})
	accept("after the logins expired", "rotated")

	leader.Kill()
	accept("during the election", "rotated")
	cluster.Leader()
	rotated := accept("after the election", "rotated")
	if got := verifier.verify(imported); got != "imported" {
		t.Errorf("a token of the imported key after the rotation: got %q, want it accepted", got)
	}

	// The key ID of the replacement makes the verifier fetch the JWKS before its cache expires.
	sh.run(`for version in 1 2; do signet key state tokens "$version" compromised --reason leaked; done
		signet key rotate tokens`)
	replacement := sh.run(`curl -fsS --retry 10 "$1"`, service)
	if got := verifier.verify(replacement); got != "rotated" {
		t.Errorf("a token after the compromise: got %q, want it accepted", got)
	}
	for name, token := range map[string]string{"version 1": imported, "version 2": rotated} {
		if got := verifier.verify(token); got != "rejected" {
			t.Errorf("a token of the compromised %s: got %q, want it rejected", name, got)
		}
	}

	if got := sh.run(`curl -fsS --retry 10 "$1/jwks.json?alg=x" | jq -r '.keys[].alg'`, proxy); got != "RS256" {
		t.Errorf("the algorithms in the proxy's JWKS: got %q, want only RS256", got)
	}
}

// checkGuidesToken signs a token with the page's curl command, and verifies it with the page's check.
func checkGuidesToken(t *testing.T, g guide, sh guideShell) {
	_, rest, _ := strings.Cut(g.page, "## Step 3")
	step, _, _ := strings.Cut(rest, "## Step 4")
	want := strings.TrimSpace(g.blocks("text")[0])

	poll.Succeeds(t, func() error { // These commands don't retry during an election.
		printed, err := sh.command(commandsOf(step) + g.blocks("bash")[0]).Output()
		if got := strings.TrimSpace(string(printed)); err == nil && got != want {
			t.Errorf("the guide's check printed %q, want %q", got, want)
		}
		return err
	})
}

// startSignetProxy runs nginx as the cluster's load balancer, with the page's location for the JWKS but without TLS.
func startSignetProxy(t *testing.T, g guide, sh guideShell, cluster *apitest.Cluster) string {
	location := regexp.MustCompile(`(?m)^ *proxy_ssl_.*\n`).ReplaceAllString(g.blocks("nginx")[0], "")
	location = strings.ReplaceAll(location, "https://", "http://")

	var servers strings.Builder
	for _, node := range cluster.Nodes {
		fmt.Fprintf(&servers, "server %s max_fails=0; ", node.Address())
	}
	fixture.WriteFile(t, filepath.Join(g.dir, "nginx.template"), fmt.Appendf(nil, `
		daemon off; master_process off; pid nginx.pid; error_log nginx.log; events {}
		http {
			access_log off; client_body_temp_path body; proxy_temp_path proxy;
			fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
			upstream signet { %s }
			server {
				listen 127.0.0.1:PORT;
				location /v1/ { proxy_pass http://signet; }
				%s
			}
		}`, servers.String(), location))

	return sh.startService(`sed "s/PORT/$PORT/" nginx.template > nginx.conf
		exec nginx -p "$PWD" -c nginx.conf -e stderr`)
}

// requestTokens keeps several requests to the service under way until the test ends, and delivers the tokens.
func requestTokens(t *testing.T, url string) <-chan string {
	tokens := make(chan string)
	ctx := t.Context()

	var clients sync.WaitGroup
	t.Cleanup(clients.Wait)
	for range 8 {
		clients.Go(func() {
			for ctx.Err() == nil {
				token, err := requestToken(ctx, url)
				if err != nil {
					time.Sleep(100 * time.Millisecond) // leaves CPU time for the election
					continue
				}

				select {
				case tokens <- token:
				case <-ctx.Done():
				}
			}
		})
	}
	return tokens
}

func requestToken(ctx context.Context, url string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return "", err
	}
	request.Close = true // lets another worker take the next request

	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("the service responded with %s", response.Status)
	}

	token, err := io.ReadAll(response.Body)
	return string(token), err
}
