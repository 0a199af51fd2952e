package apitest_test

import (
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/signet-kms/signet/api/apitest"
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
			return postForm(n, "jwt/revocation/"+w.name, w.root, url.Values{"token": {g.token}})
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
					wantStatus(w.t, revoke(w, n, g), 200)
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
			wantStatus(w.t, n.Do("DELETE", "jwt/issuers/"+w.name, w.root, nil), 204)
		},
		"a destroyed issuer that is made again": func(w *caseEnv, n *apitest.Node, _ string) {
			wantStatus(w.t, n.Do("DELETE", "jwt/issuers/"+w.name+"?grace=0", w.root, nil), 204)
			for end := time.Now().Add(time.Minute); n.Post("jwt/issuers/"+w.name, w.root, object{"issuer": "https://" + w.name + ".example"}).Status != 200; time.Sleep(50 * time.Millisecond) {
				if time.Now().After(end) {
					w.t.Fatal("the issuer is not destroyed")
				}
			}
		},
	} {
		rows = append(rows, revocationCase{way: "a JWT of " + way, give: func(w *caseEnv) (func(*apitest.Node), func(*apitest.Node) bool) {
			newIssuerWithProfile(w.n, w.name, "ES256", object{})
			w.n.Must("jwt/issuers/"+w.name, object{"deletion_allowed": true})
			r := w.n.Must("jwt/sign/"+w.name+"/access", object{"sub": "u", "aud": "a"})
			return func(n *apitest.Node) { take(w, n, r.Text("data", "kid")) }, func(n *apitest.Node) bool {
				return n.Post("jwt/verify/"+w.name, w.root, object{"token": r.Text("data", "token")}).At("data", "active") == true
			}
		}})
	}
	return rows
}
