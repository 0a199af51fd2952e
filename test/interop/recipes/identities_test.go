//go:build slow

package recipes

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/signet-kms/signet/test/harness/kube"
	"github.com/signet-kms/signet/test/harness/testca"
)

// identities are the parties that vouch for clients: a CI system, a Kubernetes cluster and a CA. The
// directory has ca.pem, NAME.pem and NAME.key for each certificate, and the files that scripts need.
type identities struct {
	dir     string
	issuer  *httptest.Server
	signer  jose.Signer
	cluster *kube.Cluster
	ca      tls.Certificate
}

func newIdentities(t *testing.T) *identities {
	id := identitiesWithoutCluster(t)
	id.cluster = kube.Start(t)
	id.cluster.Namespace(t, "shop", nil)
	for _, account := range []string{"reviewer", "web", "other"} {
		id.cluster.ServiceAccount(t, "shop", account)
	}
	id.cluster.Bind(t, "shop", "reviewer", "system:auth-delegator")
	id.write(t, "cluster.pem", id.cluster.CA)
	id.write(t, "reviewer.jwt", id.cluster.Token(t, "shop", "reviewer"))
	id.write(t, "pod.jwt", id.cluster.PodToken(t, "shop", "web", "web-0", "signet"))
	return id
}

func identitiesWithoutCluster(t *testing.T) *identities {
	id := &identities{dir: t.TempDir()}
	ca := testca.Root(t, "Example CA")
	id.ca = id.save(t, "ca", ca)
	server := id.save(t, "server", ca.Client(t, "", testca.ForLoopback))
	id.save(t, "web", ca.Client(t, "web.shop.example", func(c *testca.Cert) { c.DNSNames = []string{"web.shop.example"} }))
	id.save(t, "other", ca.Client(t, "other.example"))
	id.save(t, "spiffe", ca.Client(t, "", func(c *testca.Cert) {
		c.URIs = []*url.URL{{Scheme: "spiffe", Host: "shop.example", Path: "/web"}}
	}))

	key, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, err)
	id.signer, err = jose.NewSigner(jose.SigningKey{Algorithm: jose.RS256, Key: jose.JSONWebKey{Key: key, KeyID: "one"}}, nil)
	must(t, err)
	id.issuer = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		var document any = jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: &key.PublicKey, KeyID: "one", Algorithm: "RS256", Use: "sig"}}}
		if r.URL.Path != "/keys" {
			document = object{
				"issuer": id.issuer.URL, "jwks_uri": id.issuer.URL + "/keys",
				"authorization_endpoint": id.issuer.URL + "/authorize", "token_endpoint": id.issuer.URL + "/token",
			}
		}
		_ = json.NewEncoder(w).Encode(document)
	}))
	id.issuer.TLS = &tls.Config{Certificates: []tls.Certificate{server}}
	id.issuer.StartTLS()
	t.Cleanup(id.issuer.Close)
	id.write(t, "job.jwt", id.job(t, nil)+"\n")
	return id
}

// job returns a token as GitHub Actions makes it. A change to nil removes a claim.
func (id *identities) job(t *testing.T, changes object) string {
	t.Helper()
	now := time.Now().Unix()
	claims := object{
		"iss": id.issuer.URL, "aud": "signet", "sub": "repo:acme/shop:ref:refs/heads/main", "iat": now, "nbf": now, "exp": now + 3600,
		"repository": "acme/shop", "ref": "refs/heads/main", "run_id": "42", "protected": true, "groups": []string{"dev", "release"}, "runner": object{"os": "linux"},
	}
	maps.Copy(claims, changes)
	maps.DeleteFunc(claims, func(_ string, value any) bool { return value == nil })
	payload, err := json.Marshal(claims)
	must(t, err)
	signed, err := id.signer.Sign(payload)
	must(t, err)
	token, err := signed.CompactSerialize()
	must(t, err)
	return token
}

// save writes a certificate and its key.
func (id *identities) save(t *testing.T, name string, cert *testca.Cert) tls.Certificate {
	t.Helper()
	id.write(t, name+".pem", cert.PEM())
	id.write(t, name+".key", cert.KeyPEM(t))
	return id.pair(t, name)
}

func (id *identities) pair(t *testing.T, name string) tls.Certificate {
	t.Helper()
	pair, err := tls.LoadX509KeyPair(id.path(name+".pem"), id.path(name+".key"))
	must(t, err)
	return pair
}

func (id *identities) path(file string) string { return filepath.Join(id.dir, file) }

func (id *identities) write(t *testing.T, file, text string) {
	t.Helper()
	must(t, os.WriteFile(id.path(file), []byte(text), 0o600))
}

func (id *identities) read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(id.path(file))
	must(t, err)
	return string(text)
}
