//go:build slow

package controlplane_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/test/harness/kube"
	"github.com/signet-kms/signet/test/harness/poll"
)

const (
	account  = "system:serviceaccount:shop:web"
	password = "correct-horse-battery-staple"
)

// The whole page, on one control plane: the move, rotations, a sealed Signet, a rebuilt one, and the way back.
func TestControlPlane(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("kubeadm needs root")
	}
	h := newHost(t, 3, "kube-apiserver", "etcd", "kubeadm", "kubectl", "unshare", "setpriv")
	h.configureKubeadm(false)
	h.shell("kubeadm init phase certs sa --config kubeadm.yaml; kubeadm init phase control-plane apiserver --config kubeadm.yaml")
	h.kube = kube.Start(t, h.apiServerFlags()...)
	h.kube.Namespace(t, "shop", nil)
	h.kube.ServiceAccount(t, "shop", "web")
	h.shell("kubectl -n shop create secret generic db --from-literal password=" + password)
	h.wantStored(password)
	tokens := map[string]string{"from before the move": h.kube.PodToken(t, "shop", "web", "old")}

	t.Log("the move")
	h.signet.Leader().WrappingKey(t)
	h.logIn()
	h.follow("1. Prepare Signet")
	if out := h.follow("2. Start the plugin on each host"); strings.Count(out, ": ok") != 2 {
		t.Errorf("--check: %s", out)
	}
	h.kube.ServiceAccount(t, "kube-system", "default")
	pod := h.staticPod()
	h.startPlugin(pod, "--refresh=2s")
	h.awaitPlugin(pod.ReadinessProbe.HTTPGet.Path, http.StatusOK, "signing: ok")
	h.configureKubeadm(true)
	h.follow("3. Point kube-apiserver at it")
	h.swapProviders()
	h.restartAPIServer()
	tokens["of the imported key"] = h.shell("kubectl -n shop create token web")
	tokens["of a Pod"] = h.kube.PodToken(t, "shop", "web", "cart-7")
	if old, moved := kidOf(tokens["from before the move"]), kidOf(tokens["of the imported key"]); old != moved {
		t.Errorf("the move changed the kid from %s to %s", old, moved)
	}
	h.wantValid(tokens)
	h.wantRecord(tokens["of a Pod"], `"pod":{"name":"cart-7"`)
	h.follow("4. Encrypt the Secrets")
	h.wantStored("signet:v1:")
	h.shell("signet operator snapshot save before-rotation.snapshot")

	t.Log("rotations and a kill of the leader, under load")
	first := h.signet.Nodes[0] // the one that the plugin uses
	if h.signet.Leader() != first {
		h.signet.TransferTo(first)
	}
	load := h.startLoad()
	load.await(t, "tokens of the imported key", func() bool { return load.signed[kidOf(tokens["of a Pod"])] >= 5 })
	h.follow("Rotate")
	first.Kill()
	load.await(t, "tokens of the new version", func() bool { return len(load.signed) == 2 })
	h.awaitPlugin("/metrics", http.StatusOK, `signet_kube_key_version{use="encryption"} 2`)
	h.kube.Await(t, "/readyz") // waits for the check that is answering the new key id
	tokens["of the new version"] = h.shell("kubectl -n shop create token web")
	t.Logf("tokens by kid: %v", load.stop(t))
	h.wantValid(tokens)
	h.shell("kubectl -n shop create secret generic new --from-literal password=" + password)
	if stored := h.kube.Stored(t, "/registry/secrets/shop/new"); !bytes.Contains(stored, []byte("signet:v2:")) {
		t.Errorf("a new Secret is stored as %q", stored)
	}
	h.wantStored("signet:v1:")

	h.follow("5. Retire sa.key")

	t.Log("a restart of everything, after which Signet is sealed")
	h.kube.Kill()
	h.kill()
	for _, n := range h.signet.Nodes {
		if n.Running() {
			n.Kill()
		}
		n.Start()
	}
	h.startPlugin(pod, "--refresh=2s", "--grace=0")
	h.kube.Launch(t, h.apiServerFlags()...)
	h.kube.Await(t, "/livez")
	h.wantSealed()
	h.wantReviewed(tokens)
	for _, n := range h.signet.Nodes {
		h.signet.Unseal(n)
	}
	h.kube.Await(t, "/readyz")
	h.awaitPlugin("/readyz", http.StatusOK, "")
	tokens["from after the unseal"] = h.shell("kubectl -n shop create token web")
	h.wantValid(tokens)
	h.wantSecrets()
	h.shell("signet operator snapshot tombstones now.tombstones")

	t.Log("the logout of the administrator who created the plugin's credentials")
	h.admin.LogOut()
	tokens["from after the logout"] = h.shell("kubectl -n shop create token web")
	h.wantValid(tokens)
	h.wantPluginLogin()

	t.Log("a rebuild of Signet that loses the new versions")
	h.rebuildSignet("before-rotation.snapshot", "now.tombstones")
	h.shell("cp /var/lib/signet-kube/service-account.pub /etc/signet-kube")
	h.kill()
	h.startPlugin(h.staticPod(), "--refresh=2s", h.local("--public-key-file=/etc/signet-kube/service-account.pub"))
	h.follow("After a rebuild of Signet")
	h.awaitPlugin("/readyz", http.StatusServiceUnavailable, "Signet has lost version 2 of the key transit/kube-secrets")
	poll.Succeeds(t, func() error { // the API server asks for the key id once a minute, or when it is asked for its readiness
		_, _, _ = h.kube.Send(http.MethodGet, "/readyz", nil)
		if h.follow("4. Encrypt the Secrets"); !bytes.Contains(h.kube.Stored(t, "/registry/secrets/shop/db"), []byte("signet:v3:")) {
			return errors.New("the Secrets are not under the new version")
		}
		return nil
	})
	tokens["from after the rebuild"] = h.shell("kubectl -n shop create token web")
	h.wantValid(tokens)

	t.Log("the way back")
	h.swapProviders()
	h.restartAPIServer()
	h.follow("4. Encrypt the Secrets")
	h.wantStored(password)
	h.kill()
	h.configureKubeadm(false)
	h.shell("cat /etc/signet-kube/service-account.pub >> /etc/kubernetes/pki/sa.pub")
	h.follow("The way back")
	h.restartAPIServer()
	tokens["from after the way back"] = h.shell("kubectl -n shop create token web")
	h.wantValid(tokens)
	h.wantSecrets()

	for _, secret := range []string{h.shell("cat /etc/signet-kube/secret-id"), "sgt.", "eyJ", password} {
		if strings.Contains(h.log.String(), secret) {
			t.Errorf("the plugin's log has %.4s…", secret)
		}
	}
}

// swapProviders changes which provider writes Secrets.
func (h *host) swapProviders() {
	h.edit("etc/kubernetes/encryption/encryption.yaml", func(text string) string {
		return regexp.MustCompile(`(providers:\n)(.*\n)(.*\n)`).ReplaceAllString(text, "$1$3$2")
	})
}

// wantStored checks the Secret db in etcd. It must have text, and the password only if that is the text.
func (h *host) wantStored(text string) {
	h.t.Helper()
	stored := h.kube.Stored(h.t, "/registry/secrets/shop/db")
	if !bytes.Contains(stored, []byte(text)) || bytes.Contains(stored, []byte(password)) != (text == password) {
		h.t.Errorf("etcd holds %q, want %q", stored, text)
	}
}

func (h *host) wantSecrets() {
	h.t.Helper()
	want := base64.StdEncoding.EncodeToString([]byte(password))
	if got := h.shell("kubectl -n shop get secrets -o 'jsonpath={.items[*].data.password}'"); got != want+" "+want {
		h.t.Errorf("the Secrets are %q", got)
	}
}

// wantPluginLogin checks that the plugin's secret ID is good for a new login that can use both keys.
func (h *host) wantPluginLogin() {
	h.t.Helper()
	out := h.shell("set -a; . /etc/signet-kube/signet-kube.env; signet-kube --check $FLAGS")
	if strings.Count(out, ": ok") != 2 {
		h.t.Errorf("--check: %s", out)
	}
}

// wantSealed checks that everybody who asks is told why nothing works.
func (h *host) wantSealed() {
	h.t.Helper()
	const cause = "Signet is sealed"
	h.awaitPlugin("/readyz", http.StatusServiceUnavailable, cause)
	h.awaitPlugin("/livez", http.StatusOK, "")
	poll.Succeeds(h.t, func() error {
		if _, body, err := h.kube.Send(http.MethodGet, "/readyz/kms-providers", nil); !bytes.Contains(body, []byte(cause)) {
			return fmt.Errorf("the API server's readiness: %s, %v", body, err)
		}
		if _, err := h.requestToken(); err == nil || !strings.Contains(err.Error(), cause) {
			return fmt.Errorf("a token request: %v", err)
		}
		return nil
	})
	if !strings.Contains(h.log.String(), cause) {
		h.t.Error("the log does not give the cause")
	}
}

// wantRecord checks the audit record of a token.
func (h *host) wantRecord(token, inClaims string) {
	h.t.Helper()
	var claims struct{ JTI string }
	decodePart(token, 1, &claims)
	var record struct{ Claims map[string]string }
	must(h.t, json.Unmarshal([]byte(h.shell("signet audit search -o json --jti "+claims.JTI)), &record))
	if record.Claims["sub"] != account || !strings.Contains(record.Claims["kubernetes.io"], inClaims) || strings.HasPrefix(record.Claims["aud"], audit.HashPrefix) {
		h.t.Errorf("the record has the claims %v", record.Claims)
	}
	if table := h.shell("signet audit search --key kube-sa --text " + account); strings.Count(table, "sub="+account) != 2 {
		h.t.Errorf("the account's two tokens are listed as:\n%s", table)
	}
}

func (h *host) wantReviewed(tokens map[string]string) {
	h.t.Helper()
	for name, token := range tokens {
		if err := h.review(token); err != nil {
			h.t.Errorf("the token %s: %v", name, err)
		}
	}
}

// wantValid checks tokens by TokenReview, and with go-oidc from the API server's JWKS.
func (h *host) wantValid(tokens map[string]string) {
	h.t.Helper()
	h.wantReviewed(tokens)
	verify := h.outsideVerifier()
	for name, token := range tokens {
		if err := verify(token); err != nil {
			h.t.Errorf("the token %s: %v", name, err)
		}
	}
}

func (h *host) outsideVerifier() func(token string) error {
	h.t.Helper()
	ctx := oidc.ClientContext(h.t.Context(), &http.Client{Transport: &oauth2.Transport{
		Source: oauth2.StaticTokenSource(&oauth2.Token{AccessToken: h.kube.AdminToken}), Base: h.kube.Client().Transport,
	}})
	provider, err := oidc.NewProvider(ctx, h.kube.URL)
	must(h.t, err)
	verifier := provider.VerifierContext(ctx, &oidc.Config{ClientID: h.kube.URL})
	return func(token string) error {
		verified, err := verifier.Verify(ctx, token)
		if err == nil && verified.Subject != account {
			err = fmt.Errorf("the subject is %s", verified.Subject)
		}
		return err
	}
}

// post sends an object's spec, and returns the status of the result.
func (h *host) post(path string, spec kube.Object) (kube.Object, error) {
	code, body, err := h.kube.Send(http.MethodPost, path, kube.Object{"spec": spec})
	var out struct{ Status kube.Object }
	if err != nil || code != http.StatusCreated || json.Unmarshal(body, &out) != nil {
		return nil, fmt.Errorf("%s: %d %s, %v", path, code, body, err)
	}
	return out.Status, nil
}

func (h *host) requestToken() (string, error) {
	status, err := h.post("/api/v1/namespaces/shop/serviceaccounts/web/token", kube.Object{})
	token, _ := status["token"].(string)
	return token, err
}

func (h *host) review(token string) error {
	status, err := h.post("/apis/authentication.k8s.io/v1/tokenreviews", kube.Object{"token": token})
	if err == nil && status["authenticated"] != true {
		err = fmt.Errorf("refused: %v", status["error"])
	}
	return err
}

func decodePart(token string, part int, out any) {
	text, _ := base64.RawURLEncoding.DecodeString(strings.Split(token, ".")[part])
	_ = json.Unmarshal(text, out)
}

func kidOf(token string) string {
	var header struct{ KID string }
	decodePart(token, 0, &header)
	return header.KID
}

// A load requests, reviews and verifies tokens, and asks for the API server's readiness, all the time.
type load struct {
	cancel func()
	done   sync.WaitGroup

	mu     sync.Mutex
	signed map[string]int // kid → tokens that passed
	errs   []error
}

func (h *host) startLoad() *load {
	ctx, cancel := context.WithCancel(h.t.Context())
	l, verify := &load{cancel: cancel, signed: map[string]int{}}, h.outsideVerifier()
	h.t.Cleanup(l.done.Wait)
	token := func() error {
		token, err := h.requestToken()
		if err != nil {
			return err
		}
		if err = errors.Join(h.review(token), verify(token)); err == nil {
			l.mu.Lock()
			defer l.mu.Unlock()
			l.signed[kidOf(token)]++
		}
		return err
	}
	ready := func() error {
		if code, body, err := h.kube.Send(http.MethodGet, "/readyz", nil); err != nil || code != http.StatusOK {
			return fmt.Errorf("/readyz: %d %s, %v", code, body, err)
		}
		return nil
	}
	for _, step := range []func() error{token, token, ready} {
		l.done.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(100 * time.Millisecond) {
				if err := step(); err != nil {
					l.mu.Lock()
					l.errs = append(l.errs, err)
					l.mu.Unlock()
				}
			}
		})
	}
	return l
}

// await waits for a condition on the load's counts.
func (l *load) await(t *testing.T, what string, is func() bool) {
	t.Helper()
	poll.Succeeds(t, func() error {
		l.mu.Lock()
		defer l.mu.Unlock()
		if !is() && l.errs == nil {
			return errors.New("waiting for " + what)
		}
		return nil
	})
}

// stop ends the load, in which nothing may have failed.
func (l *load) stop(t *testing.T) map[string]int {
	t.Helper()
	l.cancel()
	l.done.Wait()
	if l.errs != nil {
		t.Fatalf("%d requests failed, the first with: %v", len(l.errs), l.errs[0])
	}
	return l.signed
}
