package api_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
)

// credentials writes a role at an AppRole mount, and returns its role id and a secret id.
func credentials(root *resttest.Client, mount, role, settings string) (roleID, secretID string) {
	root.T.Helper()
	path := mount + "/role/" + role
	root.Post(path, settings).WantStatus(204)
	return root.Get(path + "/role-id").WantStatus(200).Data()["role_id"].(string),
		root.Post(path+"/secret-id", nil).WantStatus(200).Data()["secret_id"].(string)
}

func loginBody(roleID, secretID string) string {
	return fmt.Sprintf(`{"role_id":%q,"secret_id":%q}`, roleID, secretID)
}

func TestRevokingTokensByPath(t *testing.T) {
	root := resttest.Start(t)

	root.WritePolicy("parent", `path "auth/token/create" { capabilities = ["update"] }`)
	root.Post("sys/auth/approle2/eu", `{"type":"approle"}`).WantStatus(204)
	root.Post("auth/token/roles/ci", `{"path_suffix":"v1"}`).WantStatus(204)
	root.Post("auth/token/roles/ci2", `{}`).WantStatus(204)
	web := loginBody(credentials(root, "auth/approle", "web", `{"token_policies":"parent"}`))
	job := loginBody(credentials(root, "auth/approle", "job", `{"token_type":"batch"}`))
	eu := loginBody(credentials(root, "auth/approle2/eu", "job", `{"token_type":"batch"}`))
	const plain = `{"policies":"default"}`
	const logins = "login child batch-child batch"
	const created = "child role role2 created"

	for path, ended := range map[string]string{
		"leases/revoke-prefix/auth/approle/login":       logins,
		"leases/revoke-force/auth/approle/":             logins,
		"revoke-prefix/auth/approle2":                   "eu",
		"revoke-force/auth/approle2/eu/login":           "eu",
		"leases/revoke-prefix/auth/appr":                "",
		"leases/revoke-prefix/auth/token/create":        created,
		"leases/revoke-prefix/auth/token/create/ci":     "role",
		"leases/revoke-prefix/auth/token/create-orphan": "orphan",
		"leases/revoke-prefix/auth":                     logins + " eu orphan " + created,
	} {
		login := root.Anonymous().Post("auth/approle/login", web).Token()
		tokens := map[string]string{
			"root":        resttest.RootToken,
			"login":       login,
			"child":       root.As(login).CreateToken(plain),
			"batch-child": root.As(login).CreateToken(`{"type":"batch"}`),
			"batch":       root.Anonymous().Post("auth/approle/login", job).Token(),
			"eu":          root.Anonymous().Post("auth/approle2/eu/login", eu).Token(),
			"created":     root.CreateToken(plain), "orphan": root.Post("auth/token/create-orphan", plain).Token(),
			"role":  root.Post("auth/token/create/ci", plain).Token(),
			"role2": root.Post("auth/token/create/ci2", plain).Token(),
		}
		root.Put("sys/"+path, `{"sync":false}`).WantStatus(200).WantBodyContains(`"tokens":`)
		for name, token := range tokens {
			gone := root.As(token).Get("auth/token/lookup-self").Code == 403
			if gone != slices.Contains(strings.Fields(ended), name) {
				t.Errorf("%s: the token %q has ended: %v", path, name, gone)
			}
		}
		root.As(root.Anonymous().Post("auth/approle/login", job).Token()).Get("auth/token/lookup-self").WantStatus(200)
	}
}

func TestRevokingByPathSaysWhatItDid(t *testing.T) {
	root := resttest.Start(t)
	const revoke = "sys/leases/revoke-prefix/"
	root.WritePolicy("plain", `path "sys/leases/*" { capabilities = ["update"] }`)
	root.WritePolicy("incident", `path "sys/leases/revoke-prefix/auth/approle/*" { capabilities = ["update", "sudo"] }`)
	caller := root.Anonymous().Post("auth/approle/login",
		loginBody(credentials(root, "auth/approle", "web", `{"token_policies":"incident"}`))).Token()
	root.As(root.CreateToken(`{"policies":"plain"}`)).Put(revoke+"auth/approle/login", nil).
		WantError(403, wire.PermissionDenied, "")
	root.As(caller).Put(revoke+"auth/token/create", nil).WantError(403, wire.PermissionDenied, "")
	root.As(caller).Put(revoke+"auth/approle/login", nil).
		WantStatus(200).
		WantWarning("the token that you used for this request was revoked too")
	root.Get("sys/audit/search?operation=auth/token/revoke-prefix").WantStatus(200).WantBodyContains(`\"tokens\":\"1\"`)
	root.Put(revoke+"auth/approle/login", nil).WantStatus(200).WantWarning("no service tokens to revoke")
	root.Put(revoke+"auth/token/create/ci", nil).
		WantStatus(200).
		WantWarning("batch tokens that were created at this path stay valid")
	root.Put(revoke+"auth/aprole/login", nil).WantStatus(200).WantWarning("no auth method is enabled")

	for _, path := range []string{
		"approle/login", "auth/approle/role/web", "auth/approle/log", "auth/token/creat", "transit",
	} {
		root.Put(revoke+path, nil).WantError(400, wire.BadRequest, "").WantMessage("auth/MOUNT/login")
	}

	root.Put(revoke+"auth/token/root", nil).
		WantError(400, wire.BadRequest, "").
		WantMessage("from init or generate-root")
	root.Put(revoke+caller, nil).WantError(400, wire.BadRequest, "").WantMessage("looks like a token")
}
