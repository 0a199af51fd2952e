package rest_test

import (
	"bytes"
	"net/http"
	"strconv"
	"testing"
	"time"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
)

// unreadableBody is a body that fails the test if it is read.
type unreadableBody struct{ t *testing.T }

func (u unreadableBody) Read([]byte) (int, error) {
	u.t.Error("the body of a request over the limit was read")
	return 0, http.ErrBodyReadAfterClose
}

// Once an address is over its rate limit, its requests get a 429, whether or not they are
// well-formed or carry a valid token. The body is not read, and forwarding headers are ignored.
func TestPerAddressRateLimit(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Put("sys/quotas/rate-limit/tight", `{"rate":1,"interval":"1h"}`).WantStatus(204)
	began := time.Now()
	const remote = "192.0.2.1:1000"
	root.From(remote).Get("transit/keys/x").WantStatus(404)

	for _, c := range [][2]string{
		{"GET", "/v1/transit/keys/x"},
		{"POST", "/v1/transit/sign/web"},
		{"GET", "/nothing"},
		{"GET", "/v1/a/../b"},
		{"PATCH", "/v1/transit/keys/x"},
		{"GET", "/v1/transit/keys/b%2fc"},
		{"GET", "/v1/sys/metrics"},
		{"GET", "/metrics"},
		{"PUT", "/v1/auth/token/create"},
		{"NONSENSE", "/v1/x"},
	} {
		for _, token := range []string{"", "sgt.forged", resttest.RootToken} {
			client := root.As(token).From(remote)
			for _, name := range []string{"X-Forwarded-For", "X-Real-Ip", "Forwarded", "X-Vault-Forward"} {
				client = client.WithHeaders(name, "198.51.100.7")
			}
			resp := client.Do(c[0], c[1], unreadableBody{t})
			after := resp.Header().Get("Retry-After")
			resp.WantStatus(429)
			resp.WantError(429, wire.RateLimited, "").WantMessage("the rate limit tight allows another request in ")
			if !isRemainder(after, time.Hour, began) {
				t.Errorf("%v: Retry-After is %q, want the rest of an hour", c, after)
			}
		}
	}

	for _, path := range []string{"sys/health", "sys/seal-status", "sys/leader", "sys/init"} {
		for range 3 {
			root.Anonymous().From(remote).Get(path).WantStatus(200)
		}
	}

	root.From("192.0.2.2:1").Get("transit/keys/x").WantStatus(404)
	root.Server.Config.PublicMetrics = true

	for _, path := range []string{"/metrics", "/v1/sys/metrics"} {
		root.Anonymous().From(remote).Get(path).
			WantStatus(200).
			WantBodyContains(`signet_rate_limited_total{quota="tight"} 30`)
	}

	// An administrator can still delete the quota, even from the address that it is limiting.
	root.From(remote).Delete("sys/quotas/rate-limit/tight").WantStatus(204)
	root.From(remote).Get("transit/keys/x").WantStatus(404)
}

// A per-token rate limit counts only requests with a valid token. It also applies to the metrics
// route, and is enforced before the body is read.
func TestPerTokenRateLimit(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Post("transit/keys/web", `{"type":"ed25519"}`)
	root.Put("sys/quotas/rate-limit/t", `{"rate":2,"interval":"1h","per":"token","path":"transit"}`)
	root.Put("sys/quotas/rate-limit/m", `{"rate":1,"interval":"1h","per":"token","path":"sys/metrics"}`)

	for range 5 {
		root.As("sgt.forged").Post("transit/sign/web", `{"input":"aGk="}`).WantStatus(403)
	}

	for _, status := range []int{200, 200, 429, 429} {
		resp := root.Post("transit/sign/web", `{"input":"aGk="}`)
		resp.WantStatus(status)
	}

	resp := root.Post("transit/sign/web", unreadableBody{t})
	resp.WantStatus(429)
	resp.WantHeader("Connection", "close")
	resp.WantHeaderSet("Retry-After")
	root.Get("/metrics").WantStatus(200)
	root.Get("sys/metrics").WantStatus(429)
}

// Refusing a request with a long body closes the connection, because net/http would otherwise have
// to read the whole body first. With a short body, the connection stays open.
func TestRefusingLongBodyClosesConnection(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Put("sys/quotas/rate-limit/tight", `{"rate":1,"interval":"1h","path":"transit"}`)

	for size, want := range map[int]string{
		0:                     "",
		100:                   "",
		maxKeepAliveDrain:     "",
		maxKeepAliveDrain + 1: "close",
		1 << 20:               "close",
	} {
		for range 2 {
			root.Get("transit/keys/x")
		}
		resp := root.Post("transit/sign/web", string(bytes.Repeat([]byte(" "), size)))
		resp.WantStatus(429)
		resp.WantHeader("Connection", want)
	}
}

// A client that is throttled for sending wrong unseal shares gets a Retry-After header.
func TestThrottledUnsealSetsRetryAfter(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	var resp *resttest.Response
	began := time.Now()

	for range 12 {
		resp = root.Anonymous().Put("sys/verify-share", `{"key":"00"}`)
	}

	resp.WantStatus(429)
	if after := resp.Header().Get("Retry-After"); !isRemainder(after, time.Minute, began) {
		t.Errorf("Retry-After is %q, want the rest of a minute", after)
	}
}

// isRemainder reports whether a Retry-After value is plausible as the number of seconds left in a
// rate-limit interval. The interval started at or after the given time.
func isRemainder(retryAfter string, interval time.Duration, began time.Time) bool {
	seconds, err := strconv.Atoi(retryAfter)
	left := time.Duration(seconds) * time.Second
	return err == nil && left <= interval && left >= interval-time.Since(began)
}
