package api_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
)

// Quota bodies in Vault's format are validated and can be read back.
func TestQuotaBodies(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	const at = "/v1/sys/quotas/rate-limit/q"

	for _, c := range []struct {
		body string
		want string // text expected when the quota is read back, or "" if writing body must fail with 400
	}{
		{
			`{"rate":897.3,"interval":"2m","block_interval":"5m","path":""}`,
			`"path":"","per":"source","rate":897.3,"interval":120,"block_interval":300,"role":"","inheritable":true`,
		},
		{`{"rate":"500"}`, `"rate":500,"interval":1,"block_interval":0`},
		{
			`{"rate":5,"interval":"1500ms","per":"token","path":"transit/"}`,
			`"path":"transit/","per":"token","rate":5,"interval":"1.5s"`,
		},
		{
			`{"rate":5,"interval":0,"name":"q","type":"rate-limit","role":"","inheritable":true,"group_by":"ip",` +
				`"secondary_rate":0,"unheard_of":1}`,
			`"type":"rate-limit","name":"q"`,
		},
		{`{"rate":5,"path":"transit/sign/*","inheritable":false}`, `"inheritable":false`},
		{``, ""},
		{`{}`, ""},
		{`{"rate":0}`, ""},
		{`{"rate":-1}`, ""},
		{`{"rate":"NaN"}`, ""},
		{`{"rate":1e999}`, ""},
		{`{"rate":true}`, ""},
		{`{"rate":5,"interval":-1}`, ""},
		{`{"rate":5,"interval":"25h"}`, ""},
		{`{"rate":5,"block_interval":"25h"}`, ""},
		{`{"rate":5,"per":"host"}`, ""},
		{`{"rate":5,"role":"web"}`, ""},
		{`{"rate":5,"inheritable":true,"path":"transit"}`, ""},
		{`{"rate":5,"group_by":"none"}`, ""},
		{`{"rate":5,"group_by":"ip","per":"token"}`, ""},
		{`{"rate":5,"secondary_rate":7}`, ""},
		{`{"rate":5,"name":"other"}`, ""},
		{`{"rate":5,"type":"lease-count"}`, ""},
		{`{"rate":5,"path":"/transit"}`, ""},
	} {
		root.Delete(at)
		resp := root.Put(at, c.body)
		if c.want == "" {
			resp.WantStatus(400)
			root.Get(at).WantStatus(404)
			continue
		}
		read := root.Get(at)
		if strings.Contains(c.body, "unheard_of") {
			resp.WantOK().WantWarning("unheard_of")
		} else {
			resp.WantStatus(204)
		}
		read.WantStatus(200).WantBodyContains(c.want)
	}

	root.Put(at, `{"rate":5}`)
	root.List("sys/quotas/rate-limit").WantStatus(200).WantBodyContains(`"keys":["q"]`)
	root.Delete(at)
	root.Get("sys/quotas/rate-limit?list=true").WantStatus(404).WantBodyContains(`"errors":[]`)
}

// Repeating a quota write with the same idempotency key has no further effect.
func TestQuotaWriteIsIdempotent(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	const path = "sys/quotas/rate-limit/q"
	client := root.WithHeaders("Idempotency-Key", "one")
	client.Put(path, `{"rate":5}`).WantStatus(204)
	client.Put(path, `{"rate":5}`).WantStatus(204)
	client.Put(path, `{"rate":6}`).WantStatus(409)
}

func startWithSigningKey(t *testing.T) *resttest.Client {
	t.Parallel()
	root := startWithConsole(t)
	root.Post("transit/keys/k", `{"type":"ed25519"}`).WantStatus(200)
	root.WritePolicy("signer", `path "transit/*" { capabilities = ["update"] }`)
	return root
}

func inputs(n int) string {
	return `{"batch_input":[` + strings.Repeat(`{"input":"YQ=="},`, n-1) + `{"input":"YQ=="}]}`
}

// The SDK coalesces no call that a rate limit or a token's num_uses counts.
func TestCountedCallsAreNotCoalesced(t *testing.T) {
	root := startWithSigningKey(t)

	sign := func(token, coalesce, body string, status int, allowed bool) {
		t.Helper()
		got := root.As(token).WithHeaders(wire.HeaderCoalesce, coalesce).Post("transit/sign/k", body)
		got.WantStatus(status)
		header := got.Header().Get(wire.HeaderCoalesce)
		got.WantEqual("the permission to coalesce", header == wire.CoalesceAllowed, allowed)
	}

	// twoCalls checks that a refused batch takes neither of the two calls that a token has left.
	twoCalls := func(token string, then int) {
		t.Helper()
		sign(token, wire.CoalesceBatch, inputs(5), 400, false)
		sign(token, wire.CoalesceAsk, `{"input":"YQ=="}`, 200, false)
		sign(token, "", inputs(5), 200, false)
		sign(token, wire.CoalesceAsk, `{"input":"YQ=="}`, then, false)
	}

	twoCalls(root.CreateToken(`{"policies":["signer"],"num_uses":2}`), 403)

	root.Put("identity/applications/shop", `{}`).WantStatus(204)
	root.Put("auth/approle/role/shop", `{"application":"shop","token_policies":["signer"]}`).WantStatus(204)
	login := fmt.Sprintf(`{"role_id":%q,"secret_id":%q}`,
		root.Get("auth/approle/role/shop/role-id").WantStatus(200).Data()["role_id"],
		root.Post("auth/approle/role/shop/secret-id", "{}").WantStatus(200).Data()["secret_id"])
	token := root.Anonymous().Post("auth/approle/login", login).Token()

	for _, per := range []string{"source", "token", "application"} {
		const limit = `{"rate":2,"interval":"24h","per":%q,"path":%q}`
		root.Put("sys/quotas/rate-limit/q", fmt.Sprintf(limit, per, "transit/encrypt")).WantStatus(204)
		sign(token, wire.CoalesceAsk, `{"input":"YQ=="}`, 200, true)
		sign(token, wire.CoalesceBatch, inputs(5), 200, true)
		root.Put("sys/quotas/rate-limit/q", fmt.Sprintf(limit, per, "transit/sign")).WantStatus(204)
		twoCalls(token, 429)
	}

	sign(resttest.RootToken, wire.CoalesceBatch, inputs(5), 200, true) // it has no application
}

// Nothing counts a refused batch, so with a record for each, a token over its limit could fill the disk.
func TestRecordsOfRefusedCoalescingAreThrottled(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t).RecordAudit()
	token := root.CreateToken(fields{"policies": []string{"default"}})
	root.Post("sys/quotas/rate-limit/q", fields{"path": "transit", "per": "token", "rate": 1, "interval": "24h"}).
		WantOK()
	resp := root.As(token).WithHeaders(wire.HeaderCoalesce, wire.CoalesceBatch).Post("transit/sign/k", inputs(2))
	resp.WantError(400, wire.BadRequest, "").WantMessage("nothing was counted")
	resp.WantThrottled(true)
	if resp.Record().Accessor == "" {
		t.Error("the record has no accessor, want that of the token")
	}
}

func TestALimitCanCountItems(t *testing.T) {
	root := startWithSigningKey(t)

	for _, per := range []string{"source", "token"} {
		root.Put("sys/quotas/rate-limit/q",
			`{"rate":12,"interval":"24h","path":"transit","count_items":true,"per":"`+per+`"}`).
			WantStatus(204)
		root.Get("sys/quotas/rate-limit/q").WantStatus(200).WantBodyContains(`"count_items":true`)
		// Counts once.
		root.Post("transit/sign/k", inputs(13)).
			WantError(400, wire.BadRequest, "").
			WantMessage("has 13 items, but the rate limit q allows at most 12")
		root.Post("transit/sign/k", inputs(4)).WantStatus(200)
		root.Post("transit/hmac/k", inputs(3)).WantStatus(200)
		refused := root.Post("transit/sign/k", inputs(5)) // counts once, which leaves 3
		var wait int
		refused.WantStatus(429)
		_, _ = fmt.Sscan(refused.Header().Get(wire.HeaderRetryAfter), &wait)
		if wait < 14000 || wait > 14400 {
			t.Fatalf("Retry-After is %d s, want the 4 hours that 2 more items take", wait)
		}
		root.Post("transit/sign/k", inputs(3)).WantStatus(200)
		root.Post("transit/sign/k", `{"input":"YQ=="}`).WantError(429, wire.RateLimited, "")
	}
}
