//go:build slow

package cluster_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// racer is one of two concurrent requests.
type racer struct {
	node   int
	token  string
	method string
	path   string
	body   object
}

// acknowledged sends the request, retrying for as long as the node is overloaded or has no lease.
func (q racer) acknowledged(t *testing.T, c *apitest.Cluster) apitest.Reply {
	for {
		r, err := c.Nodes[q.node].Send(q.method, q.path, q.token, q.body)
		if err != nil {
			t.Errorf("%s %s: %v", q.method, q.path, err)
			return r
		}
		if r.Code() != "overloaded" && r.Code() != "no_lease" { // neither has an effect
			return r
		}
	}
}

// Two concurrent, acknowledged changes both take effect, whether they go to one node or two.
// Requests to the third node use HTTP/2.
func TestNoAcknowledgedChangeIsUndone(t *testing.T) {
	t.Parallel()
	const tries = 12
	c := apitest.NewCluster(t, 3, apitest.Durability("os"), apitest.TLS(fixture.Certificate(t)))
	c.Nodes[2].UseHTTP2()
	root := c.Nodes[0].Root()
	must := func(path string, body object) {
		apitest.WantStatus(t, racer{0, root, "POST", path, body}.acknowledged(t, c), 204)
	}
	must("sys/policies/acl/maker", object{"policy": `path "auth/*" { capabilities = ["create"] }
path "jwt/*" { capabilities = ["create"] }`})
	c.Nodes[0].Must("jwt/issuers/acme", object{"issuer": "https://acme.example"})
	maker := apitest.WantStatus(t, c.Nodes[0].Post("auth/token/create", root, object{"policies": "maker"}), 200).Text("auth", "client_token")

	post := func(node int, path string, body object) racer { return racer{node, root, "POST", path, body} }
	remove := func(node int, path string) racer { return racer{node, root, "DELETE", path, nil} }
	type race struct {
		name string
		path string // API path of the record; any %d is replaced by the attempt number
		at   func(i int) (before object, one, two racer)
		want map[string]string // field of the record → value expected after both requests; "a.b" names a nested field
		gone bool              // whether the record may also end up deleted
	}
	var races []race
	for _, kind := range []struct{ name, path, policies, other, value, is string }{
		{"AppRole role", "auth/approle/role/", "token_policies", "token_ttl", "7m", "420"},
		{"token role", "auth/token/roles/", "allowed_policies", "token_ttl", "7m", "420"},
		{"application", "identity/applications/", "policies", "owner", "team", "team"},
	} {
		before := object{kind.policies: "a,admin"}
		races = append(races, race{kind.name + ", two settings", kind.path + "s%d", func(i int) (object, racer, racer) {
			path := fmt.Sprintf(kind.path+"s%d", i)
			return before, post(1, path, object{kind.policies: "a"}), post(2, path, object{kind.other: kind.value})
		}, map[string]string{kind.policies: "[a]", kind.other: kind.is}, false})
		for where, other := range map[string]int{"one node": 1, "two nodes": 2} {
			name := map[string]string{"one node": "d%d", "two nodes": "e%d"}[where]
			races = append(races, race{kind.name + " deleted, " + where, kind.path + name, func(i int) (object, racer, racer) {
				path := fmt.Sprintf(kind.path+name, i)
				return before, remove(1, path), post(other, path, object{kind.other: kind.value})
			}, map[string]string{kind.policies: "[]"}, true})
		}
		if kind.path[:5] != "auth/" {
			continue
		}
		races = append(races, race{kind.name + ", by who may only create", kind.path + "c%d", func(i int) (object, racer, racer) {
			path := fmt.Sprintf(kind.path+"c%d", i)
			return nil, post(1, path, object{kind.policies: "a"}), racer{2, maker, "POST", path, object{kind.policies: "admin"}}
		}, map[string]string{kind.policies: "[a]"}, false})
	}
	races = append(races,
		race{"profile, by who may only create", "jwt/issuers/acme/profiles/c%d", func(i int) (object, racer, racer) {
			path := fmt.Sprintf("jwt/issuers/acme/profiles/c%d", i)
			return nil, post(1, path, object{"typ": "JWT"}), racer{2, maker, "POST", path, object{"typ": "at+jwt"}}
		}, map[string]string{"profile.typ": "JWT"}, false},
		race{"rotation of the barrier", "sys/rotate/config", func(int) (object, racer, racer) {
			const path = "sys/rotate/config"
			return object{"interval": "24h", "max_operations": 1000}, post(1, path, object{"interval": "48h"}), post(2, path, object{"max_operations": 2000})
		}, map[string]string{"interval": "172800", "max_operations": "2000"}, false},
		race{"autopilot", "sys/storage/raft/autopilot/configuration", func(int) (object, racer, racer) {
			const path = "sys/storage/raft/autopilot/configuration"
			return object{"min_quorum": 3, "max_trailing_logs": 1000}, post(1, path, object{"min_quorum": 4}), post(2, path, object{"max_trailing_logs": 2000})
		}, map[string]string{"min_quorum": "4", "max_trailing_logs": "2000"}, false},
	)
	try := func(t *testing.T, r race) {
		lost := 0
		for i := range tries {
			before, one, two := r.at(i)
			if before != nil {
				if a := post(0, one.path, before).acknowledged(t, c); a.Status >= 300 {
					t.Fatal(a)
				}
			}
			var both sync.WaitGroup
			for _, q := range []racer{one, two} {
				both.Go(func() {
					if a := q.acknowledged(t, c); a.Status >= 300 && q.token == root {
						t.Errorf("%s %s: %s", q.method, q.path, a)
					}
				})
			}
			both.Wait()
			after := c.Nodes[i%3].Do("GET", one.path, root, nil, wire.HeaderConsistency, "strict")
			if r.gone && after.Status == 404 {
				continue
			}
			for member, want := range r.want {
				if got := fmt.Sprint(after.At(strings.Split("data."+member, ".")...)); got != want {
					lost++
					t.Logf("try %d: %s is %s, want %s", i, member, got, want)
					break
				}
			}
		}
		if lost > 0 {
			t.Errorf("%d of %d tries lost an acknowledged change", lost, tries)
		}
	}
	// Parallel subtests would queue behind all other tests, for minutes, while the cluster runs idle.
	var running sync.WaitGroup
	for some := range slices.Chunk(races, 4) {
		running.Go(func() {
			for _, r := range some {
				t.Run(r.name, func(t *testing.T) { try(t, r) })
			}
		})
	}
	running.Wait()
}

// Concurrent changes to one record through two nodes both succeed, as they would on a single node.
// Neither client has to retry.
func TestConcurrentUpdatesThroughTwoNodes(t *testing.T) {
	t.Parallel()
	const tries = 10
	c := apitest.NewCluster(t, 3)
	root, leader, followers := c.Nodes[0].Root(), c.Leader(), c.Followers()
	leader.Must("transit/keys/web", object{"type": "ed25519"})
	leader.Must("identity/applications/a", nil)
	leader.Must("jwt/issuers/acme", object{"issuer": "https://acme.example"})
	nothing := [2]object{}
	for _, change := range []struct {
		method, path string // "NAME" in the path is replaced by a new name in each attempt
		bodies       [2]object
		before       func(name string)
	}{
		{"POST", "identity/applications/a", [2]object{{"owner": "me"}, {"description": "mine"}}, nil},
		{"POST", "auth/approle/role/NAME", [2]object{{"token_num_uses": 3}, {"token_ttl": "7m"}}, nil},
		{"POST", "transit/keys/web/rotate", nothing, nil},
		{"POST", "sys/rotate", nothing, nil},
		{"POST", "transit/keys/made-NAME", nothing, nil},
		{"POST", "jwt/issuers/NAME", [2]object{{"issuer": ""}, {"issuer": ""}}, nil},
		{"DELETE", "jwt/issuers/acme/profiles/NAME", nothing, func(name string) { leader.Must("jwt/issuers/acme/profiles/"+name, object{}) }},
		{"DELETE", "transit/keys/gone-NAME", nothing, func(name string) {
			leader.Must("transit/keys/gone-"+name, object{"type": "ed25519"})
			leader.Must("transit/keys/gone-"+name+"/config", object{"deletion_allowed": true})
		}},
	} {
		for i := range 2 * tries {
			nodes := followers[:2]
			if i%2 == 1 {
				nodes = []*apitest.Node{leader, followers[0]}
			}
			name := fmt.Sprint("n", i)
			if change.before != nil {
				change.before(name)
			}
			path := strings.ReplaceAll(change.path, "NAME", name)
			var both sync.WaitGroup
			for at, body := range change.bodies {
				if _, issuer := body["issuer"]; issuer {
					body = object{"issuer": "https://" + name + ".example"}
				}
				both.Go(func() {
					if r, err := nodes[at].Send(change.method, path, root, body); err != nil || r.Status > 299 {
						t.Errorf("%s %s at %s: %v %s", change.method, path, nodes[at].ID(), err, r)
					}
				})
			}
			both.Wait()
		}
	}
	if got := apitest.Number(t, leader.Get("transit/keys/web", root), "data", "latest_version"); got != 1+4*tries {
		t.Errorf("after %d rotations the latest version is %d", 4*tries, got)
	}
}

// All nodes create the same key at once. One key results, and it decrypts every ciphertext.
func TestUpsertsThroughAllNodesMakeOneKey(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	leader := c.Leader()
	leader.Must("transit/config/keys", object{"disable_upsert": false})
	nodes := append(c.Followers(), leader)
	for round := range 5 {
		name := fmt.Sprint("key", round)
		replies := make([]apitest.Reply, len(nodes))
		var wg sync.WaitGroup
		for i, n := range nodes {
			wg.Go(func() {
				replies[i] = n.DoRetrying("POST", "transit/encrypt/"+name, leader.Root(), object{"plaintext": "aGk="})
			})
		}
		wg.Wait()
		for _, r := range replies {
			ciphertext := apitest.WantStatus(t, r, 200).Text("data", "ciphertext")
			if back := leader.DoRetrying("POST", "transit/decrypt/"+name, leader.Root(), object{"ciphertext": ciphertext}); back.Text("data", "plaintext") != "aGk=" {
				t.Errorf("%s: %s", name, back)
			}
		}
	}
}
