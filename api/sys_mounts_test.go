package api_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
)

func TestEnablingMounts(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	// unused, so it counts as free.
	root.Post("sys/mounts/transit", `{"type":"transit","description":"mine"}`).WantStatus(204)
	root.Post("sys/mounts/transit", `{"type":"transit"}`).
		WantError(400, wire.BadRequest, "").
		WantMessage("path is already in use at transit/")
	root.Get("sys/mounts/transit").WantStatus(200).WantBodyContains(`"description":"mine"`)
	root.Post("auth/approle/role/r", nil).WantStatus(204)
	root.Post("sys/auth/approle", `{"type":"approle"}`).
		WantError(400, wire.BadRequest, "").
		WantMessage("path is already in use at approle/")
	root.Post("sys/auth/approle/team", `{"type":"approle"}`).WantStatus(204)
	root.Put("sys/auth/token", `{"type":"token"}`).
		WantError(400, wire.BadRequest, "").
		WantMessage("path is already in use at token/")
	root.Put("sys/mounts/team/eu/",
		`{"type":"transit","config":{"default_lease_ttl":"0s","max_lease_ttl":"","options":null},"local":false,`+
			`"options":null}`).
		WantStatus(204)
	root.Get("sys/mounts").WantStatus(200).WantBodyContains(`"team/eu/":{"type":"transit"`)
	root.Get("sys/auth").WantStatus(200).WantBodyContains(`"approle/team/":{"type":"approle"`)
	root.Post("sys/mounts/team", `{"type":"transit"}`).
		WantError(400, wire.BadRequest, "").
		WantMessage("path is already in use at team/eu/")
	root.Post("sys/mounts/team/eu/x", `{"type":"transit"}`).
		WantError(400, wire.BadRequest, "").
		WantMessage("path is already in use at team/eu/")
	root.Post("sys/mounts/team/e", `{"type":"transit"}`).WantStatus(204)
	root.Post("sys/mounts/keys", `{"type":"transit"}`).WantStatus(204)
	root.Post("keys/keys/keys", nil).WantStatus(200).WantBodyContains(`"name":"keys"`)
	root.Post("sys/mounts/app/keys", `{"type":"transit"}`).WantError(400, wire.BadRequest, "").WantMessage("app-keys")
	root.Post("sys/auth/app/login", `{"type":"approle"}`).WantError(400, wire.BadRequest, "").WantMessage("app-login")
	root.Post("sys/mounts/jwt", `{"type":"transit"}`).WantError(400, wire.BadRequest, "").WantMessage("reserved")
	root.Post("sys/mounts/sys/x", `{"type":"transit"}`).WantError(400, wire.BadRequest, "").WantMessage("reserved")
	root.Post("sys/mounts/sys", `{"type":"transit"}`).WantError(400, wire.BadRequest, "").WantMessage("already in use")
	root.Post("sys/mounts/auth/x", `{"type":"approle"}`).
		WantError(400, wire.BadRequest, "").
		WantMessage("sys/auth/PATH")
	root.Post("sys/auth/token/x", `{"type":"approle"}`).WantError(400, wire.BadRequest, "").WantMessage("reserved")
	root.Post("sys/auth/auth/x", `{"type":"approle"}`).WantError(400, wire.BadRequest, "").WantMessage("reserved")
	root.Post("sys/mounts/a/-b", `{"type":"transit"}`).WantError(400, wire.BadPath, "").WantMessage("invalid name")
	root.Post("sys/mounts/"+strings.Repeat("long/", 40)+"x", `{"type":"transit"}`).
		WantError(400, wire.BadRequest, "").
		WantMessage("at most 200")
	root.Post("sys/mounts/sgt."+strings.Repeat("a", 43), `{"type":"transit"}`).
		WantError(400, wire.BadRequest, "").
		WantMessage("looks like a token")
	root.Post("sys/mounts/secret", `{"type":"kv"}`).
		WantError(400, wire.Unsupported, "type").
		WantMessage("only transit can be enabled")
	root.Post("sys/mounts/x", nil).WantError(400, wire.BadRequest, "type").WantMessage("type must be specified")
	root.Post("sys/auth/userpass", `{"type":"userpass"}`).
		WantError(400, wire.Unsupported, "type").
		WantMessage("only approle, cert, jwt, kubernetes or oidc can be enabled")
	root.Post("none/eu/sign/k", `{"input":"aGk="}`).
		WantError(404, wire.UnsupportedPath, "").
		WantMessage("no engine is mounted at none/eu/")
	root.Post("auth/kubernetes/login", `{}`).
		WantError(404, wire.UnsupportedPath, "").
		WantMessage("no auth method is enabled at auth/kubernetes/")
	root.Get("sys/mounts/none/eu").
		WantError(404, wire.UnsupportedPath, "").
		WantMessage("No secret engine mount at none/eu/")
	root.Get("sys/auth/none/tune").WantError(404, wire.UnsupportedPath, "").WantMessage("No auth engine at none/")
	root.Delete("sys/mounts/jwt").WantError(400, wire.Unsupported, "").WantMessage("cannot be disabled")
	root.Delete("sys/mounts/sys").WantError(400, wire.Unsupported, "").WantMessage("cannot be disabled")
	root.Delete("sys/auth/token").WantError(400, wire.Unsupported, "").WantMessage("cannot be disabled")
	root.Delete("sys/audit/file").WantError(400, wire.Unsupported, "").WantMessage("cannot be disabled")
	root.Delete("sys/mounts/auth/approle").WantError(400, wire.BadRequest, "").WantMessage("sys/auth/PATH")
	root.Delete("sys/auth/approle?grace=1h").WantError(400, wire.BadRequest, "").WantMessage("no grace period")
	root.Delete("sys/auth/jwt").WantStatus(204)
}

func TestTuningMounts(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Post("sys/mounts/a/b",
		`{"type":"transit","seal_wrap":true,"options":{"convergent_encryption":"false"},`+
			`"config":{"max_lease_ttl":"2h"}}`).
		WantStatus(200).
		WantWarning("have no effect: seal_wrap, options")
	root.Post("sys/mounts/a/b/tune",
		`{"options":null,"default_lease_ttl":"1h","max_lease_ttl":"","force_no_cache":false,`+
			`"audit_non_hmac_request_keys":[""]}`).
		WantStatus(204)
	root.Get("sys/mounts/a/b").
		WantStatus(200).
		WantBodyContains(
			`"config":{"default_lease_ttl":3600,"max_lease_ttl":7200,"force_no_cache":false},` +
				`"options":{"convergent_encryption":"false"},"local":false,"seal_wrap":true`)
	root.Post("sys/mounts/a/b/tune", `{"allowed_response_headers":["X"],"listing_visibility":"unauth"}`).
		WantStatus(200).
		WantWarning("have no effect")
	root.Get("sys/mounts/a/b/tune").
		WantStatus(200).
		WantBodyContains(`"listing_visibility":"unauth","allowed_response_headers":["X"]`)
	root.Post("sys/mounts/a/b/tune", `{"default_lease_ttl":"3h"}`).
		WantError(400, wire.BadRequest, "").
		WantMessage("cannot be greater")
	root.Post("sys/mounts/a/b/tune", `{"max_lease_ttl":"system"}`).WantStatus(204)
	root.Get("sys/mounts/a/b").WantStatus(200).WantBodyContains(`"max_lease_ttl":0`)
	root.Post("sys/mounts/a/b/tune", `{"max_lease_ttl":"1500ms"}`).
		WantError(400, wire.BadRequest, "max_lease_ttl").
		WantMessage("whole seconds")
	root.Post("sys/mounts/a/b/tune", `{"listing_visibility":"all"}`).
		WantError(400, wire.BadRequest, "listing_visibility").
		WantMessage("hidden or unauth")
	root.Post("sys/mounts/a/b/tune", `{"token_type":"batch"}`).
		WantError(400, wire.BadRequest, "token_type").
		WantMessage("only for auth methods with a login")
	root.Post("sys/auth/approle/tune", `{"token_type":"other"}`).
		WantError(400, wire.BadRequest, "token_type").
		WantMessage("must be default-service")
	root.Post("sys/mounts/a/b/tune", `{"description":"`+strings.Repeat("x ", 600)+`"}`).
		WantError(400, wire.BadRequest, "description").
		WantMessage("at most 1024")
	root.Post("sys/mounts/a/b/tune", `{"options":{"a":"`+strings.Repeat("x ", 3000)+`"}}`).
		WantError(400, wire.BadRequest, "").
		WantMessage("at most 4096")
	root.Post("sys/mounts/sys/tune", `{"description":"x"}`).
		WantError(400, wire.Unsupported, "").
		WantMessage("cannot be tuned")
	root.Post("sys/auth/none/tune", `{}`).
		WantError(404, wire.UnsupportedPath, "").
		WantMessage("No auth engine at none/")

	root.Post("sys/mounts/auth/token/tune", `{"default_lease_ttl":"1h","max_lease_ttl":"8760h"}`).WantStatus(204)
	root.Get("sys/auth/token/tune").WantStatus(200).WantBodyContains(`"max_lease_ttl":31536000`)
	root.Post("auth/token/create", `{"policies":["default"]}`).WantStatus(200).WantBodyContains(`"lease_duration":3600`)
	root.Post("auth/token/create", `{"policies":["default"],"ttl":"9000h"}`).
		WantStatus(200).
		WantBodyContains(`"lease_duration":31536000`)
	admin := root.TokenWithPolicy("admin", `path "sys/*" { capabilities = ["read", "update", "delete"] }`)
	root.As(admin).Post("sys/auth/ci", `{"type":"approle"}`).
		WantError(403, wire.PermissionDenied, "").
		WantMessage("needs sudo")
	root.As(admin).Post("sys/auth/approle", `{"type":"approle"}`).
		WantError(400, wire.BadRequest, "").
		WantMessage("already in use")
	root.As(admin).Delete("sys/auth/approle").WantError(403, wire.PermissionDenied, "").WantMessage("needs sudo")
	root.As(admin).Post("sys/auth/approle/tune", `{"max_lease_ttl":"1h"}`).
		WantError(403, wire.PermissionDenied, "").
		WantMessage("needs sudo")
	root.As(admin).Post("sys/auth/approle/tune", `{"max_lease_ttl":"768h"}`).WantStatus(204)
	root.As(admin).Post("sys/mounts/auth/approle/tune", `{"max_lease_ttl":"1h"}`).WantStatus(204)
	root.As(admin).Post("sys/remount", `{"from":"a/b","to":"c"}`).
		WantError(403, wire.PermissionDenied, "").
		WantMessage("permission denied")
	root.As(admin).Delete("sys/mounts/a/b?grace=1h").WantError(403, wire.PermissionDenied, "").WantMessage("needs sudo")
	root.As(admin).Delete("sys/deleted-mounts/x").
		WantError(403, wire.PermissionDenied, "").
		WantMessage("permission denied")
	root.As(admin).Post("sys/deleted-mounts/x/undelete", nil).
		WantError(403, wire.PermissionDenied, "").
		WantMessage("permission denied")
}

// Keys with one name are different keys on different mounts, and a policy reaches only its own.
func TestMountsAreSeparate(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	for _, mount := range []string{"transit/eu", "sops"} {
		root.Post("sys/mounts/"+mount, `{"type":"transit"}`).WantStatus(204)
		root.Post(mount+"/keys/k", nil).WantStatus(200)
	}

	ciphertext := root.Post("sops/encrypt/k", `{"plaintext":"aGk="}`).WantStatus(200).Data()["ciphertext"]
	sealed := fmt.Sprintf(`{"ciphertext":%q}`, ciphertext)
	eu := root.As(root.TokenWithPolicy("eu", `path "transit/eu/*" { capabilities = ["update", "list"] }`))
	eu.Post("transit/eu/decrypt/k", sealed).WantError(400, wire.BadCiphertext, "").WantMessage("invalid ciphertext")
	eu.List("transit/eu/keys").WantStatus(200).WantBodyContains(`["k"]`)
	eu.Post("sops/decrypt/k", sealed).WantError(403, wire.PermissionDenied, "")
	root.List("transit/keys").WantError(404, wire.NotFound, "")
	root.Post("sys/quotas/rate-limit/q", `{"path":"sops/","rate":100}`).WantStatus(204)
	root.Post("sys/remount", `{"from":"sops/","to":"transit/eu"}`).
		WantError(400, wire.BadRequest, "").
		WantMessage("already in use")
	root.Post("sys/remount", `{"from":"sops","to":"sops"}`).
		WantError(400, wire.BadRequest, "").
		WantMessage("already in use")
	root.Post("sys/remount", `{"from":"sops","to":"auth/sops"}`).
		WantError(400, wire.BadRequest, "").
		WantMessage("cannot remount between")
	root.Post("sys/remount", `{"from":"none","to":"x"}`).
		WantError(400, wire.BadRequest, "").
		WantMessage("no matching mount")
	root.Post("sys/remount", `{"from":"sops"}`).WantError(400, wire.BadRequest, "").WantMessage("must be specified")
	root.Post("sys/remount", `{"from":"sops","to":"a/../b"}`).
		WantError(400, wire.BadRequest, "").
		WantMessage("each part")
	root.Post("sys/remount", `{"from":"auth/token","to":"auth/x"}`).
		WantError(400, wire.Unsupported, "").
		WantMessage("cannot be disabled or moved")
	root.Get("sys/remount/status/none").WantError(404, wire.NotFound, "")
	id := root.Post("sys/remount", `{"from":"sops/","to":"team/a"}`).WantStatus(200).Data()["migration_id"]
	root.Get(fmt.Sprint("sys/remount/status/", id)).
		WantStatus(200).
		WantBodyContains(`{"source_mount":"sops/","target_mount":"team/a/","status":"success"}`)
	root.Post("sops/decrypt/k", sealed).WantError(404, wire.UnsupportedPath, "")
	root.Post("team/a/decrypt/k", sealed).WantStatus(200).WantBodyContains("aGk=")
	root.Get("sys/quotas/rate-limit/q").WantStatus(200).WantBodyContains(`"path":"team/a/"`)
	root.Get("sys/metrics").WantStatus(200).WantBodyContains(`signet_mount_keys{mount="team/a"} 1`)
	root.Get("sys/metrics").WantStatus(200).WantBodyContains(`signet_mount_requests_total{mount="team/a"} 2`)
	root.Get("sys/audit/count?key=k&outcome=ok&operation=transit/decrypt&by=mount").
		WantStatus(200).
		WantBodyContains(`"values":["team/a"]`)
	root.Get("sys/audit/search?key=transit/eu/k&outcome=refused").
		WantStatus(200).
		WantBodyContains(`transit/eu/decrypt/k`)
	root.Get("sys/audit/search?key=transit/eu/k&outcome=ok&operation=transit/decrypt").
		WantStatus(200).
		WantBodyContains(`"records":[]`)
	root.Get("sys/audit/inventory").WantStatus(200).WantBodyContains(`"former_name":"sops/k"`)
	root.Post("sys/audit-hash", `{"key":"k","input":"aGk="}`).
		WantError(400, wire.BadRequest, "").
		WantMessage("name the mount")
	root.Post("sys/audit-hash", `{"key":"k","mount":"team/a","input":"aGk="}`).
		WantStatus(200).
		WantBodyContains("hmac-sha256")
}

// A new mount at the path of a deleted one has none of its keys.
func TestDeletedMountGivesBackNothing(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	for _, mount := range []string{"team/eu", "transit"} {
		root.Post("sys/mounts/"+mount, `{"type":"transit"}`).WantStatus(204)
		accessor := root.Get("sys/mounts/" + mount).WantStatus(200).Data()["accessor"].(string)
		for _, name := range []string{"k", "earlier"} {
			root.Post(mount+"/keys/"+name, nil).WantStatus(200)
		}
		ciphertext := root.Post(mount+"/encrypt/k", `{"plaintext":"aGk="}`).WantStatus(200).Data()["ciphertext"]
		sealed := fmt.Sprintf(`{"ciphertext":%q}`, ciphertext)
		root.Post(mount+"/keys/earlier/config", `{"deletion_allowed":true}`).WantStatus(200)
		root.Delete(mount + "/keys/earlier").WantStatus(204)
		// k does not allow its deletion, so it still gets a week.
		root.Post(mount+"/config/keys", `{"deletion_grace_period":0}`).WantStatus(200)
		root.Delete("sys/mounts/" + mount).WantStatus(204)
		root.Get(mount + "/keys/k").WantStatus(404)
		root.Get("sys/deleted-mounts").WantStatus(200).WantBodyContains(accessor)

		root.Post("sys/mounts/"+mount, `{"type":"transit"}`).WantStatus(204)
		root.List(mount+"/keys?deleted=true").WantError(404, wire.NotFound, "")
		root.Post(mount+"/keys/k/undelete", nil).WantError(400, wire.KeyNotFound, "").WantMessage("not found")
		root.Post(mount+"/keys/k", nil).WantStatus(200).WantBodyContains(`"latest_version":1`)
		root.Post(mount+"/decrypt/k", sealed).WantError(400, wire.BadCiphertext, "").WantMessage("invalid ciphertext")

		root.Post("sys/deleted-mounts/"+accessor+"/undelete", nil).
			WantError(400, wire.BadRequest, "").
			WantMessage("give the mount another path")
		root.Post("sys/deleted-mounts/"+accessor+"/undelete", `{"path":"auth/x"}`).
			WantError(400, wire.BadRequest, "").
			WantMessage("reserved")
		root.Post("sys/deleted-mounts/"+accessor+"/undelete", `{"path":"back"}`).WantStatus(204)
		root.Post("back/decrypt/k", sealed).WantStatus(200).WantBodyContains("aGk=")
		root.List("back/keys").WantStatus(200).WantBodyContains(`["k"]`)

		root.Delete("sys/mounts/back").WantStatus(204)
		root.Delete("sys/mounts/back?grace=0").
			WantError(400, wire.BadRequest, "").
			WantMessage("sys/deleted-mounts/" + accessor)
		root.Delete("sys/deleted-mounts/" + accessor).WantStatus(204)
		root.Post("sys/deleted-mounts/"+accessor+"/undelete", nil).
			WantError(404, wire.NotFound, "").
			WantMessage("no deleted mount")
		root.Delete("sys/mounts/" + mount + "?grace=0").WantStatus(204)
		root.Get("sys/deleted-mounts").WantStatus(200).WantBodyContains(`"mounts":[]`)
	}

	root.Post("jwt/issuers/i", `{"issuer":"https://i.example"}`).WantStatus(200) // transit/ is always there
	root.Post("sys/mounts/transit", `{"type":"transit"}`).WantStatus(204)
	root.Delete("sys/mounts/transit").WantError(400, wire.Unsupported, "").WantMessage("keys of JWT issuers")
	root.Post("sys/remount", `{"from":"transit","to":"x"}`).
		WantError(400, wire.Unsupported, "").
		WantMessage("keys of JWT issuers")
}

func TestLongNamesAreNotTakenForAShare(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	const mount, key = "AcmePayments/ProductionEurope", "CustomerCardNumbersPrimary"
	root.Post("sys/mounts/"+mount, `{"type":"transit"}`).WantStatus(204)
	root.Post(mount+"/keys/"+key, nil).WantStatus(200)
	root.Post(mount+"/encrypt/"+key, `{"plaintext":"aGk="}`).WantStatus(200)
	root.Get("sys/audit/search?operation=transit/encrypt").WantStatus(200).WantBodyContains(mount + "/encrypt/" + key)
}

// One share in 64 ends in a slash, which a path loses.
func TestShareAsMountIsNotRepeated(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	share := strings.Repeat("AbC", 21)

	root.Get(share + "/keys/k").WantStatus(404).WantBodyOmits(share)
	root.Get("auth/" + share + "/role/r").WantStatus(404).WantBodyOmits(share)
	root.Post("sys/mounts/"+share+"/", `{"type":"transit"}`).WantStatus(400).WantBodyOmits(share)
	root.Post("sys/remount", `{"from":"`+share+`/","to":"other"}`).WantStatus(400).WantBodyOmits(share)
	root.Get("sys/audit/search").WantStatus(200).WantBodyOmits(share)
}

func TestAppRoleOnAnyPath(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Post("identity/applications/shop", nil).WantStatus(204)
	root.Post("sys/auth/team/ci", `{"type":"approle","config":{"default_lease_ttl":"10m","max_lease_ttl":"1h"}}`).
		WantStatus(204)
	logins := map[string]string{}
	for _, mount := range []string{"approle", "team/ci"} {
		role := "auth/" + mount + "/role/web"
		root.Post(role, `{"application":"shop"}`).WantStatus(204)
		roleID := root.Get(role + "/role-id").WantStatus(200).Data()["role_id"]
		secretID := root.Post(role+"/secret-id", nil).WantStatus(200).Data()["secret_id"]
		logins[mount] = fmt.Sprintf(`{"role_id":%q,"secret_id":%q}`, roleID, secretID)
	}

	ci := resttest.Decode[*wire.Auth](root.Anonymous().Post("auth/team/ci/login", logins["team/ci"]))
	builtIn := resttest.Decode[*wire.Auth](root.Anonymous().Post("auth/approle/login", logins["approle"]))
	alive := func(a *wire.Auth, status int) {
		t.Helper()
		root.As(a.ClientToken.Reveal()).Get("auth/token/lookup-self").WantStatus(status)
	}
	resttest.WantEqual(t, "lease_duration", ci.LeaseDuration, 600)
	resttest.WantEqual(t, "role_name", ci.Metadata["role_name"], "web")
	root.Anonymous().Post("auth/approle/login", logins["team/ci"]).
		WantError(400, wire.InvalidCredentials, "").
		WantMessage("invalid role")
	root.Anonymous().Post("auth/team/ci/login", logins["approle"]).
		WantError(400, wire.InvalidCredentials, "").
		WantMessage("invalid role")
	root.As(ci.ClientToken.Reveal()).Get("auth/token/lookup-self").
		WantStatus(200).
		WantBodyContains(`"path":"auth/team/ci/login"`)
	root.As(ci.ClientToken.Reveal()).Post("auth/token/renew-self", `{"increment":"5h"}`).
		WantStatus(200).
		WantWarning("exceeded the effective max_ttl")
	root.List("auth/team/ci/role").WantStatus(200).WantBodyContains(`["web"]`)
	root.List("auth/approle/role").WantStatus(200).WantBodyContains(`["web"]`)
	root.Get("identity/applications/shop").WantStatus(200).WantBodyContains(`["team/ci/web","web"]`)
	root.Post("auth/approle/role/web/role-id", `{"role_id":"taken"}`).WantStatus(204)
	root.Post("auth/team/ci/role/web/role-id", `{"role_id":"taken"}`).
		WantError(400, wire.BadRequest, "role_id").
		WantMessage("unique across mounts")
	root.Post("auth/team/ci/role/web", `{"token_period":"2h"}`).
		WantError(400, wire.BadRequest, "token_period").
		WantMessage("at most 1h")
	root.Post("auth/none/role/web", nil).WantError(404, wire.UnsupportedPath, "").WantMessage("no auth method")
	root.Delete("auth/approle/role/web").WantStatus(204)
	root.As(ci.ClientToken.Reveal()).Post("auth/token/renew-self", nil).WantStatus(200) // it was another mount's role

	root.Post("sys/remount", `{"from":"auth/team/ci","to":"auth/ci"}`).WantStatus(200)
	alive(ci, 403)
	ci = resttest.Decode[*wire.Auth](root.Anonymous().Post("auth/ci/login", logins["team/ci"]))
	root.Delete("sys/auth/ci").WantStatus(204)
	alive(ci, 403)
	alive(builtIn, 200)
	root.Post("sys/auth/ci", `{"type":"approle"}`).WantStatus(204)
	root.Post("auth/ci/login", logins["team/ci"]).
		WantError(400, wire.InvalidCredentials, "").
		WantMessage("invalid role")
	root.List("auth/ci/role").WantError(404, wire.NotFound, "")
	root.Delete("sys/auth/approle").WantStatus(204)
	root.Post("auth/approle/role/web", nil).WantError(404, wire.UnsupportedPath, "").WantMessage("no auth method")
	root.Post("sys/auth/approle", `{"type":"approle"}`).WantStatus(204)
	root.Post("auth/approle/role/web", nil).WantStatus(204)
	alive(builtIn, 403)
}

func TestBatchTokensOfAnAuthMethod(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Post("sys/auth/ci", `{"type":"approle","config":{"token_type":"default-batch"}}`).WantStatus(204)

	for name, more := range map[string]string{
		"plain":   "",
		"service": `,"token_type":"service"`,
		"counted": `,"token_num_uses":3`,
	} {
		root.Post("auth/ci/role/"+name,
			`{"role_id":"`+name+`","bind_secret_id":false,"token_bound_cidrs":"0.0.0.0/0"`+more+`}`).
			WantStatus(204)
	}

	root.Anonymous().Post("auth/ci/login", `{"role_id":"service"}`).
		WantStatus(200).
		WantBodyContains(`"token_type":"service"`)
	root.Anonymous().Post("auth/ci/login", `{"role_id":"counted"}`).
		WantError(400, wire.BadRequest, "").
		WantMessage("don't support")

	batchLogin := func() *resttest.Client {
		t.Helper()
		client := root.As(root.Anonymous().Post("auth/ci/login", `{"role_id":"plain"}`).Token())
		client.Get("auth/token/lookup-self").WantStatus(200).WantValue("data.type", "batch")
		return client
	}

	beforeMove := batchLogin()
	root.Post("sys/remount", `{"from":"auth/ci","to":"auth/cd"}`).WantStatus(200)
	root.Post("sys/remount", `{"from":"auth/cd","to":"auth/ci"}`).WantStatus(200)
	beforeMove.Get("auth/token/lookup-self").WantStatus(403)

	beforeDelete := batchLogin()
	root.Delete("sys/auth/ci").WantStatus(204)
	root.Post("sys/auth/ci", `{"type":"approle"}`).WantStatus(204)
	beforeDelete.Get("auth/token/lookup-self").WantStatus(403)
}

// Setup scripts written for Vault list, tune and enable mounts. This test checks Signet's responses
// to those requests.
func TestMountsSupportVaultSetupScripts(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	for path, want := range map[string]string{
		"sys/mounts": "sys/ transit/",
		"sys/auth":   "approle/ token/",
		"sys/audit":  "file/",
	} {
		resp := root.Get(path)
		var response map[string]json.RawMessage
		var data map[string]wire.Mount
		if err := json.Unmarshal(resp.Body.Bytes(), &response); err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal(response["data"], &data); err != nil {
			t.Fatal(err)
		}
		for mount := range strings.FieldsSeq(want) {
			if mount != "sys/" {
				resp.WantEqual("the type of "+mount, data[mount].Type, strings.TrimSuffix(mount, "/"))
			}
			if response[mount] == nil {
				resp.Errorf("want %s at the top level too", mount)
			}
		}
		if len(response["request_id"]) < 10 {
			resp.Errorf("want a request_id")
		}
		resp.WantEqual("warnings", string(response["warnings"]), "null")
	}

	root.Get("sys/mounts/transit").WantStatus(200)
	root.Get("sys/mounts/none").WantError(404, wire.UnsupportedPath, "").WantMessage("No secret engine mount at none/")
	root.Get("sys/mounts/transit/tune").WantStatus(200)
	root.Get("sys/auth/approle/tune").WantStatus(200)
	root.Get("sys/auth/none/tune").WantError(404, wire.UnsupportedPath, "").WantMessage("No auth engine at none/")
	root.Post("sys/rotate/keyring", nil).WantStatus(204)
	root.Get("sys/quotas/config").WantStatus(200)
	root.Post("sys/quotas/config", `{"enable_rate_limit_audit_logging":false,"rate_limit_exempt_paths":[]}`).
		WantStatus(204)
	root.Post("sys/quotas/config", `{"enable_rate_limit_audit_logging":true}`).
		WantError(400, wire.Unsupported, "enable_rate_limit_audit_logging").
		WantMessage("auditing every rate-limited request")
	root.Post("sys/quotas/config", `{"enable_rate_limit_response_headers":true}`).
		WantError(400, wire.Unsupported, "enable_rate_limit_response_headers").
		WantMessage("Retry-After")
	root.Post("sys/quotas/config", `{"rate_limit_exempt_paths":["sys/health"]}`).
		WantError(400, wire.Unsupported, "rate_limit_exempt_paths").
		WantMessage("exempt")
}

func TestMountNearMisses(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Post("sys/mounts/eu",
		`{"type":"transit","config":{"options":null,"default_lease_ttl":"0s","max_lease_ttl":"0s",`+
			`"force_no_cache":false},"options":null}`).
		WantStatus(204).
		WantNoWarnings()
	root.Post("sys/mounts/eu/tune", `{"max_lease_ttl":"1h"}`).
		WantStatus(204).
		WantWarning("max_lease_ttl is stored but has no effect")
	root.Post("sys/mounts/eu/tune", `{"force_no_cache":true}`).WantStatus(204).WantWarning("ignored force_no_cache")
	root.Post("sys/mounts/us", `{"type":"transit","config":{"description":"x"}}`).
		WantStatus(204).
		WantWarning("inside config")
	root.Post("sys/mounts/tune/eu", `{"description":"x"}`).
		WantError(400, wire.BadRequest, "type").
		WantMessage("sys/mounts/PATH/tune")
	root.Post("sys/mounts/eu/west", `{"type":"transit"}`).
		WantError(400, wire.BadRequest, "").
		WantMessage("one mount can't be inside another")
	root.Post("sys/mounts/x", `{"type":"approle"}`).
		WantError(400, wire.Unsupported, "type").
		WantMessage("enable it at sys/auth/PATH")
	root.Post("sys/auth/x", `{"type":"transit"}`).
		WantError(400, wire.Unsupported, "type").
		WantMessage("enable it at sys/mounts/PATH")
	root.Get("sys/mounts/approle/tune").
		WantError(404, wire.UnsupportedPath, "").
		WantMessage("managed at sys/auth/approle")
	root.Get("sys/auth/auth/approle").
		WantError(404, wire.UnsupportedPath, "").
		WantMessage("managed at sys/auth/approle")
	root.Post("sys/auth/eu/tune", "{}").WantError(404, wire.UnsupportedPath, "").WantMessage("managed at sys/mounts/eu")
	root.Delete("sys/mounts/approle").WantStatus(204).WantWarning("nothing was disabled")
	root.Delete("sys/mounts/none").WantStatus(204).WantNoWarnings()
	root.Post("sys/remount", `{"from":"approle","to":"ci"}`).
		WantError(400, wire.BadRequest, "").
		WantMessage("auth/approle/ is an auth method")
	root.Post("sys/remount", `{"from":"eu","to":"e\u200bu"}`).
		WantError(400, wire.BadRequest, "").
		WantMessage("character 2 is U+200B")
	root.Post("sys/deleted-mounts/eu/undelete", nil).
		WantError(404, wire.NotFound, "").
		WantMessage("instead of its path")
}

func TestRestoreNamesUndeleteAsTheRemedy(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	const snapshot = "/v1/sys/storage/raft/snapshot"
	root.Post("sys/mounts/eu", `{"type":"transit"}`).WantStatus(204)

	for _, key := range []string{"eu/keys/k", "transit/keys/web"} {
		root.Post(key, nil).WantStatus(200)
		root.Post(key+"/config", `{"deletion_allowed":true}`).WantStatus(200)
	}

	root.Post("jwt/issuers/acme", `{"issuer":"https://acme.example","deletion_allowed":true}`).WantStatus(200)
	backup := root.Get(snapshot).Body.String()
	root.Post(snapshot+"?dry_run=true", backup).WantStatus(200).WantBodyOmits("undelete")

	for _, path := range []string{"sys/mounts/eu", "transit/keys/web", "jwt/issuers/acme"} {
		root.Delete(path).WantOK()
	}

	for _, query := range []string{"?dry_run=true", ""} {
		got := root.Post(snapshot+query, backup)
		for _, want := range []string{
			"keys: web; use 'signet key undelete'", "issuers: acme; use 'signet issuer undelete'",
			"engines: eu/ (transit_",
		} {
			got.WantWarning(want)
		}
	}
}

func TestMovesAndUndeletesWarnOfWhatStaysBehind(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Post("sys/mounts/team/a", `{"type":"transit"}`).WantStatus(204)

	for _, key := range []string{"k", "earlier"} {
		root.Post("team/a/keys/"+key, nil).WantStatus(200)
	}

	for name, path := range map[string]string{
		"all":    "",
		"glob":   "team*",
		"parent": "team",
		"own":    "team/a",
		"sign":   "team/a/sign/*",
		"other":  "team/ab",
	} {
		root.Post("sys/quotas/rate-limit/"+name, `{"rate":1000,"path":"`+path+`"}`).WantOK()
	}

	wantLimits := func(path, body string, status int, want ...string) *resttest.Response {
		t.Helper()
		resp := root.Post(path, body)
		warnings := fmt.Sprint(resp.Header().Values(wire.HeaderWarning), resp.Body)
		var got []string
		for _, m := range regexp.MustCompile(`the rate limit (\w+) still applies`).FindAllStringSubmatch(warnings, -1) {
			got = append(got, m[1])
		}
		resp.WantStatus(status)
		if !slices.Equal(got, want) {
			resp.Errorf("the warnings name the rate limits %v, want %v", got, want)
		}
		return resp
	}

	wantLimits("sys/remount", `{"from":"team/a","to":"team/b"}`, 200)
	wantLimits("sys/remount", `{"from":"team/b","to":"eu"}`, 200, "glob", "parent")

	accessor := root.Get("sys/mounts/eu").WantStatus(200).Data()["accessor"]
	undelete := fmt.Sprint("sys/deleted-mounts/", accessor, "/undelete")
	root.Delete("sys/mounts/eu").WantStatus(204)
	wantLimits(undelete, "", 204).WantNoWarnings()
	root.Post("eu/keys/earlier/config", `{"deletion_allowed":true}`).WantStatus(200)
	root.Delete("eu/keys/earlier").WantStatus(204)
	root.Delete("sys/mounts/eu").WantStatus(204)
	root.Post("sys/mounts/eu", `{"type":"transit"}`).WantStatus(204)
	wantLimits(undelete, `{"path":"back"}`, 204, "own", "sign").WantWarning("stay deleted (1, such as earlier")
}
