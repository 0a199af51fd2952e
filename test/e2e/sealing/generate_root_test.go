//go:build slow

package sealing_test

import (
	"bytes"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// A cluster without any token gets a root token from three shares at a follower.
func TestGenerateRootAfterAllTokensAreRevoked(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3, apitest.Shares(5, 3), apitest.Durability("os"))
	leader, follower := c.Leader(), c.Followers()[0]
	leader.Must("auth/token/revoke-self", nil)
	apitest.WantError(t, follower.DoRetrying("GET", "auth/token/lookup-self", leader.Root(), nil), 403, "invalid_token")

	token := fixture.GenerateRootTokenVia(t, follower, leader.Shares()[2:], func(path string, body object) apitest.Reply {
		if body != nil { // the other nodes do not know the ceremony
			apitest.WantText(t, apitest.WantError(t, leader.DoRetrying("PUT", path, "", body), 400, "ceremony_nonce"), "at node "+leader.ID())
		}
		return follower.DoRetrying("PUT", path, "", body)
	})
	for _, n := range c.Nodes {
		fixture.WantRootToken(t, n, token)
	}
	if r := leader.DoRetrying("LIST", "auth/token/accessors", token, nil); len(apitest.Strings(r, "data", "keys")) != 1 {
		t.Errorf("want exactly one token: %s", r)
	}
}

// The client has its own network namespace, so the node sees a real remote address.
func TestGenerateRootFromAnotherAddress(t *testing.T) {
	t.Parallel()
	const host = "10.99.1.2" // of the first node in a Network
	const address = host + ":8200"
	network, tls := apitest.In(apitest.NewNetwork(t)), apitest.TLS(fixture.CertificateFor(t, time.Hour, net.ParseIP(host)))
	c := apitest.NewCluster(t, 1, network, tls, apitest.Shares(3, 2), apitest.Durability("os"))
	n := c.Nodes[0]
	remote := &http.Client{Transport: c.Add("client", network, tls).Transport()} // this node never starts
	defer remote.CloseIdleConnections()
	sudo := n.Allow("sudo", "sys/generate-root-token/*", "update", "sudo")
	plain := n.Allow("plain", "sys/generate-root-token/*", "update")

	n.Configure(`enable_unauthenticated_access = ["rekey"]`)
	fixture.WriteFile(t, n.ConfigFile(), bytes.ReplaceAll(fixture.ReadFile(t, n.ConfigFile()), []byte(n.Address()), []byte(address)))
	n.Restart()
	c.Unseal(n)
	c.Settle()
	put := func(path, token string, body object) apitest.Reply {
		req, err := http.NewRequestWithContext(t.Context(), "PUT", "https://"+address+"/v1/"+path, bytes.NewReader(fixture.JSON(t, body)))
		apitest.NoError(t, err)
		req.Header.Set("X-Vault-Token", token)
		resp, err := remote.Do(req)
		apitest.NoError(t, err)
		content, err := io.ReadAll(resp.Body)
		apitest.NoError(t, err, resp.Body.Close())
		return apitest.Reply{Status: resp.StatusCode, Header: resp.Header, Body: content}
	}
	for _, path := range []string{"sys/generate-root-token/attempt", "sys/generate-root/attempt", "sys/generate-root/update", "sys/rotate/root/init"} {
		apitest.WantText(t, apitest.WantError(t, put(path, "", nil), 403, "invalid_token"), "needs a valid token with sudo")
	}
	apitest.WantError(t, put("sys/generate-root-token/attempt", plain, nil), 403, "permission_denied")
	fixture.WantRootToken(t, n, fixture.GenerateRootTokenVia(t, n, n.Shares()[:2], func(path string, body object) apitest.Reply { return put(path, sudo, body) }))

	opened := apitest.WantStatus(t, put("sys/rekey/init", "", object{"secret_shares": 1, "secret_threshold": 1}), 200)
	if !strings.Contains(opened.Text("started_by"), "without a token at 10.99.2.2") {
		t.Errorf("the client's address is missing: %s", opened)
	}
	// The node does not listen on loopback, so its own address needs no token.
	fixture.WantRootToken(t, n, fixture.GenerateRootToken(t, n, n.Shares()[1:]))
}
