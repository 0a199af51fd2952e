//go:build slow

package access_test

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

func alive(n *apitest.Node, token string) bool {
	return n.Get("auth/token/lookup-self", token).Status == 200
}

// All three lookup endpoints describe a token consistently.
func TestLookupDescribesAToken(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Policy("web", `path "transit/sign/web" { capabilities = ["update"] }`)
	auth := fixture.NewToken(t, n, n.Root(), object{"policies": []string{"web"}, "ttl": "1h", "display_name": "ci job", "meta": object{"team": "a"}})
	token, accessor := auth.Text("auth", "client_token"), auth.Text("auth", "accessor")
	for what, r := range map[string]apitest.Reply{
		"self":      n.Get("auth/token/lookup-self", token),
		"token":     n.Post("auth/token/lookup", n.Root(), object{"token": token}),
		"accessor":  n.Post("auth/token/lookup-accessor", n.Root(), object{"accessor": accessor}),
		"self, PUT": n.Do("PUT", "auth/token/lookup-self", n.Root(), nil),
	} {
		apitest.WantStatus(t, r, 200)
		if what == "self, PUT" {
			if r.Text("data", "id") != n.Root() || apitest.Number(t, r, "data", "ttl") != 0 || r.At("data", "expire_time") != nil || fmt.Sprint(apitest.Strings(r, "data", "policies")) != "[root]" {
				t.Errorf("the root token: %s", r)
			}
			continue
		}
		if fmt.Sprint(apitest.Strings(r, "data", "policies")) != "[default web]" || r.Text("data", "accessor") != accessor || r.Text("data", "display_name") != "token-ci-job" ||
			r.Text("data", "meta", "team") != "a" || r.Text("data", "path") != "auth/token/create" || r.Text("data", "type") != "service" || r.At("data", "orphan") != false || r.At("data", "renewable") != true {
			t.Errorf("%s: %s", what, r)
		}
		if left, ttl := apitest.Number(t, r, "data", "ttl"), apitest.Number(t, r, "data", "creation_ttl"); left > 3600 || left < 3500 || ttl != 3600 {
			t.Errorf("%s: ttl %d of %d", what, left, ttl)
		}
		expire, err := time.Parse(time.RFC3339Nano, r.Text("data", "expire_time"))
		if left := time.Until(expire); err != nil || left > time.Hour || left < 55*time.Minute {
			t.Errorf("%s: expire_time %v, %v", what, expire, err)
		}
		if id := r.Text("data", "id"); (id == token) == (what == "accessor") {
			t.Errorf("%s: only who has the token sees it: %s", what, r)
		}
	}
	for path, body := range map[string]object{
		"lookup": {"token": "nonsense"}, "lookup-accessor": {"accessor": "nonsense"}, "renew": {"token": "nonsense"}, "renew-accessor": {"accessor": ""},
		"revoke-accessor": {}, "revoke-orphan": {"token": "nonsense"},
	} {
		status := 400 // only lookup returns 403, which Vault clients expect there
		if path == "lookup" {
			status = 403
		}
		apitest.WantError(t, n.Post("auth/token/"+path, n.Root(), body), status, "token_not_found")
		apitest.WantError(t, n.Post("auth/token/"+path, token, body), 403, "permission_denied")
	}
	if r := apitest.WantStatus(t, n.Post("auth/token/revoke", n.Root(), object{"token": "nonsense"}), 200); r.At("warnings") == nil {
		t.Errorf("what is no token was revoked: %s", r)
	}
	apitest.WantError(t, n.Post("auth/token/revoke", n.Root(), object{"accessor": "of another field"}), 400, "bad_request")
	bearer := n.Do("GET", "auth/token/lookup-self", "", nil, "Authorization", "Bearer "+token)
	apitest.WantStatus(t, bearer, 200)
	apitest.WantError(t, n.Do("GET", "auth/token/lookup-self", "", nil, "Authorization", "Basic "+token), 403, "invalid_token")
}

// A child has at most its parent's policies, unless the parent has sudo.
func TestAChildIsASubsetOfItsParent(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Policy("maker", `path "auth/token/create" { capabilities = ["update"] }`)
	n.Policy("sudo-maker", `path "auth/token/create" { capabilities = ["update", "sudo"] }`)
	n.Policy("other", `path "transit/*" { capabilities = ["update"] }`)
	maker, sudo := n.NewToken("maker"), n.NewToken("sudo-maker")
	for _, policies := range []any{[]string{"maker"}, "default", []string{"default", "MAKER"}, nil, []string{}} {
		fixture.NewToken(t, n, maker, object{"policies": policies})
	}
	r := apitest.WantError(t, n.Post("auth/token/create", maker, object{"policies": "other"}), 400, "bad_request")
	apitest.WantText(t, r, "child policies must be subset of parent")
	apitest.WantError(t, n.Post("auth/token/create", maker, object{"policies": []string{"maker", "other"}}), 400, "bad_request")
	apitest.WantError(t, n.Post("auth/token/create", maker, object{"policies": "maker", "no_parent": true}), 400, "bad_request")
	fixture.NewToken(t, n, sudo, object{"policies": "other"})
	for _, name := range []string{"root", "Root", "ROOT", " root", "root\t", "rOOt "} {
		for _, caller := range []string{maker, sudo} {
			r := apitest.WantError(t, n.Post("auth/token/create", caller, object{"policies": []string{name}}), 400, "bad_request")
			apitest.WantText(t, r, "root")
		}
	}
	apitest.WantError(t, n.Post("auth/token/create-orphan", maker, object{}), 403, "permission_denied")
	if r := fixture.NewToken(t, n, n.Root(), object{"no_default_policy": true, "policies": "other"}); fmt.Sprint(apitest.Strings(r, "auth", "policies")) != "[other]" {
		t.Errorf("no default policy: %s", r)
	}
	bare := fixture.NewToken(t, n, n.Root(), object{"policies": "maker", "no_default_policy": true}).Text("auth", "client_token")
	for _, policies := range []any{nil, "maker", []string{"maker"}} {
		r := n.Post("auth/token/create", bare, object{"policies": policies})
		if r.Status == 200 && fmt.Sprint(apitest.Strings(r, "auth", "policies")) != "[maker]" {
			t.Errorf("the child of a token without the default policy has it: %s", r)
		}
	}
	bare = fixture.NewToken(t, n, n.Root(), object{"policies": "sudo-maker", "no_default_policy": true}).Text("auth", "client_token")
	for want, body := range map[string]object{"[sudo-maker]": nil, "[default other]": {"policies": "other"}} {
		if r := fixture.NewToken(t, n, bare, body); fmt.Sprint(apitest.Strings(r, "auth", "policies")) != want {
			t.Errorf("%v of a caller with sudo and without the default policy: %s", body, r)
		}
	}
	if r := fixture.NewToken(t, n, n.Root(), object{"policies": "other", "no_parent": true}); r.At("auth", "orphan") != true {
		t.Errorf("no parent: %s", r)
	}
	expiring := fixture.NewToken(t, n, n.Root(), object{"policies": "root", "ttl": "1h"}).Text("auth", "client_token")
	apitest.WantError(t, n.Post("auth/token/create", expiring, object{"policies": "root"}), 400, "bad_request")
	// These TTLs are 285 and 292 years. Added to the current time, they would overflow an int64 of
	// nanoseconds.
	for _, ttl := range []any{"9000000000", 9000000000, "2562047h"} {
		r := n.Post("auth/token/create", n.Root(), object{"policies": "root", "ttl": ttl})
		if r.Status == 200 && !alive(n, r.Text("auth", "client_token")) {
			t.Errorf("ttl %v: the token is dead on arrival: %s", ttl, r)
		}
	}
	capped := fixture.NewToken(t, n, n.Root(), object{"policies": "other", "ttl": "10000h"})
	if left := apitest.Number(t, capped, "auth", "lease_duration"); left != 768*3600 || len(apitest.Strings(capped, "warnings")) != 1 {
		t.Errorf("a ttl beyond the longest: %s", capped)
	}
}

// Revoking a token immediately revokes its descendants. revoke-orphan leaves them valid.
func TestRevocationCascadesToChildren(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Policy("maker", `path "auth/token/*" { capabilities = ["update", "sudo"] }`)
	family := func() (parent, child, grandchild, orphan string) {
		parent = fixture.NewToken(t, n, n.Root(), object{"policies": "maker"}).Text("auth", "client_token")
		child = fixture.NewToken(t, n, parent, nil).Text("auth", "client_token")
		grandchild = fixture.NewToken(t, n, child, nil).Text("auth", "client_token")
		orphan = apitest.WantStatus(t, n.Post("auth/token/create-orphan", child, object{"policies": "maker"}), 200).Text("auth", "client_token")
		return
	}
	for _, how := range []string{"revoke", "revoke-self", "revoke-accessor"} {
		parent, child, grandchild, orphan := family()
		accessor := n.Get("auth/token/lookup-self", parent).Text("data", "accessor")
		caller, body := n.Root(), object{"token": parent}
		switch how {
		case "revoke-self":
			caller, body = parent, nil
		case "revoke-accessor":
			body = object{"accessor": accessor}
		}
		apitest.WantStatus(t, n.Do("PUT", "auth/token/"+how, caller, body), 204)
		if alive(n, parent) || alive(n, child) || alive(n, grandchild) || !alive(n, orphan) {
			t.Errorf("%s: parent %t, child %t, grandchild %t, orphan %t", how, alive(n, parent), alive(n, child), alive(n, grandchild), alive(n, orphan))
		}
		apitest.WantError(t, n.Post("auth/token/lookup", n.Root(), object{"token": child}), 403, "token_not_found")
		apitest.WantStatus(t, n.Post("auth/token/revoke", n.Root(), object{"token": parent}), 204) // revoking again is not an error
	}
	parent, child, grandchild, _ := family()
	apitest.WantStatus(t, n.Do("PUT", "auth/token/revoke-orphan", n.Root(), object{"token": parent}), 204)
	if alive(n, parent) || !alive(n, child) || !alive(n, grandchild) {
		t.Error("revoke-orphan takes the children too, or not the token")
	}
	n.Restart()
	n.Unseal()
	if alive(n, parent) || !alive(n, child) {
		t.Error("a restart brings a revoked token back, or takes a live one")
	}
	apitest.WantStatus(t, n.Do("PUT", "auth/token/revoke-self", n.Root(), nil), 204)
	apitest.WantError(t, n.Get("sys/mounts", n.Root()), 403, "invalid_token")
}

// A request that starts after a revocation has returned is never accepted.
func TestNothingIsAcceptedAfterARevocation(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("transit/keys/web", object{"type": "ed25519"})
	n.Policy("signer", `path "transit/sign/web" { capabilities = ["update"] }`)
	for range 10 {
		token := n.NewToken("signer")
		var returned atomic.Bool
		var late, before atomic.Int64
		var wg sync.WaitGroup
		for range 4 {
			wg.Go(func() {
				for range 1000 {
					after := returned.Load()
					r, err := n.Send("POST", "transit/sign/web", token, object{"input": "aGk="})
					if err == nil && r.Status == 200 && after {
						late.Add(1)
					} else if err == nil && r.Status == 200 {
						before.Add(1)
					}
					if after {
						return
					}
				}
			})
		}
		poll.Eventually(t, "the token signs", func() bool { return before.Load() > 0 })
		apitest.WantStatus(t, n.Post("auth/token/revoke", n.Root(), object{"token": token}), 204)
		returned.Store(true)
		wg.Wait()
		if late.Load() != 0 {
			t.Fatalf("%d signatures for a revoked token", late.Load())
		}
	}
}

// A token and its children expire at the end of its TTL. Renewal extends the TTL.
func TestTokensExpire(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Policy("maker", `path "auth/token/create" { capabilities = ["update"] }`)
	renewed := fixture.NewToken(t, n, n.Root(), object{"policies": "default", "ttl": "4s"}).Text("auth", "client_token")
	short := fixture.NewToken(t, n, n.Root(), object{"policies": "maker", "ttl": "4s"}).Text("auth", "client_token")
	child := fixture.NewToken(t, n, short, object{"ttl": "1h"}).Text("auth", "client_token")
	long := fixture.NewToken(t, n, n.Root(), object{"policies": "default", "ttl": "1h"}).Text("auth", "client_token")
	if r := apitest.WantStatus(t, n.Do("PUT", "auth/token/renew-self", renewed, object{"increment": "1h"}), 200); apitest.Number(t, r, "auth", "lease_duration") < 3500 {
		t.Errorf("renewed by an hour: %s", r)
	}
	apitest.WantStatus(t, n.Post("auth/token/renew", n.Root(), object{"token": long, "increment": "2h"}), 200)
	r := apitest.WantStatus(t, n.Post("auth/token/renew-accessor", n.Root(), object{"accessor": n.Get("auth/token/lookup-self", long).Text("data", "accessor")}), 200)
	if left := apitest.Number(t, r, "auth", "lease_duration"); left < 3500 || left > 3600 || r.Text("auth", "client_token") != "" {
		t.Errorf("renewed by accessor with the first ttl: %s", r)
	}
	if r := apitest.WantStatus(t, n.Post("auth/token/renew", n.Root(), object{"token": long, "increment": "100000h"}), 200); apitest.Number(t, r, "auth", "lease_duration") > 768*3600 || len(apitest.Strings(r, "warnings")) != 1 {
		t.Errorf("renewed beyond the longest: %s", r)
	}
	poll.Eventually(t, "the short-lived token expires", func() bool { return !alive(n, short) })
	apitest.WantError(t, n.Get("auth/token/lookup-self", short), 403, "invalid_token")
	apitest.WantError(t, n.Post("auth/token/renew", n.Root(), object{"token": short}), 400, "token_not_found")
	if !alive(n, renewed) {
		t.Error("a renewed token expired")
	}
	if alive(n, child) {
		t.Error("the child of an expired token lives on")
	}
}
