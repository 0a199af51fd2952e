package api

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func newAuthTester(t *testing.T) wrapTester {
	t.Parallel()
	return wrapTester{t, newServer(t)}
}

// credentials writes a role at an AppRole mount, and returns its role id and a secret id.
func (t wrapTester) credentials(mount, role, settings string) (roleID, secretID string) {
	t.Helper()
	path := mount + "/role/" + role
	t.want(204, "", "POST "+path, rootToken, "", settings)
	return t.want(200, "", "GET "+path+"/role-id", rootToken, "", "").Data["role_id"].(string),
		t.want(200, "", "POST "+path+"/secret-id", rootToken, "", "").Data["secret_id"].(string)
}

func loginBody(roleID, secretID string) string {
	return fmt.Sprintf(`{"role_id":%q,"secret_id":%q}`, roleID, secretID)
}

func (t wrapTester) issue(path, caller, body string) string {
	t.Helper()
	return t.want(200, "", "POST "+path, caller, "", body).Auth["client_token"].(string)
}

func TestRevokingTokensByPath(t *testing.T) {
	w := newAuthTester(t)
	w.policy("parent", `path "auth/token/create" { capabilities = ["update"] }`)
	w.want(204, "", "POST sys/auth/approle2/eu", rootToken, "", `{"type":"approle"}`)
	w.want(204, "", "POST auth/token/roles/ci", rootToken, "", `{"path_suffix":"v1"}`)
	w.want(204, "", "POST auth/token/roles/ci2", rootToken, "", `{}`)
	web := loginBody(w.credentials("auth/approle", "web", `{"token_policies":"parent"}`))
	job := loginBody(w.credentials("auth/approle", "job", `{"token_type":"batch"}`))
	eu := loginBody(w.credentials("auth/approle2/eu", "job", `{"token_type":"batch"}`))
	const plain, logins, created = `{"policies":"default"}`, "login child batch-child batch", "child role role2 created"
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
		login := w.issue("auth/approle/login", "", web)
		tokens := map[string]string{
			"root": rootToken, "login": login, "child": w.token(login, plain), "batch-child": w.token(login, `{"type":"batch"}`),
			"batch": w.issue("auth/approle/login", "", job), "eu": w.issue("auth/approle2/eu/login", "", eu),
			"created": w.token(rootToken, plain), "orphan": w.issue("auth/token/create-orphan", rootToken, plain),
			"role": w.issue("auth/token/create/ci", rootToken, plain), "role2": w.issue("auth/token/create/ci2", rootToken, plain),
		}
		w.want(200, `"tokens":`, "PUT sys/"+path, rootToken, "", `{"sync":false}`)
		for name, token := range tokens {
			if gone := do(w.s, "GET", "/v1/auth/token/lookup-self", token, "").Code == 403; gone != slices.Contains(strings.Fields(ended), name) {
				t.Errorf("%s: the token %q has ended: %v", path, name, gone)
			}
		}
		w.want(200, "", "GET auth/token/lookup-self", w.issue("auth/approle/login", "", job), "", "")
	}
}

func TestRevokingByPathSaysWhatItDid(t *testing.T) {
	w := newAuthTester(t)
	const revoke = "PUT sys/leases/revoke-prefix/"
	w.policy("plain", `path "sys/leases/*" { capabilities = ["update"] }`)
	w.policy("incident", `path "sys/leases/revoke-prefix/auth/approle/*" { capabilities = ["update", "sudo"] }`)
	caller := w.issue("auth/approle/login", "", loginBody(w.credentials("auth/approle", "web", `{"token_policies":"incident"}`)))
	w.want(403, "", revoke+"auth/approle/login", w.token(rootToken, `{"policies":"plain"}`), "", "")
	w.want(403, "", revoke+"auth/token/create", caller, "", "")
	w.want(200, "the token that you used for this request was revoked too", revoke+"auth/approle/login", caller, "", "")
	w.want(200, `\"tokens\":\"1\"`, "GET sys/audit/search?operation=auth/token/revoke-prefix", rootToken, "", "")
	w.want(200, "no service tokens to revoke", revoke+"auth/approle/login", rootToken, "", "")
	w.want(200, "batch tokens that were created at this path stay valid", revoke+"auth/token/create/ci", rootToken, "", "")
	w.want(200, "no auth method is enabled", revoke+"auth/aprole/login", rootToken, "", "")
	for _, path := range []string{"approle/login", "auth/approle/role/web", "auth/approle/log", "auth/token/creat", "transit"} {
		w.want(400, "auth/MOUNT/login", revoke+path, rootToken, "", "")
	}
	w.want(400, "bad_request | from init or generate-root", revoke+"auth/token/root", rootToken, "", "")
	w.want(400, "bad_request | looks like a token", revoke+caller, rootToken, "", "")
}
