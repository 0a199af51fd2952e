//go:build slow

package cluster_test

import (
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/raftstore/testhook"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/mockissuer"
)

const maySign = `path "transit/sign/*" { capabilities = ["update"] }`

// laggingReplica is a cluster of a leader and a replica that can be made to keep its lease but store no entries.
type laggingReplica struct {
	*apitest.Cluster
	leader, replica *apitest.Node
}

func newLaggingReplica(t *testing.T) laggingReplica {
	t.Parallel()
	c := apitest.NewCluster(t, 1, apitest.Hooked(), fixture.AllowLoopback())
	l := laggingReplica{c, c.Nodes[0], c.Add("replica", apitest.Hooked(), fixture.AllowLoopback())}
	c.Join(l.replica, true)
	c.Settle()
	t.Cleanup(l.release)
	l.leader.Must("transit/keys/web", object{"type": "ed25519"})
	l.leader.Policy("signer", maySign)
	return l
}

// hold lets the replica catch up, and then stops it from storing entries.
func (l laggingReplica) hold() {
	l.Eventually("the replica catches up", func() bool {
		return l.replica.Do("GET", "auth/token/lookup-self", l.leader.Root(), nil, "X-Signet-Consistency", "strict").Status == 200
	})
	l.replica.HoldAt(testhook.StoringEntries)
}

func (l laggingReplica) release() { l.replica.Release(testhook.StoringEntries) }

func (l laggingReplica) sign(token string) apitest.Reply {
	return l.replica.Post("transit/sign/web", token, object{"input": "aGk="})
}

// A write that waited for the replica would end its right to serve. The replica goes on signing, but says nothing about the
// new records until it has them.
func TestCreationsDoNotWaitForALaggingReplica(t *testing.T) {
	l := newLaggingReplica(t)
	leader, root := l.leader, l.leader.Root()
	issuer := fixture.EnableJWTLogin(t, leader, "jwt", "ci")
	leader.Must("auth/approle/role/old", object{"token_policies": "signer"})
	leader.Must("auth/token/roles/old", object{"allowed_policies": "signer"})
	leader.Must("identity/applications/old", object{"owner": "a"})
	early := leader.NewToken("new")
	l.hold()
	leader.Policy("new", maySign)
	leader.Must("identity/applications/new", object{"owner": "a"})
	leader.Must("auth/token/roles/new", object{"allowed_policies": "new", "token_type": "batch", "orphan": true, "renewable": false})
	leader.Must("auth/approle/role/new", object{"application": "old", "bind_secret_id": false, "token_bound_cidrs": "127.0.0.0/8"})
	leader.Must("auth/ci/role/new", object{"role_type": "jwt", "user_claim": "sub", "bound_audiences": mockissuer.Audience, "bound_subject": mockissuer.Subject})
	roleID := leader.Get("auth/approle/role/new/role-id", root).Text("data", "role_id")
	l.Eventually("the replica signs without the new records", func() bool { return l.sign(root).Status == 200 })

	requests := []struct {
		method, path, token string
		body                any
	}{
		{"POST", "transit/sign/web", early, object{"input": "aGk="}},
		{"POST", "sys/capabilities", root, object{"token": early, "paths": []string{"transit/sign/web"}}},
		{"POST", "sys/policies/check", root, object{"policies": []string{"new"}, "path": "transit/sign/web", "capabilities": []string{"update"}}},
		{"POST", "auth/token/create/new", root, nil},
		{"POST", "auth/approle/login", "", object{"role_id": roleID}},
		{"POST", "auth/ci/login", "", object{"role": "new", "jwt": issuer.Token(nil)}},
		{"GET", "sys/policies/acl/new", root, nil},
		{"GET", "identity/applications/old", root, nil},
		{"LIST", "identity/applications", root, nil},
		{"LIST", "identity/applications?detail=true", root, nil},
		{"LIST", "sys/policies/acl", root, nil},
		{"LIST", "auth/token/roles", root, nil},
		{"LIST", "auth/approle/role", root, nil},
		{"LIST", "auth/ci/role", root, nil},
	}
	var all sync.WaitGroup
	for _, q := range requests {
		all.Go(func() {
			if r, err := l.replica.Send(q.method, q.path, q.token, q.body); err != nil || r.Status != 503 {
				t.Errorf("%s at the replica that lacks the new records: %v %s", q.path, err, r)
			}
		})
	}
	all.Wait()
	l.release()
	for _, q := range requests {
		apitest.WantStatus(t, l.replica.DoRetrying(q.method, q.path, q.token, q.body), 200)
	}
}

// A new policy takes access away from the tokens that already have its name, even without deny, since a more specific rule wins.
func TestANewPolicyWaitsForANodeThatReliesOnItsAbsence(t *testing.T) {
	l := newLaggingReplica(t)
	for _, typ := range []string{"service", "batch"} {
		for _, use := range []string{"used", "unused"} {
			name := typ + "-" + use
			token := l.leader.Must("auth/token/create", object{"type": typ, "policies": []string{"signer", name}}).Text("auth", "client_token")
			l.hold()
			if use == "used" {
				l.release()
				l.Eventually("the token signs", func() bool { return l.sign(token).Status == 200 })
				l.hold()
			}
			l.leader.Policy(name, `path "transit/sign/web" { capabilities = ["read"] }`)
			if r := l.sign(token); r.Status == 200 {
				t.Errorf("%s: the replica signs after the policy was written", name)
			}
			l.release()
			l.Eventually("the token is denied", func() bool { return l.sign(token).Status == 403 })
		}
	}
}

// A policy that is written while its deletion has not reached all nodes replaces what those nodes still serve.
func TestACreationWaitsForAnEarlierDeletion(t *testing.T) {
	l := newLaggingReplica(t)
	root, token := l.leader.Root(), l.leader.NewToken("signer")
	l.hold()
	var deletion sync.WaitGroup
	defer deletion.Wait()
	deletion.Go(func() { _, _ = l.leader.Send("DELETE", "sys/policies/acl/signer", root, nil) })
	l.Eventually("the deletion is committed", func() bool { return l.leader.Get("sys/policies/acl/signer", root).Status == 404 })
	l.leader.Policy("signer", `path "transit/verify/*" { capabilities = ["update"] }`)
	if r := l.sign(token); r.Status == 200 {
		t.Error("the replica still applies the deleted policy")
	}
}

// A distant node needs more than a second to make sure that a token is not merely too new for it.
func TestARevokedTokenIsDeniedAtANodeThatCatchesUpSlowly(t *testing.T) {
	l := newLaggingReplica(t)
	token := l.leader.NewToken("signer")
	l.leader.Must("auth/token/revoke", object{"token": token})
	l.Eventually("the replica denies the token", func() bool {
		l.hold()
		l.leader.NewToken("signer")
		released := make(chan struct{})
		time.AfterFunc(1500*time.Millisecond, func() { l.release(); close(released) })
		r := l.sign(token)
		<-released
		return r.Status == 403
	})
}

// A node reports missing policies only from feature level 11, so a creation must wait until every node knows of that level.
func TestANewPolicyWaitsForANodeThatMissedTheLevel(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 1, apitest.Limit(testhook.FeatureLevel, 10))
	l, absent := laggingReplica{c, c.Nodes[0], c.Add("replica", apitest.Hooked())}, c.Add("absent")
	c.Join(l.replica, true)
	c.Join(absent, true)
	c.Settle()
	t.Cleanup(l.release)

	absent.Stop() // the level cannot rise until this node responds again
	l.leader.Stop()
	l.leader.RunWith(apitest.Binary(t))
	l.leader.Start()
	c.Unseal(l.leader)
	c.Settle()
	l.leader.Must("transit/keys/web", object{"type": "ed25519"})
	l.leader.Policy("signer", maySign) // this also outlasts the leases from before the restart
	token := l.leader.NewToken("signer", "new")

	l.hold()
	absent.Start()
	c.Eventually("the level rises", func() bool { return fixture.FeatureLevels(t, l.leader)["cluster"] == fixture.CurrentLevel })
	l.leader.Policy("new", `path "transit/sign/web" { capabilities = ["deny"] }`)
	if r := l.sign(token); r.Status == 200 {
		t.Error("the replica signs after the policy was written")
	}
	l.release()
	c.Eventually("the token is denied", func() bool { return l.sign(token).Status == 403 })
	c.Unseal(absent)
	c.Settle()
}
