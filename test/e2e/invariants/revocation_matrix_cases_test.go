//go:build slow

package invariants_test

import (
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// jwtRevocations returns the test cases that revoke a JWT, for each state of the key that signed
// it. If the key is suspended, the case reactivates it after the revocation.
func jwtRevocations() (rows []revocationCase) {
	type given struct{ token, jti, client string }
	ways := map[string]func(w *caseEnv, n *apitest.Node, g given) apitest.Reply{
		"by itself": func(w *caseEnv, n *apitest.Node, g given) apitest.Reply {
			return n.Post("jwt/revoke/"+w.name, w.root, object{"token": g.token})
		},
		"by its client": func(w *caseEnv, n *apitest.Node, g given) apitest.Reply {
			return fixture.PostForm(n, "jwt/revocation/"+w.name, w.root, url.Values{"token": {g.token}})
		},
		"by jti": func(w *caseEnv, n *apitest.Node, g given) apitest.Reply {
			return n.Post("jwt/revoke/"+w.name, w.root, object{"jti": g.jti})
		},
		"by subject": func(w *caseEnv, n *apitest.Node, _ given) apitest.Reply {
			return n.Post("jwt/revoke/"+w.name, w.root, object{"sub": w.name})
		},
		"by client id": func(w *caseEnv, n *apitest.Node, g given) apitest.Reply {
			return n.Post("jwt/revoke/"+w.name, w.root, object{"client_id": g.client})
		},
	}
	active := func(w *caseEnv, n *apitest.Node, token string) bool {
		path := "jwt/verify/"
		if strings.Count(token, ".") == 4 {
			path = "jwt/decrypt/"
		}
		return n.Must(path+w.name, object{"token": token}).At("data", "active") == true
	}
	signer := func(w *caseEnv, n *apitest.Node) string {
		return fmt.Sprint(n.Get("jwt/issuers/"+w.name, w.root).At("data", "active_version"))
	}
	for _, state := range []string{"active", "suspended", "pending", "retired", "encrypted"} {
		for way, revoke := range ways {
			if state == "encrypted" && way == "by itself" {
				continue // jwt/revoke does not accept an encrypted token
			}
			rows = append(rows, revocationCase{way: "a JWT (" + state + ") revoked " + way, give: func(w *caseEnv) (func(*apitest.Node), func(*apitest.Node) bool) {
				w.n.Must("jwt/issuers/"+w.name, object{"issuer": "https://" + w.name + ".example", "jwks_max_age": 1, "rotation": object{"lead_time": 2}})
				profile := object{}
				if state == "encrypted" {
					w.n.Must("transit/keys/for-"+w.name, object{"type": "aes256-gcm96"})
					profile["encrypt"] = object{"transit_key": "for-" + w.name, "alg": "dir", "enc": "A256GCM"}
				}
				w.n.Must("jwt/issuers/"+w.name+"/profiles/access", profile)
				r := w.n.Must("jwt/sign/"+w.name+"/access", object{"sub": w.name, "aud": "a"})
				g, kid := given{token: r.Text("data", "token"), jti: r.Text("data", "jti")}, r.Text("data", "kid")
				verify := "jwt/verify/"
				if state == "encrypted" {
					verify = "jwt/decrypt/"
				}
				g.client = w.n.Must(verify+w.name, object{"token": g.token}).Text("data", "claims", "client_id")
				if state == "retired" {
					w.n.Must("jwt/rotate/"+w.name, nil)
				}
				return func(n *apitest.Node) {
					switch state {
					case "suspended":
						n.Must("jwt/issuers/"+w.name+"/state", object{"kid": kid, "state": "suspended"})
						defer n.Must("jwt/issuers/"+w.name+"/state", object{"kid": kid, "state": "active"})
					case "pending":
						n.Must("jwt/rotate/"+w.name, nil)
					case "retired":
						for end := time.Now().Add(time.Minute); signer(w, n) != "2"; time.Sleep(50 * time.Millisecond) {
							if time.Now().After(end) {
								w.t.Fatalf("the version is not retired: %s", n.Get("jwt/issuers/"+w.name, w.root))
							}
						}
					}
					apitest.WantStatus(w.t, revoke(w, n, g), 200)
				}, func(n *apitest.Node) bool { return active(w, n, g.token) }
			}})
		}
	}
	for way, take := range map[string]func(w *caseEnv, n *apitest.Node, kid string){
		"a suspended version": func(w *caseEnv, n *apitest.Node, kid string) {
			n.Must("jwt/issuers/"+w.name+"/state", object{"kid": kid, "state": "suspended"})
		},
		"a compromised version": func(w *caseEnv, n *apitest.Node, kid string) { n.Must("jwt/compromise/"+w.name, object{"kid": kid}) },
		"a deleted issuer": func(w *caseEnv, n *apitest.Node, _ string) {
			apitest.WantStatus(w.t, n.Do("DELETE", "jwt/issuers/"+w.name, w.root, nil), 204)
		},
		"a destroyed issuer that is made again": func(w *caseEnv, n *apitest.Node, _ string) {
			apitest.WantStatus(w.t, n.Do("DELETE", "jwt/issuers/"+w.name+"?grace=0", w.root, nil), 204)
			for end := time.Now().Add(time.Minute); n.Post("jwt/issuers/"+w.name, w.root, object{"issuer": "https://" + w.name + ".example"}).Status != 200; time.Sleep(50 * time.Millisecond) {
				if time.Now().After(end) {
					w.t.Fatal("the issuer is not destroyed")
				}
			}
		},
	} {
		rows = append(rows, revocationCase{way: "a JWT of " + way, give: func(w *caseEnv) (func(*apitest.Node), func(*apitest.Node) bool) {
			fixture.NewIssuerWithProfile(w.n, w.name, "ES256", object{})
			w.n.Must("jwt/issuers/"+w.name, object{"deletion_allowed": true})
			r := w.n.Must("jwt/sign/"+w.name+"/access", object{"sub": "u", "aud": "a"})
			return func(n *apitest.Node) { take(w, n, r.Text("data", "kid")) }, func(n *apitest.Node) bool {
				return n.Post("jwt/verify/"+w.name, w.root, object{"token": r.Text("data", "token")}).At("data", "active") == true
			}
		}})
	}
	return rows
}

// keyRevocations returns the test cases that disable a transit key or one of its versions.
func keyRevocations() (rows []revocationCase) {
	config := func(w *caseEnv, n *apitest.Node, settings object) { n.Must("transit/keys/"+w.name+"/config", settings) }
	state := func(to ...string) func(*caseEnv, *apitest.Node, int) {
		return func(w *caseEnv, n *apitest.Node, version int) {
			for _, s := range to {
				n.Must("transit/keys/"+w.name+"/state", object{"version": version, "state": s})
			}
		}
	}
	remove := func(w *caseEnv, n *apitest.Node, query string) {
		apitest.WantStatus(w.t, n.Do("DELETE", "transit/keys/"+w.name+query, w.root, nil), 204)
	}
	for _, r := range []struct {
		way      string
		take     func(w *caseEnv, n *apitest.Node, version int)
		versions []int // which of the key's two versions to test
	}{
		{"suspended", state("suspended"), []int{1, 2}},
		{"compromised", state("compromised"), []int{1, 2}},
		{"compromised after it was suspended", state("suspended", "compromised"), []int{1, 2}},
		{"destroyed", state("compromised", "destroyed"), []int{1, 2}},
		{"below the minimum", func(w *caseEnv, n *apitest.Node, _ int) { config(w, n, object{"min_decryption_version": 2}) }, []int{1}},
		{"trimmed", func(w *caseEnv, n *apitest.Node, _ int) {
			config(w, n, object{"min_decryption_version": 2, "min_encryption_version": 2})
			n.Must("transit/keys/"+w.name+"/trim", object{"min_available_version": 2})
		}, []int{1}},
		{"of a deleted key", func(w *caseEnv, n *apitest.Node, _ int) { remove(w, n, "") }, []int{2}},
		{"of a destroyed key that is made again", func(w *caseEnv, n *apitest.Node, _ int) {
			remove(w, n, "?grace=0")
			for end := time.Now().Add(time.Minute); n.Post("transit/keys/"+w.name, w.root, object{"type": "ed25519"}).Status != 200; time.Sleep(50 * time.Millisecond) {
				if time.Now().After(end) {
					w.t.Fatal("the key is not destroyed")
				}
			}
		}, []int{2}},
	} {
		for _, version := range r.versions {
			age := map[int]string{1: "an older", 2: "the latest"}[version]
			rows = append(rows, revocationCase{way: age + " version that is " + r.way, give: func(w *caseEnv) (func(*apitest.Node), func(*apitest.Node) bool) {
				w.n.Must("transit/keys/"+w.name, object{"type": "ed25519"})
				w.n.Must("transit/keys/"+w.name+"/rotate", nil)
				config(w, w.n, object{"deletion_allowed": true})
				signed := w.n.Must("transit/sign/"+w.name, object{"input": "aGk=", "key_version": version}).Text("data", "signature")
				return func(n *apitest.Node) { r.take(w, n, version) }, func(n *apitest.Node) bool {
					verified := n.Post("transit/verify/"+w.name, w.root, object{"input": "aGk=", "signature": signed})
					again := n.Post("transit/sign/"+w.name, w.root, object{"input": "aGk=", "key_version": version})
					return verified.At("data", "valid") == true || again.Status == 200 && again.Text("data", "signature") == signed
				}
			}})
		}
	}
	return rows
}

// loginRevocations returns the test cases that revoke applications, roles, secret IDs and the
// tokens obtained with them.
func loginRevocations() (rows []revocationCase) {
	type given struct {
		fixture.Machine
		app, token, jwt string
	}
	remove := func(w *caseEnv, n *apitest.Node, path string) {
		apitest.WantStatus(w.t, n.Do("DELETE", path, w.root, nil), 204)
	}
	block := func(w *caseEnv, n *apitest.Node, _ given) {
		n.Must("identity/applications/"+w.name+"/block", object{"reason": "a test"})
	}
	deleted := func(w *caseEnv, n *apitest.Node, _ given) {
		remove(w, n, fixture.RolesPath+w.name)
		remove(w, n, "identity/applications/"+w.name)
	}
	again := func(w *caseEnv, n *apitest.Node, g given) {
		deleted(w, n, g)
		n.Must("identity/applications/"+w.name, object{})
	}
	both := func(then func(*caseEnv, *apitest.Node, given)) func(*caseEnv, *apitest.Node, given) {
		return func(w *caseEnv, n *apitest.Node, g given) {
			block(w, n, g)
			then(w, n, g)
		}
	}
	login := func(n *apitest.Node, g given) bool { return g.Login(n).Status == 200 }
	token := func(n *apitest.Node, g given) bool { return acceptsToken(g.token)(n) }
	renewal := func(n *apitest.Node, g given) bool {
		return n.Post("auth/token/renew-self", g.token, nil).Status == 200
	}
	jwt := func(n *apitest.Node, g given) bool {
		return n.Must("jwt/verify/"+g.Role, object{"token": g.jwt}).At("data", "active") == true
	}
	for _, r := range []struct {
		way   string
		role  object
		take  func(*caseEnv, *apitest.Node, given)
		there map[string]func(*apitest.Node, given) bool
		back  bool
	}{
		{"of a blocked application", nil, block, map[string]func(*apitest.Node, given) bool{"login": login, "token": token, "JWT": jwt}, false},
		{"of a blocked application, counted", object{"token_num_uses": 1000}, block, map[string]func(*apitest.Node, given) bool{"token": token}, false},
		{"of a blocked application, periodic", object{"token_period": "1h"}, block, map[string]func(*apitest.Node, given) bool{"token": token}, false},
		{"of a deleted application", nil, deleted, map[string]func(*apitest.Node, given) bool{"login": login, "token": token, "JWT": jwt}, false},
		{"of an application that was blocked and then deleted", nil, both(deleted), map[string]func(*apitest.Node, given) bool{"login": login, "token": token, "JWT": jwt}, false},
		{"of an application that was blocked, deleted and made again", nil, both(again), map[string]func(*apitest.Node, given) bool{"login": login, "token": token, "JWT": jwt}, false},
		{"with a deleted role", nil, func(w *caseEnv, n *apitest.Node, _ given) { remove(w, n, fixture.RolesPath+w.name) }, map[string]func(*apitest.Node, given) bool{"login": login, "renewal": renewal}, false},
		{"with a role that was deleted and made again", nil, func(w *caseEnv, n *apitest.Node, g given) {
			remove(w, n, fixture.RolesPath+w.name)
			n.Must(fixture.RolesPath+w.name, object{"role_id": g.RoleID, "application": w.name, "token_policies": "taken-may"})
		}, map[string]func(*apitest.Node, given) bool{"login": login, "renewal": renewal}, false},
		{"with a narrowed role", nil, func(w *caseEnv, n *apitest.Node, _ given) {
			n.Must(fixture.RolesPath+w.name, object{"token_policies": "default"})
		}, map[string]func(*apitest.Node, given) bool{"right by a login": func(n *apitest.Node, g given) bool {
			return n.Do("LIST", "transit/keys", g.Login(n).Text("auth", "client_token"), nil).Status != 403
		}}, true},
		{"with a destroyed secret id", nil, func(w *caseEnv, n *apitest.Node, g given) {
			n.Must(fixture.RolesPath+w.name+"/secret-id/destroy", object{"secret_id": g.SecretID})
		}, map[string]func(*apitest.Node, given) bool{"login": login}, false},
		{"with a counted secret id that is destroyed by accessor", object{"secret_id_num_uses": 1000}, func(w *caseEnv, n *apitest.Node, g given) {
			n.Must(fixture.RolesPath+w.name+"/secret-id-accessor/destroy", object{"secret_id_accessor": g.Accessor})
		}, map[string]func(*apitest.Node, given) bool{"login": login}, false},
	} {
		for what, there := range r.there {
			rows = append(rows, revocationCase{way: "a " + what + " " + r.way, comesBack: r.back, give: func(w *caseEnv) (func(*apitest.Node), func(*apitest.Node) bool) {
				w.n.Must("identity/applications/"+w.name, object{})
				role := object{"application": w.name, "token_policies": "taken-may"}
				for k, v := range r.role {
					role[k] = v
				}
				g := given{Machine: fixture.NewMachine(w.t, w.n, w.name, role), app: w.name}
				g.token = g.Machine.Token(w.t, w.n)
				if what == "JWT" {
					fixture.NewIssuerWithProfile(w.n, w.name, "ES256", object{})
					g.jwt = apitest.WantStatus(w.t, w.n.Post("jwt/sign/"+w.name+"/access", g.token, object{"sub": "u", "aud": "a"}), 200).Text("data", "token")
				}
				return func(n *apitest.Node) { r.take(w, n, g) }, func(n *apitest.Node) bool { return there(n, g) }
			}})
		}
	}
	return rows
}

// acceptsToken returns a function that reports whether a node accepts token.
func acceptsToken(token string) func(*apitest.Node) bool {
	return func(n *apitest.Node) bool { return n.Get("auth/token/lookup-self", token).Status == 200 }
}

// tokenRevocations returns the test cases that revoke tokens, policies and token roles.
func tokenRevocations() (rows []revocationCase) {
	states := map[string]object{
		"service": {}, "periodic": {"period": "1h"}, "orphan": {"no_parent": true}, "counted": {"num_uses": 1000}, "limited": {"explicit_max_ttl": "2h"},
	}
	ways := map[string]func(n *apitest.Node, root, token, accessor, parent string){
		"by itself":     func(n *apitest.Node, _, token, _, _ string) { n.Must("auth/token/revoke", object{"token": token}) },
		"by its caller": func(n *apitest.Node, _, token, _, _ string) { n.Post("auth/token/revoke-self", token, nil) },
		"by accessor": func(n *apitest.Node, _, _, accessor, _ string) {
			n.Must("auth/token/revoke-accessor", object{"accessor": accessor})
		},
		"by its parent": func(n *apitest.Node, _, _, _, parent string) { n.Must("auth/token/revoke", object{"token": parent}) },
		"without orphan": func(n *apitest.Node, _, token, _, _ string) {
			n.Must("auth/token/revoke-orphan", object{"token": token})
		},
	}
	for _, typ := range []string{"service", "batch"} {
		rows = append(rows, revocationCase{way: "a " + typ + " token revoked by its login path", give: func(w *caseEnv) (func(*apitest.Node), func(*apitest.Node) bool) {
			mount := "auth/" + w.name
			w.n.Must("sys/"+mount, object{"type": "approle"})
			w.n.Must(mount+"/role/r", object{"role_id": mount, "token_type": typ})
			login := object{"role_id": mount, "secret_id": w.n.Must(mount+"/role/r/secret-id", nil).Text("data", "secret_id")}
			token := w.n.Must(mount+"/login", login).Text("auth", "client_token")
			return func(n *apitest.Node) { n.Must("sys/leases/revoke-prefix/"+mount, nil) }, acceptsToken(token)
		}})
	}
	for state, settings := range states {
		for way, revoke := range ways {
			if state == "orphan" && way == "by its parent" {
				continue
			}
			rows = append(rows, revocationCase{way: "a " + state + " token revoked " + way, give: func(w *caseEnv) (func(*apitest.Node), func(*apitest.Node) bool) {
				parent := w.n.NewToken("taken-may")
				body := object{"policies": "default", "ttl": "1h"}
				for k, v := range settings {
					body[k] = v
				}
				as := parent
				if state == "orphan" {
					as = w.root
				}
				r := apitest.WantStatus(w.t, w.n.Post("auth/token/create", as, body), 200)
				token, accessor := r.Text("auth", "client_token"), r.Text("auth", "accessor")
				return func(n *apitest.Node) { revoke(n, w.root, token, accessor, parent) }, acceptsToken(token)
			}})
		}
	}
	const narrow, wide = `path "auth/token/lookup-self" { capabilities = ["read"] }`, `path "transit/*" { capabilities = ["list"] }`
	for way, take := range map[string]func(n *apitest.Node, w *caseEnv){
		"deleted": func(n *apitest.Node, w *caseEnv) {
			apitest.WantStatus(w.t, n.Do("DELETE", "sys/policies/acl/"+w.name, w.root, nil), 204)
		},
		"narrowed": func(n *apitest.Node, w *caseEnv) { n.Policy(w.name, narrow) },
	} {
		rows = append(rows, revocationCase{way: "a policy that is " + way, comesBack: true, give: func(w *caseEnv) (func(*apitest.Node), func(*apitest.Node) bool) {
			w.n.Policy(w.name, wide)
			token := w.n.NewToken(w.name)
			return func(n *apitest.Node) { take(n, w) }, func(n *apitest.Node) bool { return n.Do("LIST", "transit/keys", token, nil).Status != 403 }
		}})
	}
	for way, take := range map[string]func(n *apitest.Node, w *caseEnv){
		"deleted": func(n *apitest.Node, w *caseEnv) {
			apitest.WantStatus(w.t, n.Do("DELETE", "auth/token/roles/"+w.name, w.root, nil), 204)
		},
		"narrowed": func(n *apitest.Node, w *caseEnv) {
			n.Must("auth/token/roles/"+w.name, object{"allowed_policies": "default"})
		},
	} {
		rows = append(rows, revocationCase{way: "a token role that is " + way, comesBack: true, give: func(w *caseEnv) (func(*apitest.Node), func(*apitest.Node) bool) {
			w.n.Must("auth/token/roles/"+w.name, object{"allowed_policies": "taken-may"})
			return func(n *apitest.Node) { take(n, w) }, func(n *apitest.Node) bool {
				return n.Post("auth/token/create/"+w.name, w.root, object{"policies": "taken-may"}).Status == 200
			}
		}})
	}
	rows = append(rows, revocationCase{way: "the renewal by a token role that is deleted and made again", give: func(w *caseEnv) (func(*apitest.Node), func(*apitest.Node) bool) {
		at := "auth/token/roles/" + w.name
		w.n.Must(at, object{"token_period": "1h", "allowed_policies": "taken-may"})
		token := apitest.WantStatus(w.t, w.n.Post("auth/token/create/"+w.name, w.root, nil), 200).Text("auth", "client_token")
		return func(n *apitest.Node) {
			apitest.WantStatus(w.t, n.Do("DELETE", at, w.root, nil), 204)
			n.Must(at, object{"token_period": "1h"})
		}, func(n *apitest.Node) bool { return n.Post("auth/token/renew-self", token, nil).Status == 200 }
	}})
	return append(rows, revocationCase{way: "a join token", give: func(w *caseEnv) (func(*apitest.Node), func(*apitest.Node) bool) {
		const at = "sys/storage/raft/join-token"
		w.n.Must(at, object{"node_id": w.name})
		id := func(n *apitest.Node) string {
			all, _ := n.Do("LIST", at, w.root, nil).At("data", "key_info").(object)
			for id, info := range all {
				if info.(object)["node_id"] == w.name {
					return id
				}
			}
			return ""
		}
		return func(n *apitest.Node) { apitest.WantStatus(w.t, n.Do("DELETE", at+"/"+id(n), w.root, nil), 204) }, func(n *apitest.Node) bool { return id(n) != "" }
	}})
}
