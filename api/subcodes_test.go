package api

import (
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

// The SDK, the CLI, and the console act on these subcodes.
func TestSubcodes(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	const subcodes = "warning_subcodes"
	revoke := func(path string, body fields) answer {
		return p.root("POST", "auth/token/"+path, body, "User-Agent", "signet-client").ok()
	}
	created := p.must("auth/token/create", fields{"policies": "web"}).has(subcodes, "")
	token, accessor := created.text("auth.client_token"), created.text("auth.accessor")
	revoke("revoke", fields{"token": token}).has(subcodes, "")
	revoke("revoke", fields{"token": token}).has(subcodes, "[already_revoked]")
	revoke("revoke", fields{"token": token[:20]}).has(subcodes, "[no_such_token]")
	p.must("auth/token/revoke-accessor", fields{"accessor": accessor}).has(subcodes, "[no_such_token]")

	// The warnings before and after this one have no subcode, and must keep their places in the list.
	p.must(clientsAt+"web?typo=1", secretClient().with(fields{"profiles": []string{"access"}})).
		has(subcodes, "[ replaced ]")
	p.must("jwt/issuers/acme/profiles/stock", fields{"audience": []string{"api://stock"}}).has(subcodes, "[replaced]")
	const quota = "sys/quotas/rate-limit/q"
	p.must(quota, fields{"rate": 1000, "path": "transit/"})
	p.root("POST", quota, fields{"rate": 1000}, "User-Agent", "signet-client").has(subcodes, "[replaced]")

	p.policy("creator", `path "auth/token/create" { capabilities = ["update"] }`)
	creator := p.must("auth/token/create", fields{"policies": "creator"}).text("auth.client_token")
	create := func(body fields) answer { return p.root("POST", "auth/token/create", body, wire.HeaderToken, creator) }
	for field, value := range (fields{"no_parent": true, "period": "1h"}) {
		create(fields{field: value}).has("code", "bad_request", "field", field, "subcode", "needs_sudo")
	}
	create(fields{"period": "x"}).has("code", "bad_request", "subcode", "")
}
