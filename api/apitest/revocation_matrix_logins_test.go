package apitest_test

import "github.com/signet-kms/signet/api/apitest"

// loginRevocations returns the test cases that revoke applications, roles, secret IDs and the
// tokens obtained with them.
func loginRevocations() (rows []revocationCase) {
	type given struct {
		machine
		app, token, jwt string
	}
	remove := func(w *caseEnv, n *apitest.Node, path string) {
		wantStatus(w.t, n.Do("DELETE", path, w.root, nil), 204)
	}
	block := func(w *caseEnv, n *apitest.Node, _ given) {
		n.Must("identity/applications/"+w.name+"/block", object{"reason": "a test"})
	}
	deleted := func(w *caseEnv, n *apitest.Node, _ given) {
		remove(w, n, roleAt+w.name)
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
	login := func(n *apitest.Node, g given) bool { return g.login(n).Status == 200 }
	token := func(n *apitest.Node, g given) bool { return acceptsToken(g.token)(n) }
	renewal := func(n *apitest.Node, g given) bool {
		return n.Post("auth/token/renew-self", g.token, nil).Status == 200
	}
	jwt := func(n *apitest.Node, g given) bool {
		return n.Must("jwt/verify/"+g.role, object{"token": g.jwt}).At("data", "active") == true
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
		{"with a deleted role", nil, func(w *caseEnv, n *apitest.Node, _ given) { remove(w, n, roleAt+w.name) }, map[string]func(*apitest.Node, given) bool{"login": login, "renewal": renewal}, false},
		{"with a role that was deleted and made again", nil, func(w *caseEnv, n *apitest.Node, g given) {
			remove(w, n, roleAt+w.name)
			n.Must(roleAt+w.name, object{"role_id": g.roleID, "application": w.name, "token_policies": "taken-may"})
		}, map[string]func(*apitest.Node, given) bool{"login": login, "renewal": renewal}, false},
		{"with a narrowed role", nil, func(w *caseEnv, n *apitest.Node, _ given) {
			n.Must(roleAt+w.name, object{"token_policies": "default"})
		}, map[string]func(*apitest.Node, given) bool{"right by a login": func(n *apitest.Node, g given) bool {
			return n.Do("LIST", "transit/keys", g.login(n).Text("auth", "client_token"), nil).Status != 403
		}}, true},
		{"with a destroyed secret id", nil, func(w *caseEnv, n *apitest.Node, g given) {
			n.Must(roleAt+w.name+"/secret-id/destroy", object{"secret_id": g.secretID})
		}, map[string]func(*apitest.Node, given) bool{"login": login}, false},
		{"with a counted secret id that is destroyed by accessor", object{"secret_id_num_uses": 1000}, func(w *caseEnv, n *apitest.Node, g given) {
			n.Must(roleAt+w.name+"/secret-id-accessor/destroy", object{"secret_id_accessor": g.accessor})
		}, map[string]func(*apitest.Node, given) bool{"login": login}, false},
	} {
		for what, there := range r.there {
			rows = append(rows, revocationCase{way: "a " + what + " " + r.way, comesBack: r.back, give: func(w *caseEnv) (func(*apitest.Node), func(*apitest.Node) bool) {
				w.n.Must("identity/applications/"+w.name, object{})
				role := object{"application": w.name, "token_policies": "taken-may"}
				for k, v := range r.role {
					role[k] = v
				}
				g := given{machine: newMachine(w.t, w.n, w.name, role), app: w.name}
				g.token = g.machine.token(w.t, w.n)
				if what == "JWT" {
					newIssuerWithProfile(w.n, w.name, "ES256", object{})
					g.jwt = wantStatus(w.t, w.n.Post("jwt/sign/"+w.name+"/access", g.token, object{"sub": "u", "aud": "a"}), 200).Text("data", "token")
				}
				return func(n *apitest.Node) { r.take(w, n, g) }, func(n *apitest.Node) bool { return there(n, g) }
			}})
		}
	}
	return rows
}
