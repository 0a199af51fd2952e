//go:build slow

package access_test

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// slowBody is a request body that blocks until released. With "Expect: 100-continue", its first
// Read shows that the server has accepted the headers.
type slowBody struct {
	asked, released chan struct{}
	rest            io.Reader
}

func newSlowBody(text string) *slowBody {
	return &slowBody{make(chan struct{}), make(chan struct{}), strings.NewReader(text)}
}

func (b *slowBody) Read(p []byte) (int, error) {
	select {
	case <-b.asked:
	default:
		close(b.asked)
	}
	<-b.released
	return b.rest.Read(p)
}

// A request is refused if its caller loses access after sending the headers but before sending the
// body. This holds for HTTP/1.1 and HTTP/2, whichever node handled the revocation.
func TestRevocationBetweenHeadersAndBody(t *testing.T) {
	t.Parallel()
	t.Run("HTTP/1.1, three nodes", func(t *testing.T) {
		c := apitest.NewCluster(t, 3)
		revokeWhileSending(t, c.Leader(), c.Followers()[0], c.Followers()[0].Transport())
		revokeWhileSending(t, c.Followers()[0], c.Leader(), c.Leader().Transport())
	})
	t.Run("HTTP/2", func(t *testing.T) {
		cert, key := fixture.Certificate(t)
		n := apitest.New(t, apitest.TLS(cert, key))
		transport := n.Transport()
		transport.Protocols = new(http.Protocols)
		transport.Protocols.SetHTTP2(true) // no fallback to HTTP/1.1
		revokeWhileSending(t, n, n, transport)
	})
}

func revokeWhileSending(t *testing.T, at, other *apitest.Node, transport *http.Transport) {
	const rules = `path "transit/*" { capabilities = ["create", "update"] }
path "auth/token/create*" { capabilities = ["update", "sudo"] }`
	client := &http.Client{Transport: transport}
	defer client.CloseIdleConnections()
	at.Must("transit/keys/slow", object{"type": "ed25519"})
	at.Must("identity/applications/slow", object{"policies": []string{"slow"}})
	at.Must("auth/approle/role/slow", object{"application": "slow", "bind_secret_id": false, "secret_id_bound_cidrs": []string{"127.0.0.0/8"}})
	role := apitest.WantStatus(t, at.Get("auth/approle/role/slow/role-id", at.Root()), 200).Text("data", "role_id")
	for _, way := range []struct {
		name string
		take func(accessor string)
		code string
	}{
		{"the token", func(accessor string) { at.Must("auth/token/revoke-accessor", object{"accessor": accessor}) }, "invalid_token"},
		{"a rule", func(string) { at.Policy("slow", `path "transit/x" { capabilities = ["update"] }`) }, "permission_denied"},
		{"the policy", func(string) { apitest.WantStatus(t, at.Do("DELETE", "sys/policies/acl/slow", at.Root(), nil), 204) }, "permission_denied"},
		{"the application", func(string) { at.Must("identity/applications/slow/block", object{"reason": "a test"}) }, "application_blocked"},
	} {
		for _, uses := range []int{0, 1} {
			at.Policy("slow", rules)
			_ = at.Do("POST", "identity/applications/slow/unblock", at.Root(), nil)
			at.Must("auth/approle/role/slow", object{"token_num_uses": uses})
			login := at.Must("auth/approle/login", object{"role_id": role})
			token, accessor := login.Text("auth", "client_token"), login.Text("auth", "accessor")
			answers := map[string]chan string{}
			var bodies []*slowBody
			for path, body := range map[string]string{
				"transit/sign/slow":        `{"input":"aGk="}`,
				"transit/keys/slow/rotate": `{}`,
				"transit/keys/late":        `{"type":"ed25519"}`,
				"auth/token/create-orphan": `{"policies":["slow"]}`,
			} {
				if uses == 1 && path != "transit/keys/slow/rotate" {
					continue
				}
				b := newSlowBody(body)
				req, err := newRequest("POST", other.URL()+"/v1/"+path, token, b)
				if err != nil {
					t.Fatal(err)
				}
				answer := make(chan string, 1)
				answers[path] = answer
				go func() {
					resp, err := client.Do(req)
					if err != nil {
						answer <- err.Error()
						return
					}
					defer func() { _ = resp.Body.Close() }()
					text, _ := io.ReadAll(resp.Body)
					answer <- resp.Proto + " " + resp.Status + " " + string(text)
				}()
				bodies = append(bodies, b)
				select {
				case <-b.asked:
				case <-time.After(30 * time.Second):
					t.Fatalf("%s: the server does not ask for the body", path)
				}
			}
			way.take(accessor)
			for _, b := range bodies {
				close(b.released)
			}
			for path, answer := range answers {
				if got := <-answer; !strings.Contains(got, " 403 ") || !strings.Contains(got, way.code) {
					t.Errorf("%s was taken away, %d uses, and then %s: %s", way.name, uses, path, got)
				}
			}
		}
	}
	if got := apitest.Number(t, apitest.WantStatus(t, at.Get("transit/keys/slow", at.Root()), 200), "data", "latest_version"); got != 1 {
		t.Errorf("the key was rotated: it has %d versions", got)
	}
	apitest.WantStatus(t, at.Get("transit/keys/late", at.Root()), 404)
}

func newRequest(method, url, token string, body io.Reader) (*http.Request, error) {
	req, err := http.NewRequest(method, url, body)
	if err == nil {
		req.Header.Set("X-Vault-Token", token)
		req.Header.Set("Expect", "100-continue")
	}
	return req, err
}
