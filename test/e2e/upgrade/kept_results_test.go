//go:build slow

package upgrade_test

import (
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// keptResults has what a cluster has given to its clients so far. All of it must stay usable during an upgrade.
type keptResults struct {
	t   *testing.T
	c   *apitest.Cluster
	all []*acknowledged
}

// newKeptResults creates the keys "box" and "release" and the issuer "kept", and gets the first results from them.
func newKeptResults(t *testing.T, c *apitest.Cluster) *keptResults {
	t.Helper()
	first := c.Nodes[0]
	first.Must("transit/keys/box", object{"type": "aes256-gcm96"})
	first.Must("transit/keys/release", object{"type": "ecdsa-p256"})
	fixture.NewIssuerWithProfile(first, "kept", "ES256", object{"ttl": "1h"})
	apitest.WantStatus(t, fixture.SampleGrant(first, "kept", "access", "portal"), 200)

	k := &keptResults{t: t, c: c}
	k.addAndCheck()
	return k
}

// addAndCheck gets new results from every node, and then uses all results at every node.
func (k *keptResults) addAndCheck() {
	k.t.Helper()
	for _, n := range k.c.Nodes {
		k.all = append(k.all, newAcknowledged(k.t, n))
	}
	k.c.Settle()

	for _, n := range k.c.Nodes {
		for _, a := range k.all {
			a.check(k.t, n)
		}
	}
}

// acknowledged has one of each kind of result that a client keeps.
type acknowledged struct {
	ciphertext, signature, token, jwt, refreshToken string
}

const keptInput = "a2VwdA=="

func newAcknowledged(t *testing.T, n *apitest.Node) *acknowledged {
	t.Helper()
	n.Must("transit/keys/box/rotate", nil)
	grant := n.Must("jwt/grant/kept/access", fixture.SampleLogin("portal"))

	return &acknowledged{
		ciphertext:   n.Must("transit/encrypt/box", object{"plaintext": keptInput}).Text("data", "ciphertext"),
		signature:    n.Must("transit/sign/release", object{"input": keptInput}).Text("data", "signature"),
		token:        n.NewToken("default"),
		jwt:          n.Must("jwt/sign/kept/access", object{"sub": "ann", "aud": "api"}).Text("data", "token"),
		refreshToken: grant.Text("data", "refresh_token"),
	}
}

// check uses every result at n, and replaces the refresh token with its successor.
func (a *acknowledged) check(t *testing.T, n *apitest.Node) {
	t.Helper()
	r := n.Must("transit/decrypt/box", object{"ciphertext": a.ciphertext})
	if r.Text("data", "plaintext") != keptInput {
		t.Errorf("%s decrypts to another text: %s", n.ID(), r)
	}

	r = n.Must("transit/verify/release", object{"input": keptInput, "signature": a.signature})
	if r.At("data", "valid") != true {
		t.Errorf("%s rejects a signature: %s", n.ID(), r)
	}

	r = n.Must("jwt/verify/kept", object{"token": a.jwt})
	if r.At("data", "active") != true {
		t.Errorf("%s rejects a JWT: %s", n.ID(), r)
	}

	apitest.WantStatus(t, n.DoRetrying("GET", "auth/token/lookup-self", a.token, nil), 200)

	form := fixture.SampleRefresh("portal", a.refreshToken).Encode()
	r = n.DoRetrying("POST", "/issuers/kept/token", "", form, "Content-Type", fixture.FormType)
	a.refreshToken = apitest.WantStatus(t, r, 200).Text("refresh_token")
}
