package api_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/testtier"
)

const createsTokens = `path "auth/token/create" { capabilities = ["update", "sudo"] }`

func lookUpSelf(c *resttest.Client, token string) wire.TokenData {
	return resttest.Decode[wire.TokenData](c.As(token).Get("auth/token/lookup-self").WantOK())
}

func TestChildShowsWhenItExpiresWithAnAncestor(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.WritePolicy("maker", createsTokens)
	roleID, secretID := root.CreateAppRole("staff",
		fields{"token_policies": "maker", "token_ttl": "8h", "token_max_ttl": "24h"})
	login := root.Anonymous().Post("auth/approle/login", fields{"role_id": roleID, "secret_id": secretID}).Token()
	resttest.WantEqual(t, "the login's role", lookUpSelf(root, login).LoginRole, "staff")

	maker := fields{"policies": "maker", "ttl": "8h"}
	for name, c := range map[string]struct {
		ancestor string
		longest  time.Duration // 0 if renewals can go on forever
		warning  string
	}{
		"a login":       {login, 24 * time.Hour, "if the parent is renewed"},
		"not renewable": {root.CreateToken(maker.With(fields{"renewable": false})), 8 * time.Hour, "no renewal"},
		"at its limit":  {root.CreateToken(maker.With(fields{"explicit_max_ttl": "8h"})), 8 * time.Hour, "no renewal"},
		"periodic":      {root.CreateToken(maker.With(fields{"period": "8h"})), 0, "unless the parent is renewed"},
	} {
		t.Run(name, func(t *testing.T) {
			root := root.For(t)
			ancestor := lookUpSelf(root, c.ancestor)
			expires := ancestor.ExpireTime.Format(time.RFC3339Nano)
			parent := root.As(root.As(c.ancestor).CreateToken(`{"period":"100h"}`))

			child := parent.Post("auth/token/create", `{"meta":{"role_name":"staff"}}`).
				WantWarning(c.warning).
				WantValue("auth.effective_expire_time", expires).
				Token()
			root.As(child).Post("auth/token/renew-self", `{}`).
				WantWarning("--orphan").
				WantValue("auth.effective_expire_time", expires)
			batch := parent.Post("auth/token/create", `{"type":"batch"}`).WantWarning(c.warning).Token()
			root.As(batch).Get("auth/token/lookup-self").WantValue("data.effective_expire_time", expires)
			parent.WithWrapTTL("9h").Post("auth/token/create", `{}`).
				WantBodyContains("expires with its parent").
				WantBodyContains("before its wrapping token")

			seen := lookUpSelf(root, child)
			root.List("auth/token/accessors?detail=true").
				WantValue("data.key_info."+seen.Accessor+".effective_expire_time", expires)
			resttest.WantEqual(t, "the child's own lifetime", seen.ExpireTime.Sub(seen.IssueTime), 768*time.Hour)
			resttest.WantEqual(t, "the child's login role", seen.LoginRole, "")

			var longest time.Duration
			if seen.ParentMaxExpireTime != nil {
				longest = seen.ParentMaxExpireTime.Sub(ancestor.IssueTime)
			}
			resttest.WantEqual(t, "the ancestor's longest lifetime", longest, c.longest)
		})
	}

	staff := root.As(login)
	staff.Post("auth/token/create", `{"period":"1h"}`).WantWarning("with its parent").WantBodyOmits("effective_")
	staff.Post("auth/token/create", `{"ttl":"1h"}`).WantNoWarnings().WantBodyOmits("effective_")
	staff.Post("auth/token/create", `{"no_parent":true}`).WantNoWarnings().WantBodyOmits("expire_time")
	root.Post("auth/token/create", `{"period":"1h"}`).WantNoWarnings().WantBodyOmits("expire_time")
}

func TestLookupCountsWhatARevocationTakes(t *testing.T) {
	t.Parallel()
	root := startWithConsole(t)

	parent := root.TokenWithPolicy("maker", createsTokens)
	child := root.As(parent).CreateToken(`{"display_name":"ci"}`)
	grandchild := root.As(child).CreateToken(`{"display_name":"job"}`)
	root.As(parent).CreateToken(`{"no_parent":true}`)
	root.As(parent).CreateToken(`{"type":"batch"}`)
	lookUpSelf(root, root.As(parent).CreateToken(`{"num_uses":1}`))

	// A session's responses are checked for tokens by default, but this one is meant to contain a new token.
	session := openTestSession(t, root, parent).WithCheck(nil)
	fromConsole := session.Post("auth/token/create", `{"display_name":"ci"}`).Token()

	accessor := root.As(parent).Get("auth/token/lookup-self").
		WantValue("data.descendants.count", "3").
		WantValue("data.descendants.keepable", "2").
		WantBodyContains(`"names":["token-ci","token-job"]`).
		Value("data.accessor")

	const orphaning = `path "auth/token/revoke-orphan" { capabilities = ["update", "sudo"] }` + "\n"
	const byAccessor = `path "auth/token/revoke-accessor" { capabilities = ["update"] }` + "\n"
	const withoutSudo = `path "auth/token/revoke-orphan" { capabilities = ["update"] }`
	revoke := func(rules, accessor string) *resttest.Response {
		caller := root.As(root.TokenWithPolicy("revoker", rules))
		return caller.Post("auth/token/revoke-orphan", fields{"accessor": accessor})
	}
	wrapping := root.WithWrapTTL("1h").Post("auth/token/create", `{}`).Value("wrap_info.accessor")
	revoke(orphaning, accessor).WantError(403, wire.PermissionDenied, "accessor")
	revoke(orphaning, wrapping).WantError(403, wire.PermissionDenied, "accessor")
	revoke(byAccessor+withoutSudo, accessor).WantStatus(403)
	revoke(orphaning+byAccessor, accessor).WantStatus(204)

	for token, status := range map[string]int{parent: 403, child: 200, grandchild: 200, fromConsole: 403} {
		root.As(token).Get("auth/token/lookup-self").WantStatus(status)
	}
}

func TestPathIsCountedWithoutRevoking(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	const path = "sys/leases/revoke-prefix/auth/approle/login"
	root.WritePolicy("maker", createsTokens+"\n"+`path "sys/leases/*" { capabilities = ["read", "sudo"] }`)
	roleID, secretID := root.CreateAppRole("web", fields{"token_policies": "maker"})
	login := root.Anonymous().Post("auth/approle/login", fields{"role_id": roleID, "secret_id": secretID}).Token()
	child := root.As(login).CreateToken(`{}`)

	root.Get(path).WantValue("data.count", "2").WantValue("data.includes_caller", "false")
	root.As(child).Get(path).WantValue("data.includes_caller", "true")
	root.Get("sys/leases/revoke-prefix/transit").WantStatus(400).WantMessage("no token is issued")
	root.As(root.TokenWithPolicy("reader", `path "sys/leases/*" { capabilities = ["read"] }`)).Get(path).WantStatus(403)
	root.Put(path, `{}`).WantValue("data.tokens", "2")
}

func TestCountingDescendantsIsBounded(t *testing.T) {
	testtier.SkipIfQuick(t, "creates a thousand tokens")
	t.Parallel()
	root := resttest.Start(t)

	for i := range 1001 {
		root.CreateToken(fields{"display_name": strconv.Itoa(i)})
	}

	found := resttest.Decode[wire.TokenData](root.Get("auth/token/lookup-self")).Descendants
	resttest.WantEqual(t, "the count", found.Count, 1000)
	resttest.WantEqual(t, "whether there are more", found.More, true)
	resttest.WantEqual(t, "the number of names", len(found.Names), 5)
}
