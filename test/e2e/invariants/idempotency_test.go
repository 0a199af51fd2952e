//go:build slow

package invariants_test

import (
	"fmt"
	"maps"
	"reflect"
	"strings"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// Every write is sent twice with the same idempotency key. The second request has no effect and
// normally gets a replay of the first response. There is no replay if the write issued a credential
// or revoked the caller's token.
func TestEveryWriteSentTwiceHasOneEffect(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"), apitest.SealedBy(fixture.ROT13Seal()), fixture.AllowLoopback())
	effects := func() int {
		return len(fixture.Records(t, n, func(r audit.Parsed) bool { return r.Type == audit.TypeIntent }))
	}
	number := 0
	for _, route := range fixture.WriteRoutes() {
		for _, method := range route.Methods {
			number++
			what, key := method+" "+route.Pattern, fmt.Sprintf("key %d", number)
			w := fixture.PrepareWrite(t, n, route, method, number)
			send := func(method, path string) apitest.Reply {
				return n.Do(method, path, w.Token, w.Body, append(w.Headers, fixture.IdempotencyHeader, key)...)
			}
			before := effects()
			first := send(method, w.Path)
			if first.Status > 299 {
				t.Errorf("%s: %s", what, first)
				continue
			}
			other := map[string]string{"POST": "PUT", "PUT": "POST", "DELETE": "DELETE"}[method] // POST and PUT are equivalent
			again := send(other, w.Path)
			switch {
			case w.Ends:
				apitest.WantError(t, again, 403, "invalid_token")
			case route.Action == "jwt/grant": // it issues credentials too, but they have no accessor
				if again.Status != 409 || again.Code() != "idempotency_spent" || again.At("data") != nil {
					t.Errorf("%s a second time: %s", what, again)
				}
			case w.Spends:
				apitest.WantError(t, again, 409, "idempotency_spent")
				if got := again.Text("accessor"); got != first.Text("auth", "accessor")+first.Text("data", "secret_id_accessor")+first.Text("wrap_info", "accessor")+first.Text("data", "accessor") {
					t.Errorf("%s: accessor %q of %s", what, got, first)
				}
				if strings.Contains(string(again.Body), "client_token") || strings.Contains(string(again.Body), `"secret_id"`) {
					t.Errorf("%s: a token is shown twice", what)
				}
			case again.Status != first.Status || !reflect.DeepEqual(withoutTimes(again), withoutTimes(first)) || !reflect.DeepEqual(again.At("warnings"), first.At("warnings")) ||
				again.Text("auth", "client_token") != first.Text("auth", "client_token"):
				t.Errorf("%s was answered with %s and then with %s", what, first, again)
			}
			if !w.Ends {
				if r := send(method, w.Path+"?x=1"); r.Status != 409 || r.Code() != "idempotency_mismatch" {
					t.Errorf("%s with a query, under the same key: %s", what, r)
				}
			}
			if got := effects() - before; got != 1 {
				t.Errorf("%s: %d effects of one request sent twice", what, got)
			}
		}
	}
	if number < 20 {
		t.Errorf("%d writes were sent twice", number)
	}
}

// withoutTimes returns a response's data without the fields "barrier_ms" and "effective". They
// describe the wait for the change to reach all nodes, and a replayed response omits them.
func withoutTimes(r apitest.Reply) any {
	data, is := r.At("data").(map[string]any)
	if !is {
		return r.At("data")
	}
	data = maps.Clone(data)
	delete(data, "barrier_ms")
	delete(data, "effective")
	return data
}

func TestAnIdempotencyKeyBelongsToOneRequestOfOneCaller(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"))
	n.Must("transit/keys/web", object{"type": "ecdsa-p256"})
	rotate := func(token string, body any, headers ...string) apitest.Reply {
		return n.Do("POST", "transit/keys/web/rotate", token, body, headers...)
	}
	latest := func() int64 { return apitest.Number(t, n.Get("transit/keys/web", n.Root()), "data", "latest_version") }
	for what, headers := range map[string][]string{
		"two":         {fixture.IdempotencyHeader, "a", fixture.IdempotencyHeader, "a"},
		"two names":   {fixture.IdempotencyHeader, "a", "idempotency-key", "b"},
		"empty":       {fixture.IdempotencyHeader, ""},
		"long":        {fixture.IdempotencyHeader, strings.Repeat("k", 256)},
		"not ASCII":   {fixture.IdempotencyHeader, "käse"},
		"a tab in it": {fixture.IdempotencyHeader, "a\tb"},
	} {
		r := apitest.WantError(t, rotate(n.Root(), nil, headers...), 400, "bad_request")
		if got := fixture.Records(t, n, fixture.OfRequest(r)); len(got) != 1 || got[0].Accessor == "" || got[0].Outcome != audit.OutcomeRefused {
			t.Errorf("%s: records %+v", what, got)
		}
	}
	if got := latest(); got != 1 {
		t.Fatalf("a refused request rotated the key: version %d", got)
	}
	apitest.WantStatus(t, rotate(n.Root(), nil, fixture.IdempotencyHeader, strings.Repeat("k", 255)), 200)
	apitest.WantStatus(t, rotate(n.Root(), nil, fixture.IdempotencyHeader, "k"), 200)
	apitest.WantError(t, rotate(n.Root(), object{"x": 1}, fixture.IdempotencyHeader, "k"), 409, "idempotency_mismatch")
	apitest.WantError(t, n.Do("POST", "transit/keys/other", n.Root(), nil, fixture.IdempotencyHeader, "k"), 409, "idempotency_mismatch")
	apitest.WantError(t, n.Do("DELETE", "transit/keys/web", n.Root(), nil, fixture.IdempotencyHeader, "k"), 409, "idempotency_mismatch")
	if got := latest(); got != 3 {
		t.Fatalf("version %d, want 3", got)
	}

	// Idempotency keys are scoped to the caller.
	other := n.Allow("rotator", "transit/keys/web/rotate", "update")
	r := apitest.WantStatus(t, rotate(other, nil, fixture.IdempotencyHeader, "k"), 200)
	if got := apitest.Number(t, r, "data", "latest_version"); got != 4 {
		t.Errorf("another caller was answered with version %d", got)
	}
	// A response is not replayed to a caller that has since lost permission.
	n.Policy("rotator", `path "transit/keys/web/rotate" { capabilities = ["read"] }`)
	apitest.WantError(t, rotate(other, nil, fixture.IdempotencyHeader, "k"), 403, "permission_denied")

	// Requests that change no state ignore the idempotency key.
	sign := func() string {
		return apitest.WantStatus(t, n.Do("POST", "transit/sign/web", n.Root(), object{"input": "aGk="}, fixture.IdempotencyHeader, "s"), 200).Text("data", "signature")
	}
	if one, other := sign(), sign(); one == other {
		t.Error("a signature was told again; ECDSA makes another one each time")
	}
	apitest.WantStatus(t, n.Do("POST", "transit/verify/web", n.Root(), object{"input": "aGk=", "signature": sign()}, fixture.IdempotencyHeader, "s"), 200)
	apitest.WantStatus(t, n.Do("GET", "transit/keys/web", n.Root(), nil, fixture.IdempotencyHeader, "s"), 200)
	apitest.WantStatus(t, rotate(n.Root(), nil, fixture.IdempotencyHeader, "s"), 200)

	// A refused request does not use up its idempotency key, so a retry succeeds once the cause is
	// fixed.
	early := func() apitest.Reply {
		return n.Do("POST", "transit/keys/late/rotate", n.Root(), nil, fixture.IdempotencyHeader, "e")
	}
	apitest.WantError(t, early(), 400, "key_not_found")
	n.Must("transit/keys/late", object{"type": "ed25519"})
	apitest.WantStatus(t, early(), 200)
}

// The idempotency key of a write is stored even if the write changed nothing. Otherwise a retry
// could undo a change that another client made in the meantime.
func TestNoOpWriteStoresIdempotencyKey(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"))
	n.Must("jwt/issuers/acme", object{"issuer": "https://acme.example", "leeway": 30})
	n.Must("transit/keys/web", object{"type": "ed25519"})
	n.Must("transit/keys/web/config", object{"deletion_allowed": true})
	apitest.WantStatus(t, n.Do("DELETE", "transit/keys/web", n.Root(), nil), 204)
	for i, c := range []struct {
		method, path string
		body         any
		since        func() // makes another client's change between the request and its retry
		read         string
		member, want string
	}{
		{"POST", "jwt/issuers/acme", object{"leeway": 30}, func() { n.Must("jwt/issuers/acme", object{"leeway": 45}) }, "jwt/issuers/acme", "leeway", "45"},
		{"POST", "sys/rotate/config", object{"interval": "2160h"}, func() { n.Must("sys/rotate/config", object{"interval": "48h"}) }, "sys/rotate/config", "interval", "172800"},
		{"DELETE", "jwt/issuers/acme/profiles/p", nil, func() { n.Must("jwt/issuers/acme/profiles/p", object{}) }, "jwt/issuers/acme/profiles/p", "name", "p"},
		{"DELETE", "transit/keys/web", nil, func() { n.Must("transit/keys/web/undelete", nil) }, "transit/keys/web", "name", "web"},
	} {
		send := func() {
			t.Helper()
			if r := n.Do(c.method, c.path, n.Root(), c.body, fixture.IdempotencyHeader, fmt.Sprint(i)); r.Status > 299 {
				t.Errorf("%s %s: %s", c.method, c.path, r)
			}
		}
		send()
		c.since()
		send()
		if got := fmt.Sprint(n.Get(c.read, n.Root()).At("data", c.member)); got != c.want {
			t.Errorf("after %s %s was repeated, %s is %s, and somebody had made it %s", c.method, c.path, c.member, got, c.want)
		}
	}
}

func TestAnIdempotencyKeyIsKnownAfterARestartAndAKill(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("transit/keys/web", object{"type": "ed25519"})
	token := n.NewToken("root")
	send := func() (rotated, made apitest.Reply) {
		return n.Do("POST", "transit/keys/web/rotate", token, nil, fixture.IdempotencyHeader, "r"), n.Do("POST", "auth/token/create", token, object{"policies": "default"}, fixture.IdempotencyHeader, "c")
	}
	rotated, made := send()
	apitest.WantStatus(t, rotated, 200)
	apitest.WantStatus(t, made, 200)
	for _, ending := range []func(){n.Restart, func() { n.Kill(); n.Start() }} {
		ending()
		n.Unseal()
		r, m := send()
		if apitest.WantStatus(t, r, 200); !reflect.DeepEqual(r.At("data"), rotated.At("data")) {
			t.Errorf("answered with %s and then with %s", rotated, r)
		}
		if apitest.WantError(t, m, 409, "idempotency_spent"); m.Text("accessor") != made.Text("auth", "accessor") {
			t.Errorf("%s, and then %s", made, m)
		}
	}
}
