package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

func newShareTester(t *testing.T) wrapTester {
	t.Parallel()
	w := wrapTester{t, newConsoleServer(t)}
	w.want(200, "", "POST transit/keys/k", rootToken, "", `{"type":"ed25519"}`)
	w.policy("signer", `path "transit/*" { capabilities = ["update"] }`)
	return w
}

func inputs(n int) string {
	return `{"batch_input":[` + strings.Repeat(`{"input":"YQ=="},`, n-1) + `{"input":"YQ=="}]}`
}

// The SDK coalesces no call that a rate limit or a token's num_uses counts.
func TestCountedCallsAreNotCoalesced(t *testing.T) {
	w := newShareTester(t)
	sign := func(token, coalesce, body string, status int, allowed bool) {
		t.Helper()
		got := from(w.s, loopback, "POST", "/v1/transit/sign/k", body, wire.HeaderToken, token, wire.HeaderCoalesce, coalesce)
		if answer := got.Header().Get(wire.HeaderCoalesce); got.Code != status || allowed != (answer == wire.CoalesceAllowed) {
			t.Fatalf("%q: %d %q %s", coalesce, got.Code, answer, got.Body)
		}
	}
	// twoCalls checks that a refused batch takes neither of the two calls that a token has left.
	twoCalls := func(token string, then int) {
		t.Helper()
		sign(token, wire.CoalesceBatch, inputs(5), 400, false)
		sign(token, wire.CoalesceAsk, `{"input":"YQ=="}`, 200, false)
		sign(token, "", inputs(5), 200, false)
		sign(token, wire.CoalesceAsk, `{"input":"YQ=="}`, then, false)
	}
	twoCalls(w.token(rootToken, `{"policies":["signer"],"num_uses":2}`), 403)

	w.want(204, "", "PUT identity/applications/shop", rootToken, "", `{}`)
	w.want(204, "", "PUT auth/approle/role/shop", rootToken, "", `{"application":"shop","token_policies":["signer"]}`)
	login := fmt.Sprintf(`{"role_id":%q,"secret_id":%q}`,
		w.want(200, "", "GET auth/approle/role/shop/role-id", rootToken, "", "").Data["role_id"],
		w.want(200, "", "POST auth/approle/role/shop/secret-id", rootToken, "", "{}").Data["secret_id"])
	token := w.want(200, "", "POST auth/approle/login", "", "", login).Auth["client_token"].(string)
	for _, per := range []string{"source", "token", "application"} {
		const limit = `{"rate":2,"interval":"24h","per":%q,"path":%q}`
		w.want(204, "", "PUT sys/quotas/rate-limit/q", rootToken, "", fmt.Sprintf(limit, per, "transit/encrypt"))
		sign(token, wire.CoalesceAsk, `{"input":"YQ=="}`, 200, true)
		sign(token, wire.CoalesceBatch, inputs(5), 200, true)
		w.want(204, "", "PUT sys/quotas/rate-limit/q", rootToken, "", fmt.Sprintf(limit, per, "transit/sign"))
		twoCalls(token, 429)
	}
	sign(rootToken, wire.CoalesceBatch, inputs(5), 200, true) // it has no application
}

// Nothing counts a refused batch, so with a record for each, a token over its limit could fill the disk.
func TestRecordsOfRefusedCoalescingAreThrottled(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	token := p.must("auth/token/create", fields{"policies": []string{"default"}}).text("auth.client_token")
	p.must("sys/quotas/rate-limit/q", fields{"path": "transit", "per": "token", "rate": 1, "interval": "24h"})
	a := p.send("POST", "/v1/transit/sign/k", inputs(2), wire.HeaderToken, token, wire.HeaderCoalesce, wire.CoalesceBatch)
	if r := a.refused(400, wire.BadRequest, "nothing was counted").record(); r.Seq != 0 || r.Accessor == "" { // a throttled record is numbered later
		t.Errorf("the record is not throttled, or lacks the token: %+v", r)
	}
}

func TestALimitCanCountItems(t *testing.T) {
	w := newShareTester(t)
	for _, per := range []string{"source", "token"} {
		w.want(204, "", "PUT sys/quotas/rate-limit/q", rootToken, "", `{"rate":12,"interval":"24h","path":"transit","count_items":true,"per":"`+per+`"}`)
		w.want(200, `"count_items":true`, "GET sys/quotas/rate-limit/q", rootToken, "", "")
		w.want(400, "bad_request | has 13 items, but the rate limit q allows at most 12", "POST transit/sign/k", rootToken, "", inputs(13)) // counts once
		w.want(200, "", "POST transit/sign/k", rootToken, "", inputs(4))
		w.want(200, "", "POST transit/hmac/k", rootToken, "", inputs(3))
		refused := from(w.s, loopback, "POST", "/v1/transit/sign/k", inputs(5), wire.HeaderToken, rootToken) // counts once, which leaves 3
		var wait int
		if _, _ = fmt.Sscan(refused.Header().Get(wire.HeaderRetryAfter), &wait); refused.Code != 429 || wait < 14000 || wait > 14400 {
			t.Fatalf("%d, retry after %d s, want the 4 hours that 2 more items take", refused.Code, wait)
		}
		w.want(200, "", "POST transit/sign/k", rootToken, "", inputs(3))
		w.want(429, "", "POST transit/sign/k", rootToken, "", `{"input":"YQ=="}`)
	}
}

// No token can use up the room for the wrapped responses of others.
func TestRoomForWrappedResponses(t *testing.T) {
	w := newShareTester(t)
	w.policy("admin", `path "auth/token/create" { capabilities = ["update"] }
		path "sys/wrapping/*" { capabilities = ["read", "delete"] }`)
	admin := w.token(rootToken, `{"policies":["admin"]}`)
	guest, job, deployer := w.token(admin, `{}`), w.token(admin, `{}`), w.token(admin, `{}`)
	const wrap = "POST sys/wrapping/wrap"
	big := `{"a":"` + strings.Repeat("x", 250_000) + `"}`
	waiting, last := w.want(200, "", wrap, job, "32d", `{"a":"b"}`), wrapReply{}
	for range 17 {
		last = w.want(200, "", wrap, guest, "32d", big)
	}
	w.want(400, "sys/wrapping/owners", wrap, guest, "1h", `{}`)
	openTestSession(t, w.s, guest).want(t, 400, "GET", "auth/token/lookup-self", wire.HeaderWrapTTL, "1h")
	w.want(200, "", wrap, deployer, "1h", big)
	w.want(200, "", wrap, deployer, "1h", big)
	w.want(400, "", "GET auth/token/lookup-self", deployer, "1h", "")

	accessor := func(token string) any {
		return w.want(200, "", "GET auth/token/lookup-self", token, "", "").Data["accessor"]
	}
	owner := w.want(200, "", "GET sys/wrapping/owners", rootToken, "", "").Data["owners"].([]any)[0].(map[string]any)
	if owner["name"] != fmt.Sprint("token ", accessor(admin)) || owner["responses"] != 20.0 || owner["token_accessor"] != accessor(guest) {
		t.Errorf("the owner: %v", owner)
	}

	w.want(204, "", "POST auth/token/revoke-self", guest, "", "")
	w.want(204, "", "POST auth/token/revoke-self", job, "", "")
	w.want(200, "", "POST sys/wrapping/lookup", last.Info.Token, "", "") // nobody has needed its room yet
	kept := w.want(200, "", "GET auth/token/lookup-self", deployer, "1h", "")
	w.want(400, invalidWrapping, unwrapRequest, last.Info.Token, "", "")
	w.want(200, last.Info.Accessor, "GET sys/audit/search?operation=sys/wrapping/drop", rootToken, "", "")
	w.want(200, `"a":"b"`, unwrapRequest, waiting.Info.Token, "", "")

	revoke := fmt.Sprint("DELETE sys/wrapping/owners/", owner["id"])
	w.want(403, "", "GET sys/wrapping/owners", admin, "", "") // no sudo
	w.want(403, "", revoke, admin, "", "")
	other := w.wrapped()
	w.want(204, "", revoke, rootToken, "", "")
	w.want(200, "no owner with this ID", revoke, rootToken, "", "")
	w.want(400, invalidWrapping, unwrapRequest, kept.Info.Token, "", "")
	w.want(200, "", unwrapRequest, other.Info.Token, "", "")
}

// A token gains no room for idempotency records by opening console sessions.
func TestSessionsShareTheIdempotencyRecordsOfTheirToken(t *testing.T) {
	w := newShareTester(t)
	token := w.token(rootToken, `{"policies":["default"]}`)
	for range 3 {
		session := openTestSession(t, w.s, token)
		for range 2 { // another session's key is no repeat, but its own is
			if got := session.want(t, 200, "POST", "sys/console/session/renew", wire.HeaderIdempotencyKey, "k"); !strings.Contains(got, session.accessor) {
				t.Errorf("renewed %s", got)
			}
		}
	}
	accessor := w.want(200, "", "GET auth/token/lookup-self", token, "", "").Data["accessor"].(string)
	counts := w.s.KMS.Core.Replica.View().Dedup.OnceCount
	if n, _ := counts.Get([]byte(accessor)); n != 3 || counts.Len() != 1 {
		t.Errorf("the token has %d records, and %d callers have some", n, counts.Len())
	}
}
