package api

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
)

const accessAt = "jwt/issuers/acme/profiles/access"

func TestProfileWriteNamesWhatItWidens(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	strict := ordersProfile().with(fields{"subject": "^user:", "claims": fields{"allowed": []string{}}})
	p.must(accessAt, strict).has("warnings", "")
	p.must(accessAt, strict).has("warnings", "")
	p.must(accessAt, fields{"ttl": "5m"}).says("warnings", "widens audience, subject, claims.allowed, and resets scopes").
		notes("widened", "audience subject claims.allowed").has("data.profile.subject", "")
}

func TestProfileUpdateKeepsTheOtherFields(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	p.encrypts("access", "box")
	merge := fields{"merge": true}
	p.must(accessAt, merge.with(fields{"subject": "^user:", "claims": fields{"allowed": []string{}}})).has("warnings", "").notes("merge", "true")
	p.must(accessAt, merge.with(fields{"ttl": "5m", "claims": fields{"forced": fields{"n": 9007199254740993}}})).has("warnings", "",
		"data.profile.ttl", "300", "data.profile.subject", "^user:", "data.profile.audience", "[api://orders]", "data.profile.claims.allowed", "[]",
		"data.profile.encrypt.transit_key", "box")
	for range 2 {
		p.root("PUT", accessAt, merge.with(fields{"clear": []string{"encrypt", "ttl"}}), wire.HeaderIdempotencyKey, "k").ok().
			has("data.profile.encrypt", "", "data.profile.ttl", "900", "data.profile.claims.forced.n", "9007199254740993")
	}
	p.must(accessAt, merge.with(fields{"clear": []string{"subject"}})).has("warnings", "[the update widens subject]")

	for text, body := range map[string]fields{
		"nothing to change": merge, "needs 'merge'": {"clear": []string{"ttl"}}, "clear | is not one of": merge.with(fields{"clear": []string{"scope"}}),
		"ttl | above max_ttl": merge.with(fields{"max_ttl": 1}), "ttl | both set and cleared": merge.with(fields{"ttl": 1, "clear": []string{"ttl"}}),
	} {
		p.root("PUT", accessAt, body).refused(400, wire.BadRequest, text).wroteNothing()
	}
	p.root("PUT", accessAt+"2", merge.with(fields{"ttl": 1})).refused(400, wire.ProfileNotFound, "")
	editor := p.must("auth/token/create", fields{"policies": []string{"editor"}}).text("auth.client_token")
	update := func(capabilities string) answer {
		p.policy("editor", `path "jwt/issuers/acme/profiles/*" { capabilities = [`+capabilities+`] }`)
		return p.send("PUT", "/v1/"+accessAt, `{"merge":true,"ttl":60}`, wire.HeaderToken, editor)
	}
	update(`"create", "read"`).refused(403, wire.PermissionDenied, "")
	update(`"update"`).refused(403, wire.PermissionDenied, "") // the response would show the stored profile
	update(`"update", "read"`).ok()
}

func TestClientWriteNamesWhatItDrops(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	p.must("auth/approle/role/next", fields{"application": "web"})
	p.must(clientsAt+"web", secretClient().with(fields{"redirect_uris": []string{callback + "2", callback}, "token_endpoint_auth_method": "client_secret_post"})).has("warnings", "")
	p.must(clientsAt+"web", secretClient().with(fields{"approle": "next"})).says("warnings", "settings: redirect_uris, approle]")
	p.must(clientsAt+"web", publicClient().with(fields{"grant_types": nil})).says("warnings", "settings: grant_types, profiles, token_endpoint_auth_method]")
}

func TestLoginNamesTheClaimsThatItChangesForOthers(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	as := func(sub, acr, org string) fields {
		return loginOf(sub).with(fields{"claims": fields{"acr": acr, "org_id": org, "role": "viewer"}})
	}
	p.must(consentAt, as("ann", "password", "blue")).has("warnings", "")
	p.must(consentAt, as("ann", "passkey", "blue")).has("warnings", "")
	second := p.must(consentAt, as("ann", "passkey", "green")).says("warnings", "to this client: org_id;").notes("changed_rights", "org_id")
	if text := second.text("warnings"); strings.Contains(text, "blue") || strings.Contains(text, "green") {
		t.Errorf("the warning has a value: %s", text)
	}
	p.must(consentAt, codeLoginOf("ann")).says("warnings", "to this client: org_id, role;")

	p.must("jwt/revoke/acme", fields{"sub": "ann"})
	p.must(consentAt, as("ann", "password", "blue")).has("warnings", "")

	p.meanwhile(audit.TypeIntent, "POST", consentAt, loginOf("bob"))
	p.must(consentAt, as("bob", "password", "blue")).says("warnings", "to this client: org_id, role;")
}
