package apitest_test

import (
	"time"

	"github.com/signet-kms/signet/api/apitest"
)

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
		wantStatus(w.t, n.Do("DELETE", "transit/keys/"+w.name+query, w.root, nil), 204)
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
