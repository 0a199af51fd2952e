//go:build slow

package verifier

import (
	"bytes"
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/verify"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/poll"
)

type object = map[string]any

const audience = "api"

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func encode(text string) string { return base64.RawURLEncoding.EncodeToString([]byte(text)) }

func segment(token string, at int) string {
	return string(must(base64.RawURLEncoding.DecodeString(strings.Split(token, ".")[at])))
}

// node is a development server, whose address nobody else gets after it is killed.
type node struct {
	*daemon.Process
	api *daemon.Client
}

var nodeTemplate = daemon.Template{DevRootToken: "root"}

func start(t *testing.T) node {
	t.Parallel()
	dir := t.TempDir()
	args := []string{"server", "--dev", "--dev-root-token", "root", "--listen", daemon.AddressForTest(t)}
	prepared := must(nodeTemplate.Copy(must(daemon.Binary()), dir))
	args = append(args, "--data-dir", prepared.DataDir)
	p := must(daemon.Start(context.Background(), daemon.Options{Binary: must(daemon.Binary()), Args: args, Dir: dir, Env: []string{"TMPDIR=" + dir}}))
	t.Cleanup(func() {
		p.Kill()
		p.Log.PrintIfFailed(t, "server")
	})
	return node{p, daemon.NewClient(p.URL, "root")}
}

// post returns the data of a request that must succeed.
func (n node) post(t *testing.T, path string, body any) object {
	t.Helper()
	var (
		status int
		raw    []byte
		err    error
	)
	// Parallel tests share the node, which generates only a few RSA keys at a time.
	poll.Eventually(t, "the node has CPU time for "+path, func() bool {
		status, raw, err = n.api.Do(t.Context(), "POST", path, body)
		return !bytes.Contains(raw, []byte(`"code":"overloaded"`))
	})

	var out struct{ Data object }
	if err != nil || status >= 300 || len(raw) > 0 && json.Unmarshal(raw, &out) != nil {
		t.Fatalf("%s: %d %s, %v", path, status, raw, err)
	}
	return out.Data
}

// issuer is one of a node's issuers, with a Verifier for it.
type issuer struct {
	node
	t         *testing.T
	name, url string
	v         *verify.Verifier
}

// newIssuer creates an issuer whose keys change as fast as they can, with the profile access.
func (n node) newIssuer(t *testing.T, name, alg string) *issuer {
	t.Helper()
	i := &issuer{node: n, t: t, name: name, url: n.URL + "/issuers/" + name}
	n.post(t, "jwt/issuers/"+name, object{"issuer": i.url, "alg": alg, "jwks_max_age": 1, "deletion_allowed": true})
	n.post(t, "jwt/issuers/"+name+"/profiles/access", object{"audience": []string{audience}, "scopes": []string{"read"}})
	i.v = i.verifier()
	return i
}

// importIssuer creates an issuer with an existing key, and any text as its iss. The error is the node's refusal.
func (n node) importIssuer(t *testing.T, name, iss, alg, kid string, key crypto.PrivateKey) (*issuer, error) {
	t.Helper()
	raw, encoded := key.([]byte) // a shared secret, or PKCS #8
	if !encoded {
		raw = must(x509.MarshalPKCS8PrivateKey(key))
	}
	public, err := n.api.WrappingKey(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	wrapped, err := client.WrapKey(public, raw)
	if err != nil {
		return nil, err
	}
	ciphertext, _ := wrapped.Ciphertext.Value()
	imported := object{"ciphertext": ciphertext}
	if kid != "" {
		imported["kid"] = kid
	}
	if err := n.api.Call(t.Context(), "POST", "jwt/issuers/"+name, object{"issuer": iss, "alg": alg, "import": imported}, nil); err != nil {
		return nil, err
	}
	i := &issuer{node: n, t: t, name: name, url: iss}
	i.v = i.verifier(verify.JWKSURL(n.URL + "/issuers/" + name + "/jwks.json"))
	return i, nil
}

func newVerifier(t *testing.T, url string, options ...verify.Option) *verify.Verifier {
	v := must(verify.New(url, append(options, verify.Audience(audience), verify.Logger(slog.New(slog.DiscardHandler)))...))
	t.Cleanup(v.Close)
	return v
}

func (i *issuer) verifier(options ...verify.Option) *verify.Verifier {
	return newVerifier(i.t, i.url, options...)
}

func (i *issuer) issue(profile string) (token, kid string) {
	i.t.Helper()
	data := i.post(i.t, "jwt/sign/"+i.name+"/"+profile, object{"sub": "ann", "scope": "read"})
	return data["token"].(string), data["kid"].(string)
}

// reason returns the Verifier's reason, or "" for a good token. It waits while a busy node is too slow.
func (i *issuer) reason(token string, scopes ...string) string {
	i.t.Helper()
	var err error
	poll.Eventually(i.t, "the node answers", func() bool {
		_, err = i.v.Verify(i.t.Context(), token, scopes...)
		return !errors.Is(err, verify.ErrUnavailable)
	})
	return string(verify.ReasonOf(err))
}

// serverReasons returns the node's reason for each token.
func (i *issuer) serverReasons(tokens []string, scopes ...string) (reasons []string) {
	i.t.Helper()
	for batch := range slices.Chunk(tokens, 100) {
		var items []object
		for _, token := range batch {
			items = append(items, object{"token": token})
		}
		for _, r := range i.post(i.t, "jwt/verify/"+i.name, object{"audience": audience, "scope": strings.Join(scopes, " "), "batch_input": items})["batch_results"].([]any) {
			reason, _ := r.(object)["reason"].(string)
			if r.(object)["active"] != (reason == "") {
				i.t.Fatal(r)
			}
			reasons = append(reasons, reason)
		}
	}
	return reasons
}

// want checks the reasons of the node and of the Verifier.
func (i *issuer) want(what, token, server, local string, scopes ...string) {
	i.t.Helper()
	if s, l := i.serverReasons([]string{token}, scopes...)[0], i.reason(token, scopes...); s != server || l != local {
		i.t.Errorf("%s: the node says %q and the Verifier %q, want %q and %q", what, s, l, server, local)
	}
}

// agree checks that the node and the Verifier agree on the tokens of an imported key, and counts the reasons.
// Both refuse a token without a kid that no key has signed, but only the node knows that there is an imported
// key to blame. Only the node has a shared secret.
func (i *issuer) agree(tokens []string, shared bool, counts map[string]int, scopes ...string) {
	i.t.Helper()
	for n, server := range i.serverReasons(tokens, scopes...) {
		local := i.reason(tokens[n], scopes...)
		if local == "unknown_key" && server != local {
			var header object
			_ = json.Unmarshal([]byte(segment(tokens[n], 0)), &header)
			if shared || server == "bad_signature" && (header["kid"] == nil || header["kid"] == "") {
				counts["unknown_key here alone"]++
				continue
			}
		}
		if counts[server]++; local != server {
			i.t.Errorf("the node says %q and the Verifier %q: %.500s", server, local, tokens[n])
		}
	}
}

func signES256(key *ecdsa.PrivateKey, header, payload string) string {
	input := encode(header) + "." + encode(payload)
	digest := sha256.Sum256([]byte(input))
	r, s, err := ecdsa.Sign(rand.Reader, key, digest[:])
	return input + "." + encode(string(append(must(r, err).FillBytes(make([]byte, 32)), s.FillBytes(make([]byte, 32))...)))
}
