package apitest_test

import (
	"net/url"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/apitest"
)

// prepareIssuer creates the issuer or profile that a JWT write route needs, under the given name.
// It returns a valid request body, or false if it does not know the route.
func prepareIssuer(t *testing.T, n *apitest.Node, r tableRoute, name string, deleting bool) (body any, known bool) {
	t.Helper()
	settings := object{"issuer": "https://" + name + ".example", "deletion_allowed": true}
	switch strings.TrimPrefix(r.pattern, "jwt/issuers/{issuer}") {
	case "":
		if deleting {
			n.Must("jwt/issuers/"+name, settings)
		}
		return settings, true
	case "/undelete":
		n.Must("jwt/issuers/"+name, settings)
		wantStatus(t, n.Do("DELETE", "jwt/issuers/"+name, n.Root(), nil), 204)
		return nil, true
	case "/profiles/{profile}":
		n.Must("jwt/issuers/"+name, settings)
		if deleting {
			n.Must("jwt/issuers/"+name+"/profiles/"+name, object{})
		}
		return object{"ttl": "5m"}, true
	case "/clients/{client}", "jwt/grant/{issuer}/{profile}", "jwt/grant/{issuer}":
		n.Must("jwt/issuers/"+name, settings)
		n.Must("jwt/issuers/"+name+"/profiles/"+name, object{})
		sampleGrant(n, name, name, name)
		return map[string]object{
			"jwt/clients/write": sampleClient(name), "jwt/grant": sampleLogin(name), "jwt/grant/replace": {"client_id": name, "sub": "user:2", "scope": ""},
		}[r.action], true
	case "/state":
		n.Must("jwt/issuers/"+name, settings)
		return object{"version": 1, "state": "suspended", "reason": "a test"}, true
	case "jwt/rotate/{issuer}":
		n.Must("jwt/issuers/"+name, settings)
		return nil, true
	case "jwt/rotation/{issuer}/cancel":
		n.Must("jwt/issuers/"+name, settings)
		n.Must("jwt/rotate/"+name, nil)
		return nil, true
	case "/versions/{version}":
		n.Must("jwt/issuers/"+name, object{"outbound": true})
		return object{"kid": "K1", "self_sign": object{}}, true
	case "jwt/rotation/{issuer}/activate":
		n.Must("jwt/issuers/"+name, object{"outbound": true})
		n.Must("jwt/rotate/"+name, nil)
		return nil, true
	case "jwt/compromise/{issuer}":
		return object{"kid": versionOf(n.Must("jwt/issuers/"+name, settings), 0)["kid"]}, true
	}
	if r.pattern == "jwt/revoke/{issuer}" {
		n.Must("jwt/issuers/"+name, settings)
		return object{"sub": "user:1"}, true
	}
	return nil, false
}

// sampleClient returns a public client.
func sampleClient(profile string) object {
	return object{
		"grant_types": []string{"authorization_code", "refresh_token"}, "profiles": []string{profile}, "redirect_uris": []string{"https://shop.example/cb"},
		"token_endpoint_auth_method": "none", "dpop_bound_access_tokens": false,
	}
}

func sampleLogin(client string) object {
	return object{"client_id": client, "sub": "user:2", "aud": "api://fixture"}
}

func sampleRefresh(client, token string) url.Values {
	return url.Values{"grant_type": {"refresh_token"}, "client_id": {client}, "refresh_token": {token}}
}

// sampleGrant writes an application and its client, and returns the response to a login there.
// That is an error if the cluster does not support grants yet.
func sampleGrant(n *apitest.Node, issuer, profile, client string) apitest.Reply {
	n.Must("identity/applications/"+client, nil)
	n.DoRetrying("POST", "jwt/issuers/"+issuer+"/clients/"+client, n.Root(), sampleClient(profile))
	return n.DoRetrying("POST", "jwt/grant/"+issuer+"/"+profile, n.Root(), sampleLogin(client))
}
