//go:build linux || darwin

package kube

import "testing"

func TestTokenEndsWithItsPod(t *testing.T) {
	t.Parallel()
	c := Start(t)
	c.Namespace(t, "shop", nil)
	c.ServiceAccount(t, "shop", "web")
	c.Bind(t, "shop", "web", "system:auth-delegator")
	token := c.PodToken(t, "shop", "web", "web-0", "signet")
	if !c.Authenticates(t, token, "signet") || c.Authenticates(t, token) || !c.Authenticates(t, c.Token(t, "shop", "web")) {
		t.Error("a token is not accepted for exactly its audience")
	}
	c.Do(t, "DELETE", "/api/v1/namespaces/shop/pods/web-0", nil)
	c.AwaitRefusal(t, token, "signet")
}
