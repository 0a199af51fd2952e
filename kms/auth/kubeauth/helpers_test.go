package kubeauth_test

import (
	"encoding/base64"
	"encoding/pem"
	"errors"
	"io"
	"log"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/mount"
)

type object = map[string]any

const (
	subject  = "system:serviceaccount:shop:web"
	reviewer = "token-of-the-reviewer"
	accepted = `{"status": {"authenticated": true, "audiences": ["signet"], "user": {"username": "` + subject + `", "uid": "u1"}}}`
)

// fixture is a node with the method at auth/k8s, its role web, and a stand-in for the API server. That
// gives the answers which a real one does not; test/e2e/workloads has the tests with a real one.
type fixture struct {
	*kmstest.Node
	server *httptest.Server
	ca     string

	mu      sync.Mutex
	status  int
	answer  string
	bearers []string // of the requests since the last call of asked
}

func newFixture(t *testing.T) *fixture {
	t.Parallel()
	f := &fixture{Node: kmstest.NewNode(t), status: http.StatusCreated, answer: accepted}
	f.KubeAuth.RunOutsidePods()
	f.server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.bearers = append(f.bearers, strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "))
		w.WriteHeader(f.status)
		_, _ = io.WriteString(w, f.answer)
	}))
	f.server.Config.ErrorLog = log.New(io.Discard, "", 0)
	f.server.StartTLS()
	t.Cleanup(f.server.Close)
	f.ca = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: f.server.Certificate().Raw}))
	f.Succeeds(f.Mounts.Enable(t.Context(), f.RootCall("sys/auth/k8s"), mount.Ref{Kind: mount.AuthMethods, Path: "k8s"}, wire.EnableMountRequest{Type: wire.StringOf("kubernetes")}))
	f.must(f.writeRole(nil))
	return f
}

func (f *fixture) answers(status int, body string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.status, f.answer = status, body
}

// asked returns the bearers of the new requests, with spaces between them.
func (f *fixture) asked() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	defer func() { f.bearers = nil }()
	return strings.Join(f.bearers, " ")
}

func (f *fixture) must(_ *node.Call, err error) {
	f.T.Helper()
	f.Succeeds(err)
}

// encode returns the JSON of base with the changes.
func encode(base, changes object) []byte {
	maps.Copy(base, changes)
	text, _ := json.Marshal(base)
	return text
}

func (f *fixture) writeConfig(changes object) (*node.Call, error) {
	var req wire.KubernetesConfigRequest
	f.Succeeds(json.Unmarshal(encode(object{"kubernetes_host": f.server.URL, "kubernetes_ca_cert": f.ca, "token_reviewer_jwt": reviewer + "\n"}, changes), &req))
	c := f.RootCall("auth/k8s/config")
	return c, f.KubeAuth.WriteConfig(f.T.Context(), c, req)
}

func (f *fixture) writeRole(changes object) (*node.Call, error) {
	var req wire.KubernetesRoleRequest
	f.Succeeds(json.Unmarshal(encode(object{"bound_service_account_names": "w*", "bound_service_account_namespaces": "shop", "audience": "signet"}, changes), &req))
	c := f.RootCall("auth/k8s/role/web")
	return c, f.KubeAuth.WriteRole(f.T.Context(), c, "web", req)
}

// jwt returns a token for the role web that is valid for an hour, with the changes. Its signature is wrong.
func jwt(changes object) string {
	claims := encode(object{"iss": "https://cluster.example", "sub": subject, "aud": []string{"signet"}, "exp": time.Now().Add(time.Hour).Unix()}, changes)
	b64 := base64.RawURLEncoding.EncodeToString
	return b64([]byte(`{"alg":"ES256"}`)) + "." + b64(claims) + "." + b64(make([]byte, 64))
}

func (f *fixture) loginOn(c *node.Call, role, jwt string) (string, error) {
	token, info, err := f.KubeAuth.Login(f.T.Context(), c, wire.JWTLoginRequest{Role: wire.StringOf(role), JWT: wire.SecretOf(jwt)})
	if err != nil {
		if info.Accessor != "" {
			f.T.Errorf("the error %v comes with a token", err)
		}
		return "", err
	}
	return token.Reveal(), nil
}

func (f *fixture) begin() *node.Call { return f.Begin("POST", "auth/k8s/login", "127.0.0.1") }

// login logs in to the role web, which must succeed.
func (f *fixture) login(jwt string) string {
	f.T.Helper()
	c := f.begin()
	token, err := f.loginOn(c, "web", jwt)
	if err != nil {
		f.T.Fatalf("%v: %v", err, c.RefusalFields)
	}
	return token
}

func (f *fixture) renew(token string) error {
	_, err := f.Auth.RenewToken(f.T.Context(), f.Call(token, "POST", "auth/token/renew-self"), auth.TokenRef{Self: true}, 0)
	return err
}

func says(err, kind error, text string) bool {
	return errors.Is(err, kind) && strings.Contains(err.Error(), text)
}
