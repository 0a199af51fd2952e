package apitest_test

import "github.com/signet-kms/signet/api/apitest"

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
				r := wantStatus(w.t, w.n.Post("auth/token/create", as, body), 200)
				token, accessor := r.Text("auth", "client_token"), r.Text("auth", "accessor")
				return func(n *apitest.Node) { revoke(n, w.root, token, accessor, parent) }, acceptsToken(token)
			}})
		}
	}
	const narrow, wide = `path "auth/token/lookup-self" { capabilities = ["read"] }`, `path "transit/*" { capabilities = ["list"] }`
	for way, take := range map[string]func(n *apitest.Node, w *caseEnv){
		"deleted": func(n *apitest.Node, w *caseEnv) {
			wantStatus(w.t, n.Do("DELETE", "sys/policies/acl/"+w.name, w.root, nil), 204)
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
			wantStatus(w.t, n.Do("DELETE", "auth/token/roles/"+w.name, w.root, nil), 204)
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
		token := wantStatus(w.t, w.n.Post("auth/token/create/"+w.name, w.root, nil), 200).Text("auth", "client_token")
		return func(n *apitest.Node) {
			wantStatus(w.t, n.Do("DELETE", at, w.root, nil), 204)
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
		return func(n *apitest.Node) { wantStatus(w.t, n.Do("DELETE", at+"/"+id(n), w.root, nil), 204) }, func(n *apitest.Node) bool { return id(n) != "" }
	}})
}
