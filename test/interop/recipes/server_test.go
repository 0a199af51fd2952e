//go:build slow

package recipes

import (
	"context"
	"net/http"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/daemon"
)

const rootToken = "dev-root-of-the-recipes"

// object is a JSON object in a request.
type object = map[string]any

// server is a development server and a token to call it with.
type server struct {
	t *testing.T
	*daemon.Client
}

// serverKind returns "signet" or "vault".
func serverKind() string {
	if os.Getenv("SIGNET_RECIPES_SERVER") == "vault" {
		return "vault"
	}
	return "signet"
}

// start runs a new server of the selected kind.
func start(t *testing.T) server {
	t.Helper()
	if serverKind() == "vault" {
		return startVault(t)
	}
	return connect(t, daemon.StartForTest(t, daemon.DevArgs(rootToken)...).URL, rootToken)
}

// startVault runs a real Vault, with the same root token as every other server here.
func startVault(t *testing.T, flags ...string) server {
	t.Helper()
	address := daemon.AddressForTest(t)
	var log daemon.Log
	cmd := exec.Command(program(t, "vault"), append([]string{"server", "-dev", "-dev-no-store-token", "-dev-root-token-id=" + rootToken, "-dev-listen-address=" + address}, flags...)...)
	cmd.Env, cmd.Stdout, cmd.Stderr = environment(t.TempDir()), &log, &log
	daemon.SignalOnParentExit(cmd, syscall.SIGKILL)
	must(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait() // reports the kill
	})
	s := connect(t, "http://"+address, rootToken)
	// The last step of the development server's setup mounts secret/.
	for deadline := time.Now().Add(daemon.StartTimeout); s.try(http.MethodGet, "sys/mounts/secret", nil, nil) != nil; time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("vault did not start: %s", &log)
		}
	}
	return s
}

func connect(t *testing.T, url, token string) server {
	c := daemon.NewClient(url, token)
	t.Cleanup(c.CloseIdle)
	return server{t, c}
}

// as returns the same server with another token.
func (s server) as(token string) server { return connect(s.t, s.URL, token) }

// try sends a request and decodes a successful response into out, unless that is nil.
func (s server) try(method, path string, in, out any) error {
	ctx, cancel := context.WithTimeout(s.t.Context(), 2*time.Minute)
	defer cancel()
	return s.Call(ctx, method, path, in, out)
}

// call is like try, but a refusal ends the test.
func (s server) call(method, path string, in, out any) {
	s.t.Helper()
	if err := s.try(method, path, in, out); err != nil {
		s.t.Fatalf("%s %s: %v", method, path, err)
	}
}

// write is Logical().Write of Vault's client libraries, for a response that does not matter.
func (s server) write(path string, in object) {
	s.t.Helper()
	s.call(http.MethodPut, path, in, nil)
}

// refuses expects a write to fail with the given status.
func (s server) refuses(status int, path string, in object) {
	s.t.Helper()
	got, body, err := s.Do(s.t.Context(), http.MethodPut, path, in)
	if err != nil || got != status {
		s.t.Errorf("PUT %s: status %d, want %d: %v %s", path, got, status, err, body)
	}
}

// mount is "vault secrets enable -path=PATH transit".
func (s server) mount(path string) {
	s.t.Helper()
	s.call(http.MethodPost, "sys/mounts/"+path, object{"type": "transit"}, nil)
}

// login is the response to a login or to the creation of a token.
type login struct {
	Auth struct {
		ClientToken   string `json:"client_token"`
		Renewable     bool   `json:"renewable"`
		LeaseDuration int    `json:"lease_duration"`
	} `json:"auth"`
}

// grant writes a policy and returns the server with a new token that has it.
func (s server) grant(name, policy string) server {
	s.t.Helper()
	s.write("sys/policies/acl/"+name, object{"policy": policy})
	var created login
	s.call(http.MethodPost, "auth/token/create", object{"policies": []string{name}}, &created)
	return s.as(created.Auth.ClientToken)
}

// cipherResponse is the response of encrypt and decrypt.
type cipherResponse struct {
	Data struct {
		Ciphertext string `json:"ciphertext"`
		Plaintext  []byte `json:"plaintext"`
	} `json:"data"`
}

// roundTrip encrypts and decrypts, and returns the ciphertext. A nil keyContext is not sent.
func (s server) roundTrip(mount, key, plaintext string, keyContext []byte) string {
	s.t.Helper()
	send := func(operation string, in object) (out cipherResponse) {
		s.t.Helper()
		if keyContext != nil {
			in["context"] = keyContext
		}
		s.call(http.MethodPut, mount+"/"+operation+"/"+key, in, &out)
		return out
	}
	ciphertext := send("encrypt", object{"plaintext": []byte(plaintext)}).Data.Ciphertext
	if got := send("decrypt", object{"ciphertext": ciphertext}).Data.Plaintext; string(got) != plaintext {
		s.t.Errorf("%s/%s decrypts to %q, want %q", mount, key, got, plaintext)
	}
	return ciphertext
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
