package api

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

// data returns the data of a response, without the named fields.
func (a answer) data(without ...string) fields {
	a.t.Helper()
	var envelope struct{ Data fields }
	if err := json.Unmarshal(a.ok().Body.Bytes(), &envelope); err != nil {
		a.t.Fatal(err)
	}
	for _, name := range without {
		delete(envelope.Data, name)
	}
	return envelope.Data
}

// warns checks that a request succeeded with a warning that has the given text.
func (a answer) warns(text string) answer {
	a.t.Helper()
	if !says(a.t, a.ok().text("warnings"), text) {
		a.t.Errorf("no warning with %q: %s", text, a.Body)
	}
	return a
}

func TestWhatIsReadCanBeWrittenBack(t *testing.T) {
	t.Parallel()
	recipient := fields{"kty": "EC", "crv": "P-256", "kid": "reader", "x": "f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU", "y": "x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"}
	for name, c := range map[string]struct {
		path     string
		settings fields
	}{
		"issuer": {"jwt/issuers/rich", fields{
			"issuer": "https://rich.example/", "alg": "ES384", "jwks_uri": "https://cdn.example/keys", "jwks_max_age": "1m", "leeway": 0,
			"rotation": fields{"period": "30d", "lead_time": "1h"}, "deletion_allowed": true, "authorization_endpoint": "https://login.example/in",
		}},
		"plain issuer":  {"jwt/issuers/plain", fields{"issuer": "https://plain.example"}},
		"HMAC issuer":   {"jwt/issuers/mac", fields{"issuer": "https://mac.example", "alg": "HS512"}},
		"ML-DSA issuer": {"jwt/issuers/pq", fields{"issuer": "https://pq.example", "alg": "ML-DSA-44"}},
		"profile": {"jwt/issuers/acme/profiles/rich", fields{
			"typ": "JWT", "ttl": "5m", "max_ttl": "2h", "max_nbf": "1m", "max_token_bytes": 4096, "audience": []string{"a", "b"}, "subject": "^user:<",
			"scopes": []string{"x"}, "audit_claims": []string{"tenant"}, "encrypt": fields{"recipient": recipient, "alg": "ECDH-ES", "enc": "A256GCM"},
			"claims": fields{
				"forced": fields{"tenant": "{{application.name}}", "n": 1.5}, "required": []string{"tenant"}, "allowed": []string{},
				"forbidden": []string{"admin"}, "schema": fields{"type": "object"},
			},
		}},
		"plain profile":         {"jwt/issuers/acme/profiles/plain", fields{}},
		"client":                {clientsAt + "web", secretClient().with(fields{"token_endpoint_auth_method": "client_secret_post"})},
		"client with no secret": {clientsAt + "shop", publicClient()},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p, fresh := newProvider(t), newProvider(t)
			p.must(c.path, c.settings)
			same := func(in *provider, want answer, without ...string) {
				t.Helper()
				got, _ := json.Marshal(in.root("GET", c.path, nil).data(without...))
				if first, _ := json.Marshal(want.data(without...)); string(got) != string(first) {
					t.Errorf("the second read is\n%s, the first\n%s", got, first)
				}
			}
			first := p.root("GET", c.path, nil)
			if text := p.must(c.path, first.data()).text("warnings"); strings.Contains(text, "read-only") || strings.Contains(text, "replaced") {
				t.Errorf("an unchanged document got the warning %s", text)
			}
			p.must(c.path, p.must(c.path, first.data()).data())                                 // the response to a write
			p.send("PUT", "/v1/"+c.path, first.Body.String(), wire.HeaderToken, rootToken).ok() // with its envelope
			same(p, first, "update_time")

			fresh.must(c.path, first.data()).warns("read-only")
			same(fresh, first, "creation_time", "update_time", "versions")

			p.must(c.path, p.root("GET", c.path, nil).data().with(fields{"name": "other"})).warns("differ from what is stored: name")
			p.root("PUT", c.path, first.data().with(fields{"nmae": "other"})).refused(400, wire.UnknownField, "/nmae")
		})
	}
}

func TestEditedDocuments(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	const issuerAt, profileAt = "jwt/issuers/acme", "jwt/issuers/acme/profiles/access"
	issuer, profile := p.root("GET", issuerAt, nil).data(), p.root("GET", profileAt, nil).data()
	p.must(issuerAt, issuer.with(fields{"active_version": 2})).warns("stored: active_version]").has("data.active_version", "1")
	p.must(issuerAt, issuer.with(fields{"leeway": 5})).has("data.leeway", "5", "warnings", "")
	p.root("PUT", issuerAt, issuer.with(fields{"alg": "EdDSA"})).refused(400, wire.BadRequest, "alg | 'alg' cannot be changed")
	p.root("PUT", profileAt, profile.with(fields{"ttl": 60})).refused(400, wire.BadRequest, "both inside and outside 'profile'")
	p.root("PUT", profileAt, profile.with(fields{"profile": fields{"tll": 60}})).refused(400, wire.UnknownField, "/profile/tll")
	p.must(profileAt+"2", profile).has("data.name", "access2", "data.profile.audience", "[api://orders]").warns("ignored: creation_time, issuer, name, update_time")
	p.send("PUT", "/v1/"+profileAt, `{"name":"a","ttl":1,"ttl":2}`, wire.HeaderToken, rootToken).refused(400, wire.InvalidJSON, "twice")

	// A caller who may not read learns nothing from the warning.
	p.policy("writer", `path "jwt/issuers/*" { capabilities = ["update"] }`)
	token := p.must("auth/token/create", fields{"policies": []string{"writer"}}).text("auth.client_token")
	p.send("PUT", "/v1/"+profileAt, `{"name":"access"}`, wire.HeaderToken, token).warns("were ignored: name")
}
