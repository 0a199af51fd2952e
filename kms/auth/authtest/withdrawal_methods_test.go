package authtest

import (
	"crypto/x509"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/signet-kms/signet/test/harness/mockissuer"
	"github.com/signet-kms/signet/test/harness/testca"
)

// loginMethod has what TestWithdrawnAccessEnds needs to know about one type of auth method.
type loginMethod struct {
	roles string        // path of the roles below a mount
	setUp func(*holder) // writes the config and the role, and sets the holder's identity
	rows  []row
}

// identity is what a holder logs in with, and who vouches for it.
type identity struct {
	login        func() response
	config       object // of the mount, as it was first written
	certificates []*x509.Certificate

	secretID string
	jwt      string
	issuer   *mockissuer.Issuer
	client   *testca.Cert
}

func loginMethods() map[string]loginMethod {
	return map[string]loginMethod{
		"approle": appRoleMethod(), "jwt": jwtMethod(), "oidc": oidcMethod(), "kubernetes": kubernetesMethod(), "cert": certMethod(),
	}
}

// create writes the mount's config, if it has one, and the role with the given bindings.
func (h *holder) create(config, bindings object) {
	if h.config, h.role = config, merged(h.role, bindings); config != nil {
		h.writeConfig(nil)
	}
	h.writeRole(h.role)
}

func (h *holder) writeConfig(changes object) {
	h.must("POST", h.mount+"/config", merged(h.config, changes))
}

func setConfig(changes object) func(*holder) { return func(h *holder) { h.writeConfig(changes) } }

func (h *holder) logsInWith(body object) {
	h.login = func() response { return h.as("", h.mount+"/login", body) }
}

func appRoleMethod() loginMethod {
	const onlyAtLogin = "as in Vault, a role ID and a secret ID count only at the login: most secret IDs are used up or expire by design"
	return loginMethod{
		roles: "role",
		setUp: func(h *holder) {
			h.create(nil, nil)
			h.secretID = h.must("POST", h.rolePath+"/secret-id", object{}).Data["secret_id"].(string)
			h.logsInWith(object{"role_id": h.must("GET", h.rolePath+"/role-id", nil).Data["role_id"], "secret_id": h.secretID})
		},
		rows: []row{
			{
				way: narrowRole, name: "addresses", effect: endsLogins, change: setRole(object{"secret_id_bound_cidrs": "192.0.2.0/24"}),
				exception: onlyAtLogin, reverted: "an AppRole role admits nobody without a secret ID, so its settings revert as policies do",
			},
			{way: changeConfig, name: "role ID", effect: endsLogins, exception: onlyAtLogin, change: func(h *holder) {
				h.must("POST", h.rolePath+"/role-id", object{"role_id": "another-role-id"}) // the method has no config of its own
			}},
			{way: revokeCredential, name: "secret ID", effect: endsLogins, exception: onlyAtLogin, change: func(h *holder) {
				h.must("POST", h.rolePath+"/secret-id/destroy", object{"secret_id": h.secretID})
			}},
		},
	}
}

// externalRows returns the rows of every method that has a config and whose roles need no secret of Signet's.
func externalRows(own ...row) []row {
	return append(own,
		row{way: keepAccess, name: "same config again", change: setConfig(nil)},
		row{
			way: narrowRole, name: "addresses", effect: endsLogins, change: setRole(object{"token_bound_cidrs": "192.0.2.0/24"}),
			exception: "as in Vault, a token keeps the addresses of its login",
		},
	)
}

const redirectURI = "http://localhost:8250/oidc/callback"

// claimRows returns the rows that the roles of the types jwt and oidc share. Both bind the claim team.
func claimRows(own ...row) []row {
	binds := func(claims object) func(*holder) { return setRole(object{"bound_claims": claims}) }
	return externalRows(append(own,
		row{way: keepAccess, name: "another team removed", change: binds(object{"team": "shop"})},
		row{way: keepAccess, name: "new claim that matches", change: binds(object{"team": "shop", "site": "north"})},
		row{way: narrowRole, name: "team removed", effect: endsRenewals, change: binds(object{"team": "bank"})},
		row{way: narrowRole, name: "new claim", effect: endsRenewals, change: binds(object{"team": "shop", "site": "south"})},
		row{way: narrowRole, name: "missing claim", effect: endsRenewals, change: binds(object{"team": "shop", "level": 3})},
		row{way: narrowRole, name: "subject", effect: endsRenewals, change: setRole(object{"bound_subject": "another"})},
		row{way: narrowRole, name: "audience", effect: endsRenewals, change: setRole(object{"bound_audiences": "another"})},
		row{way: changeConfig, name: "bound issuer", effect: endsRenewals, change: setConfig(object{"bound_issuer": "https://other.example"})},
		row{way: changeConfig, name: "algorithms", effect: endsRenewals, change: setConfig(object{"jwt_supported_algs": "RS256"})},
		row{way: changeConfig, name: "another issuer", effect: endsRenewals, change: func(h *holder) {
			h.writeConfig(mockissuer.Start(h.T).Config())
		}},
	)...)
}

// revokeAtSignet registers the holder's issuer as a foreign issuer, and revokes JWTs there.
func (h *holder) revokeAtSignet(which object) {
	h.must("PUT", "jwt/foreign/"+h.name, object{
		"issuer": h.issuer.URL, "jwks_url": h.issuer.URL + mockissuer.JWKSPath, "jwks_ca_pem": h.issuer.CA, "algs": []string{"ES256"},
		"audience": []string{mockissuer.Audience}, "subject": h.name + ":{{sub}}", "max_ttl": "1h",
	})
	h.must("POST", "jwt/revoke/"+h.name, which)
}

func jwtMethod() loginMethod {
	withKeys := func(source func(other *mockissuer.Issuer) object) func(*holder) {
		return func(h *holder) {
			h.must("POST", h.mount+"/config", merged(source(mockissuer.Start(h.T)), object{"bound_issuer": h.issuer.URL}))
		}
	}
	return loginMethod{
		roles: "role",
		setUp: func(h *holder) {
			h.issuer = mockissuer.Start(h.T)
			h.create(h.issuer.Config(), object{
				"role_type": "jwt", "user_claim": "sub", "bound_audiences": mockissuer.Audience,
				"bound_claims": object{"team": []string{"shop", "bank"}},
			})
			h.jwt = h.issuer.Token(object{"team": "shop", "site": "north"})
			h.logsInWith(object{"role": "r", "jwt": h.jwt})
		},
		rows: claimRows(
			row{way: narrowRole, name: "type", effect: endsRenewals, change: setRole(object{"role_type": "oidc", "allowed_redirect_uris": redirectURI})},
			row{way: changeConfig, name: "pasted key", effect: endsRenewals, change: withKeys(func(other *mockissuer.Issuer) object {
				return object{"jwt_validation_pubkeys": other.PublicKey()}
			})},
			row{way: changeConfig, name: "JWKS URL", effect: endsRenewals, change: withKeys(func(other *mockissuer.Issuer) object {
				return object{"jwks_url": other.URL + mockissuer.JWKSPath, "jwks_ca_pem": other.CA}
			})},
			row{way: revokeCredential, name: "JWT revoked at Signet", effect: endsRenewals, change: func(h *holder) {
				h.revokeAtSignet(object{"token": h.jwt})
			}},
			row{
				way: revokeCredential, name: "key withdrawn by the issuer", effect: endsLogins,
				exception: "a withdrawal looks like a routine rotation, which must not end renewals; revoke the mount's tokens",
				change:    func(h *holder) { h.issuer.Rotate(); h.writeConfig(nil) },
			},
		),
	}
}

func oidcMethod() loginMethod {
	return loginMethod{
		roles: "role",
		setUp: func(h *holder) {
			h.issuer = mockissuer.Start(h.T)
			h.issuer.SetPerson(object{"site": "north"}, object{"team": "shop"})
			h.create(h.issuer.Config(), object{
				"role_type": "oidc", "user_claim": "sub", "allowed_redirect_uris": redirectURI,
				"bound_claims": object{"team": []string{"shop", "bank"}},
			})
			h.login = func() response {
				begun := h.as("", h.mount+"/oidc/auth_url", object{"role": "r", "redirect_uri": redirectURI, "client_nonce": "mine"})
				text, _ := begun.Data["auth_url"].(string)
				to, _ := url.Parse(text)
				if "https://"+to.Host != h.issuer.URL || to.Query().Get("client_id") != mockissuer.ClientID {
					return response{status: http.StatusForbidden, body: begun.body} // the person has no account there
				}
				q := h.issuer.Authorize(text).Query()
				return h.as("", h.mount+"/oidc/callback", object{"state": q.Get("state"), "code": q.Get("code"), "client_nonce": "mine"})
			}
		},
		rows: claimRows(
			row{way: keepAccess, name: "provider rotates its key", change: func(h *holder) { h.issuer.Rotate(); h.writeConfig(nil) }},
			row{way: narrowRole, name: "type", effect: endsRenewals, change: setRole(object{"role_type": "jwt", "bound_audiences": mockissuer.ClientID})},
			row{way: changeConfig, name: "client ID", effect: endsRenewals, change: setConfig(object{"oidc_client_id": "another"})},
			row{way: revokeCredential, name: "subject revoked at Signet", effect: endsRenewals, change: func(h *holder) {
				h.issuer.SetPerson(object{"iat": time.Now().Add(-time.Minute).Unix()}, object{"team": "shop"}) // later ID tokens would be valid
				h.revokeAtSignet(object{"sub": "alice"})
			}},
			row{
				way: revokeCredential, name: "removed from the team at the provider", effect: endsLogins,
				exception: "Signet keeps no refresh token with which to ask the provider again; token_max_ttl limits the renewals",
				change:    func(h *holder) { h.issuer.SetPerson(nil, object{"team": "none"}) },
			},
		),
	}
}

func kubernetesMethod() loginMethod {
	const account, reviews = "system:serviceaccount:shop:web", "/apis/authentication.k8s.io/v1/tokenreviews"
	// apiServer makes a mock issuer answer TokenReviews, and returns the config that names it.
	apiServer := func(i *mockissuer.Issuer, accepts bool) object {
		i.Handle(reviews, func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusCreated)
			fmt.Fprintf(w, `{"status":{"authenticated":%t,"audiences":["signet"],"user":{"username":%q,"uid":"u1"}}}`, accepts, account)
		})
		return object{"kubernetes_host": i.URL, "kubernetes_ca_cert": i.CA, "token_reviewer_jwt": "reviewer", "disable_local_ca_jwt": true}
	}
	return loginMethod{
		roles: "role",
		setUp: func(h *holder) {
			h.issuer = mockissuer.Start(h.T)
			h.create(apiServer(h.issuer, true), object{
				"bound_service_account_names": "web,db", "bound_service_account_namespaces": "shop", "audience": "signet",
			})
			h.logsInWith(object{"role": "r", "jwt": h.issuer.Token(object{"sub": account, "exp": time.Now().Add(24 * time.Hour).Unix()})})
		},
		rows: externalRows(
			row{way: keepAccess, name: "another account removed", change: setRole(object{"bound_service_account_names": "web"})},
			row{way: narrowRole, name: "account", effect: endsRenewals, change: setRole(object{"bound_service_account_names": "db"})},
			row{way: narrowRole, name: "namespace", effect: endsRenewals, change: setRole(object{"bound_service_account_namespaces": "bank"})},
			row{way: narrowRole, name: "audience", effect: endsRenewals, change: setRole(object{"audience": "another"})},
			row{way: changeConfig, name: "issuer", effect: endsRenewals, change: setConfig(object{"issuer": "another", "disable_iss_validation": false})},
			row{way: changeConfig, name: "keys", effect: endsRenewals, change: func(h *holder) {
				h.writeConfig(object{"pem_keys": mockissuer.Start(h.T).PublicKey()})
			}},
			row{way: changeConfig, name: "another cluster", effect: endsRenewals, change: func(h *holder) {
				h.writeConfig(apiServer(mockissuer.Start(h.T), false))
			}},
			row{way: revokeCredential, name: "account deleted", effect: endsRenewals, change: func(h *holder) { apiServer(h.issuer, false) }},
		),
	}
}

func certMethod() loginMethod {
	// revoke writes a CRL for the certificate that is the given number of steps above the client's.
	revoke := func(steps int) func(*holder) {
		return func(h *holder) {
			c := h.client
			for range steps {
				c = c.Parent
			}
			h.must("POST", h.mount+"/crls/list", object{"crl": c.Parent.CRL(h.T, c)})
		}
	}
	return loginMethod{
		roles: "certs",
		setUp: func(h *holder) {
			root := testca.Root(h.T, "Root")
			mid := root.CA(h.T, "Mid")
			issuing := mid.CA(h.T, "Issuing")
			h.client = issuing.Client(h.T, "web")
			h.certificates = h.client.Chain()
			h.create(object{}, object{"certificate": issuing.PEM() + mid.PEM() + root.PEM(), "allowed_common_names": "web,db"})
			h.logsInWith(object{"name": "r"})
		},
		rows: externalRows(
			row{way: keepAccess, name: "another name removed", change: setRole(object{"allowed_common_names": "web"})},
			row{way: narrowRole, name: "name", effect: endsRenewals, change: setRole(object{"allowed_common_names": "db"})},
			row{way: narrowRole, name: "new constraint", effect: endsRenewals, change: setRole(object{"allowed_dns_sans": "*.example"})},
			row{way: narrowRole, name: "another CA", effect: endsRenewals, change: func(h *holder) {
				h.writeRole(object{"certificate": testca.Root(h.T, "Other").PEM()})
			}},
			row{way: changeConfig, name: "CRL without binding", effect: endsRenewals, change: func(h *holder) {
				h.writeConfig(object{"disable_binding": true}) // the only setting; renewals then check the chain of the login
				revoke(2)(h)
			}},
			row{way: revokeCredential, name: "certificate", effect: endsRenewals, change: revoke(0)},
			row{way: revokeCredential, name: "issuing CA", effect: endsRenewals, change: revoke(1)},
			row{way: revokeCredential, name: "CA above the issuing CA", effect: endsRenewals, change: revoke(2)},
		),
	}
}
