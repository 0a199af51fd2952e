//go:build slow

package issuers_test

import (
	"errors"
	"flag"
	"fmt"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// Once a call that ends a login has returned, no node accepts the login's refresh token or access
// token, even while leaders are killed. There are 1,000 ends if the test is run by its name or with
// SIGNET_TEST_LONG=1.
func TestGrantEndsEverywhere(t *testing.T) {
	t.Parallel()
	ends, kills, workers := 30, 1, 5
	if apitest.Long() || strings.Contains(flag.Lookup("test.run").Value.String(), "GrantEndsEverywhere") {
		ends, kills, workers = 1000, 10, 20
	}
	c := apitest.NewCluster(t, 3, apitest.Durability("os"))
	guardIssuer(c.Leader())
	run := &grantEndsRun{t: t, nodes: c.Nodes, ended: map[string]int{}}
	began := time.Now()

	// The channel has no buffer, so the workers are busy whenever the leader is killed.
	jobs := make(chan int)
	var wg sync.WaitGroup
	for range workers {
		wg.Go(func() {
			for i := range jobs {
				if err := run.loginAndEnd(i); err != nil {
					t.Errorf("end %d: %v", i, err)
				}
			}
		})
	}
	finish := sync.OnceFunc(func() { close(jobs); wg.Wait() })
	defer finish()
	next, killed := 0, 0
	feed := func(count int) {
		for stop := next + count; next < stop && !t.Failed(); next++ {
			jobs <- next
		}
	}
	for ; killed < kills && !t.Failed(); killed++ {
		c.Settle()
		leader := c.Leader()
		feed(ends / kills / 2)
		leader.Kill()
		feed(ends / kills / 2)
		leader.Start()
		c.Unseal(leader)
	}
	finish()

	c.Settle()
	for _, p := range run.unanswered {
		run.judge(p, p.request.at(t, p.node))
	}
	t.Logf("%d ends %v under %d leader kills in %s: %d accepts, %d refusals, of which %d after the node was available again",
		next, run.ended, killed, time.Since(began).Round(time.Second), run.accepts, run.refusals, len(run.unanswered))
	if want := ends * 2 * len(c.Nodes); run.refusals != want && !t.Failed() {
		t.Errorf("%d refusals, want %d", run.refusals, want)
	}
}

// grantEndsRun is the state that the workers of TestGrantEndsEverywhere share.
type grantEndsRun struct {
	t     *testing.T
	nodes []*apitest.Node

	mu                sync.Mutex     // guards the fields below
	ended             map[string]int // way of ending → count
	accepts, refusals int
	unanswered        []grantEndsProbe // probes whose node was down or had no lease
}

// grantEndsProbe presents a token of an ended login to one node.
type grantEndsProbe struct {
	what    string
	node    *apitest.Node
	request guardRequest
}

// loginAndEnd logs a new user in, ends the login, and presents its tokens to every node. The number i
// selects the way of ending and the node that is asked first.
func (run *grantEndsRun) loginAndEnd(i int) error {
	ways := []string{"sub and client_id", "sub", "client_id", "refresh token", "reuse"}
	way, first := ways[i%len(ways)], i%len(run.nodes)
	nodes := slices.Concat(run.nodes[first:], run.nodes[:first])
	sub, client := fmt.Sprint("user:", i), "shop"
	if way == "client_id" { // this ends the logins of all users, so it needs a client of its own
		client = fmt.Sprint("app-", i)
		if err := grantEndsRegister(client, nodes); err != nil {
			return err
		}
	}
	oldest, current, err := grantEndsLogin(client, sub, nodes)
	if err != nil {
		return err
	}

	var end guardRequest
	status, oauthError := 200, ""
	switch way {
	case "sub and client_id":
		end = guardAsRoot("jwt/revoke/acme", object{"sub": sub, "client_id": client})
	case "sub":
		end = guardAsRoot("jwt/revoke/acme", object{"sub": sub})
	case "client_id":
		end = guardAsRoot("jwt/revoke/acme", object{"client_id": client})
	case "refresh token":
		end = guardForm("revoke", url.Values{"client_id": {client}, "token": {current.refresh}})
	case "reuse":
		end, status, oauthError = guardRefresh(client, oldest.refresh), 400, "invalid_grant"
	}
	if r, err := end.retry(nodes...); err != nil || r.Status != status || r.Text("error") != oauthError {
		return errors.Join(err, fmt.Errorf("by %s: %s", way, r))
	}

	// Ask all nodes at once, which leaves a stale one no time to catch up.
	var wg sync.WaitGroup
	for _, n := range nodes {
		for token, q := range map[string]guardRequest{"access": guardVerify(current.access), "refresh": guardRefresh(client, current.refresh)} {
			wg.Go(func() { run.probe(grantEndsProbe{fmt.Sprintf("the %s token of end %d, by %s", token, i, way), n, q}) })
		}
	}
	wg.Wait()
	run.mu.Lock()
	defer run.mu.Unlock()
	run.ended[way]++
	return nil
}

func grantEndsRegister(client string, nodes []*apitest.Node) error {
	for _, q := range []guardRequest{
		guardAsRoot("identity/applications/"+client, object{}), guardAsRoot("jwt/issuers/acme/clients/"+client, guardPublicClient()),
	} {
		if r, err := q.retry(nodes...); err != nil || r.Status >= 300 {
			return errors.Join(err, fmt.Errorf("registering %s: %s", client, r))
		}
	}
	return nil
}

// grantEndsLogin logs a user in, refreshes twice, and checks that the last access token is active.
func grantEndsLogin(client, sub string, nodes []*apitest.Node) (oldest, current guardTokens, err error) {
	q := guardLogin(client, sub)
	for step := range 3 {
		r, err := q.retry(nodes...)
		if err == nil {
			current, err = guardTokensOf(r)
		}
		if err != nil {
			return oldest, current, fmt.Errorf("step %d of the login: %w", step+1, err)
		}
		if q = guardRefresh(client, current.refresh); step == 0 {
			oldest = current
		}
	}
	r, err := guardVerify(current.access).retry(nodes...)
	if err == nil && r.At("data", "active") != true {
		err = fmt.Errorf("the access token is inactive before the end: %s", r)
	}
	return oldest, current, err
}

func (run *grantEndsRun) probe(p grantEndsProbe) {
	if r, err := p.request(p.node); guardAnswered(r, err) {
		run.judge(p, r)
		return
	}
	run.mu.Lock()
	defer run.mu.Unlock()
	run.unanswered = append(run.unanswered, p)
}

func (run *grantEndsRun) judge(p grantEndsProbe, r apitest.Reply) {
	run.mu.Lock()
	defer run.mu.Unlock()
	if r.Text("error") == "invalid_grant" || r.Text("data", "reason") == "revoked" {
		run.refusals++
		return
	}
	if r.At("access_token") != nil || r.At("data", "active") == true {
		run.accepts++
	}
	run.t.Errorf("%s did not refuse %s: %s", p.node.ID(), p.what, r)
}

// A backup cannot tell which codes and refresh tokens were used after it. A disaster-recovery restore
// therefore ends every family. Clients and consent stay, unless the tombstones show a withdrawal.
func TestDisasterRestoreEndsFamiliesAndKeepsGrants(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 1, apitest.Durability("os"))
	old := guardIssuer(c.Nodes[0])
	login := guardAsRoot("jwt/grant/acme/access", object{"client_id": "shop", "sub": "ann", "scope": "orders:write", "claims": object{"role": "clerk"}})
	code := guardCode(t, old, "ann")
	unused, used := login.granted(t, old), login.granted(t, old)
	withdrawn := guardLogin("shop", "bob").granted(t, old)
	before := guardGrants(old, "ann")
	if len(before) != 1 || fmt.Sprint(before[0]["refresh_tokens"]) != "2" {
		t.Fatalf("want one grant with two refresh tokens, got %v", before)
	}
	backup := fixture.WriteFile(t, filepath.Join(t.TempDir(), "b.snapshot"), fixture.SaveBackup(t, old))
	later := guardRefresh("shop", used.refresh).granted(t, old)
	old.Must("jwt/revoke/acme", object{"sub": "bob", "client_id": "shop"})
	tombstones := fixture.WriteFile(t, filepath.Join(t.TempDir(), "t.tombstones"), fixture.TombstonesOf(t, old))
	old.Stop()

	back := c.Add("back", apitest.Durability("os"))
	back.RestoreFrom(old, backup, "--tombstones", tombstones)
	back.Must("sys/storage/raft/restored/enable", object{"name": "acme"})

	before[0]["refresh_tokens"], before[0]["logins"] = 0, []any{}
	if after := guardGrants(back, "ann"); fmt.Sprint(after) != fmt.Sprint(before) {
		t.Errorf("want the grants %v, got %v", before, after)
	}
	if grants := guardGrants(back, "bob"); len(grants) != 0 {
		t.Errorf("a withdrawn grant is back: %v", grants)
	}
	guardWantReason(t, back, "revoked", withdrawn.access)

	// A new login works at the restored client, and revives none of the user's earlier ones.
	fresh := login.granted(t, back)
	guardExchange("shop", code, guardRedirect, guardVerifier).refused(t, back, "invalid_grant")
	for _, got := range []guardTokens{unused, used, later, withdrawn} {
		guardRefresh("shop", got.refresh).refused(t, back, "invalid_grant")
	}
	guardWantReason(t, back, "", guardRefresh("shop", fresh.refresh).granted(t, back).access)
}
