//go:build slow

package issuerversions

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/signet-kms/signet/test/harness/apitest"
)

// cachingVerifier keeps a JWKS for as long as HTTP allows, and never fetches it for an unknown kid. Each request
// goes to any node.
type cachingVerifier struct {
	nodes []*apitest.Node
	keys  jose.JSONWebKeySet
	until time.Time
}

// send repeats a request until a node serves it. ok is false if ctx ends first.
func (v *cachingVerifier) send(ctx context.Context, method, path string, body any) (r apitest.Reply, ok bool) {
	for ; ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
		n := v.nodes[rand.IntN(len(v.nodes))]
		if r, err := n.Send(method, path, n.Root(), body); err == nil && r.Status < 500 {
			return r, true
		}
	}
	return r, false
}

// check verifies a token with the algorithm that the JWKS gives its key, and returns that algorithm.
func (v *cachingVerifier) check(ctx context.Context, token string) (string, error) {
	if !time.Now().Before(v.until) {
		r, ok := v.send(ctx, "GET", "/issuers/acme/jwks.json", nil)
		if !ok {
			return "", nil
		}
		var maxAge time.Duration
		v.keys = jose.JSONWebKeySet{}
		if _, err := fmt.Sscanf(r.Header.Get("Cache-Control"), "public, max-age=%d", &maxAge); err != nil || json.Unmarshal(r.Body, &v.keys) != nil {
			return "", fmt.Errorf("the JWKS is %s", r)
		}
		v.until = time.Now().Add(maxAge * time.Second)
	}
	parsed, err := jose.ParseSignedCompact(token, []jose.SignatureAlgorithm{jose.ES256, jose.RS256, jose.PS256})
	if err != nil {
		return "", err
	}
	header := parsed.Signatures[0].Header
	keys := v.keys.Key(header.KeyID)
	if len(keys) != 1 || keys[0].Algorithm != header.Algorithm {
		return "", fmt.Errorf("the cached JWKS has no key %s for %s", header.KeyID, header.Algorithm)
	}
	_, err = parsed.Verify(keys[0])
	return header.Algorithm, err
}

// The leader is killed while a version of another algorithm is pending, and again once one signs. Clients
// go on signing at all nodes, and verify each new token and their first.
func TestNoTokenFailsThroughAChangeOfAlgorithm(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3, apitest.Durability("os"))
	server{c.Leader(), t}.issuer("acme", object{})
	verified := map[string]*atomic.Int64{"ES256": {}, "RS256": {}, "PS256": {}, "": {}}
	ctx, stop := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	defer wg.Wait()
	defer stop()
	for range 4 {
		wg.Go(func() {
			v, first := &cachingVerifier{nodes: c.Nodes}, ""
			for ; ; time.Sleep(10 * time.Millisecond) {
				r, ok := v.send(ctx, "POST", "jwt/sign/acme/p", object{"sub": "ann"})
				if !ok {
					return
				}
				token := r.Text("data", "token")
				if first == "" {
					first = token
				}
				alg, err := v.check(ctx, token)
				if err == nil {
					_, err = v.check(ctx, first)
				}
				if err != nil {
					t.Errorf("status %d: %v", r.Status, err)
					return
				}
				verified[alg].Add(1)
			}
		})
	}
	await := func(alg string) {
		c.Eventually("tokens of "+alg+" verify", func() bool { return verified[alg].Load() >= 50 || t.Failed() })
	}
	await("ES256")
	killed := c.Leader()
	killed.Must("jwt/rotate/acme", object{"alg": "RS256"})
	killed.Kill()
	await("RS256")
	killed.Start()
	c.Unseal(killed)
	c.Settle()
	c.Leader().Must("jwt/rotate/acme", object{"alg": "PS256"})
	c.Eventually("PS256 signs", func() bool { return verified["PS256"].Load() > 0 || t.Failed() })
	killed = c.Leader()
	killed.Kill()
	verified["PS256"].Store(0)
	await("PS256")
	killed.Start()
	c.Unseal(killed)
	c.Settle()
	t.Logf("verified %d tokens of ES256, %d of RS256 and %d of PS256", verified["ES256"].Load(), verified["RS256"].Load(), verified["PS256"].Load())
}
