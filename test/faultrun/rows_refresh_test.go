//go:build slow

package faultrun

import (
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
)

const (
	refreshClients = 32
	outage         = time.Minute
	refreshTimeout = outage + 2*time.Minute // for all attempts with one token
	repeatWindow   = 10 * time.Second       // how long a token that was given out twice can be repeated
)

// refreshers is a scenario in which OAuth clients refresh their tokens through any node, and send a
// token again until they get an answer.
//
// A client whose answer is really lost never sees the first successor. So before each fault, every
// fourth client also reads an answer, discards it, and sends the same token again after the fault.
type refreshers struct {
	*direct
	clients []*refresher
	lenient bool // tolerate a logout that repeatWindow demands, as on a machine that stalls for that long
	wg      sync.WaitGroup
	stopped atomic.Bool
	hold    atomic.Bool // while set, the clients that have discarded an answer wait

	kills int
	down  time.Duration // how long all nodes were down

	refreshes, resent, compared, loggedOut, forked atomic.Int64
}

// refresher is one user's login at a public client.
type refresher struct {
	s       *refreshers
	subject string
	rand    *rand.Rand

	token, accessToken string
	twice              bool // token may have been given out more than once

	clean   atomic.Int64 // refreshes in a row that took one attempt, since the last fault
	discard atomic.Bool  // set to make the client discard its next answer; cleared once it has
	gone    atomic.Bool  // the client has given up
}

// refreshThroughKills kills the leader the given number of times, and then all nodes for a minute.
func refreshThroughKills(r *run, kills int) {
	s := startRefreshers(r, refreshClients, false)
	for range kills {
		s.killLeader()
	}
	s.killAll()
	s.finish()
}

func startRefreshers(r *run, clients int, lenient bool) *refreshers {
	s := &refreshers{direct: newDirect(r), lenient: lenient}
	n := r.leader()
	n.Must("jwt/issuers/"+r.issuer+"/profiles/session", object{"audience": []string{"api://faults"}, "scopes": []string{"read"}})
	n.Must("identity/applications/app", object{})
	n.Must("jwt/issuers/"+r.issuer+"/clients/app", object{
		"grant_types": []string{"refresh_token"}, "profiles": []string{"session"}, "token_endpoint_auth_method": "none", "dpop_bound_access_tokens": false,
	})
	for i := range clients {
		c := &refresher{s: s, subject: fmt.Sprintf("refresher:%d", i), rand: rand.New(rand.NewPCG(r.seed, uint64(600+i)))}
		s.clients = append(s.clients, c)
		s.wg.Go(c.work)
	}
	return s
}

// await waits until is holds for every client that still refreshes.
func (s *refreshers) await(label string, is func(*refresher) bool) {
	s.r.t.Helper()
	for _, c := range s.clients {
		s.r.eventually(c.subject+" "+label, func() bool { return c.gone.Load() || is(c) })
	}
}

// awaitTwoRefreshes waits until every client has refreshed twice without a repeat. After fewer, its
// token or the one before may have been given out twice, and a repeat is then good only within
// repeatWindow.
func (s *refreshers) awaitTwoRefreshes() {
	s.r.t.Helper()
	for _, c := range s.clients {
		c.clean.Store(0)
	}
	s.await("has refreshed twice", func(c *refresher) bool { return c.clean.Load() >= 2 })
}

// discardAnswers makes every fourth client discard an answer, and wait until s.hold is cleared.
func (s *refreshers) discardAnswers() {
	s.r.t.Helper()
	s.hold.Store(true)
	for i := s.kills % 4; i < len(s.clients); i += 4 {
		s.clients[i].discard.Store(true)
	}
	s.await("has discarded an answer", func(c *refresher) bool { return !c.discard.Load() })
}

func (s *refreshers) killLeader() {
	s.r.t.Helper()
	s.awaitTwoRefreshes()
	s.discardAnswers()
	leader := s.r.leader()
	at := time.Now()
	leader.Kill()
	s.kills++
	s.hold.Store(false)
	s.r.measureRecovery(at, s.r.others(leader))
	s.r.restart(leader)
	s.r.settle()
}

// killAll kills all nodes in the same instant, and starts them again after the outage.
func (s *refreshers) killAll() {
	s.r.t.Helper()
	s.awaitTwoRefreshes()
	s.discardAnswers()
	for _, n := range s.nodes {
		n.Signal(syscall.SIGKILL)
	}
	for _, n := range s.nodes {
		n.Kill() // waits for the process
	}
	s.hold.Store(false)
	time.Sleep(outage)
	s.down = outage
	for _, n := range s.nodes {
		n.Start()
	}
	for _, n := range s.nodes {
		s.r.c.Unseal(n)
	}
	s.r.settle()
}

// finish stops the clients once they have recovered from the last fault, checks that their last
// access tokens are active, and notes the counts.
func (s *refreshers) finish() {
	s.r.t.Helper()
	s.awaitTwoRefreshes()
	s.stopped.Store(true)
	s.wg.Wait()
	for _, c := range s.clients {
		if c.gone.Load() {
			continue
		}
		raw, _, ok := s.postUntilSuccess(c.rand, "verify-"+c.subject, "/v1/jwt/verify/"+s.r.issuer, object{"token": c.accessToken})
		var verdict struct{ Data struct{ Active bool } }
		if ok && (json.Unmarshal(raw, &verdict) != nil || !verdict.Data.Active) {
			s.r.h.violated("the last access token of %s is not active: %s", c.subject, raw)
		}
	}
	repeats := s.auditedRepeats()
	if repeats == 0 && !s.lenient {
		s.r.h.violated("no node recorded a repeat, although %d answers were discarded", s.compared.Load())
	}
	s.r.res.notes = fmt.Sprintf("%d clients, %d refreshes through %d leader kills and %v with all nodes down: %d logged out, %d tokens with two different successors; "+
		"%d tokens sent again after a lost connection or an unknown outcome, %d after a discarded answer, %d repeats in the audit logs",
		len(s.clients), s.refreshes.Load(), s.kills, s.down, s.loggedOut.Load(), s.forked.Load(), s.resent.Load(), s.compared.Load(), repeats)
}

// auditedRepeats returns how often the nodes answered a token that already had a successor.
func (s *refreshers) auditedRepeats() (repeats int) {
	for _, n := range s.nodes {
		records, _ := n.Audit() // checkAudit reports a damaged log, once nothing writes to it
		for _, rec := range records {
			if rec.Type == "outcome" && rec.Outcome == "ok" && rec.Fields["shared_turns"] != "" {
				repeats++
			}
		}
	}
	return repeats
}

func (c *refresher) work() {
	defer func() { c.gone.Store(!c.s.stopped.Load() || c.token == "") }()
	for c.logIn(); c.token != "" && !c.s.stopped.Load() && !c.s.r.over(); {
		c.refresh()
		time.Sleep(time.Duration(c.rand.IntN(100)) * time.Millisecond)
	}
}

// logIn gets the first refresh token. It sends no Idempotency-Key, because a token is shown only once.
func (c *refresher) logIn() {
	c.token, c.twice = "", false
	var raw []byte
	for end := time.Now().Add(writeTimeout); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		_, _, raw = c.s.send(c.s.any(c.rand), "POST", "/v1/jwt/grant/"+c.s.r.issuer+"/session", object{"client_id": "app", "sub": c.subject, "scope": "read"})
		var made struct{ Data tokenAnswer }
		if json.Unmarshal(raw, &made) == nil && made.Data.RefreshToken != "" {
			c.token = made.Data.RefreshToken
			return
		}
	}
	c.s.r.h.violated("%s cannot log in: %s", c.subject, raw)
}

// refresh sends the client's token until it has the next one. It clears c.token if the client is
// logged out.
func (c *refresher) refresh() {
	s, began := c.s, time.Now()
	var discarded string // the successor in an answer that was discarded
	var lost bool        // an attempt without an answer may have had an effect
	for ; !s.r.over() && time.Since(began) < refreshTimeout; time.Sleep(time.Duration(100+c.rand.IntN(200)) * time.Millisecond) {
		n := s.any(c.rand)
		status, answer := s.present(n, c.token)
		switch {
		case status == http.StatusOK && (answer.RefreshToken == "" || answer.RefreshToken == c.token):
			c.giveUp("%s got no new refresh token from %s", c.subject, n.ID())
			return
		case status == http.StatusOK && discarded == "" && c.discard.CompareAndSwap(true, false):
			discarded = answer.RefreshToken
			for s.hold.Load() && !s.r.over() {
				time.Sleep(10 * time.Millisecond)
			}
		case status == http.StatusOK:
			c.accept(answer, discarded, lost)
			return
		case status == 0 || status == http.StatusConflict:
			lost = true
			c.clean.Store(0)
		case status == http.StatusServiceUnavailable:
		case s.lenient && answer.Error == "invalid_grant" && c.twice && time.Since(began) > repeatWindow:
			c.logIn()
			return
		default:
			s.loggedOut.Add(1)
			c.giveUp("%s is logged out by %s with %d %s, %v after it first sent the token (possibly given out twice: %t)",
				c.subject, n.ID(), status, answer.Error, time.Since(began), c.twice)
			return
		}
	}
	c.giveUp("%s got no answer for %v", c.subject, time.Since(began))
}

// accept moves on to the tokens of an answer.
func (c *refresher) accept(answer tokenAnswer, discarded string, lost bool) {
	s := c.s
	s.refreshes.Add(1)
	if lost {
		s.resent.Add(1)
	}
	if discarded != "" {
		s.compared.Add(1)
		if answer.RefreshToken != discarded {
			s.forked.Add(1)
			s.r.h.violated("a refresh token of %s has two different successors", c.subject)
		}
	}
	c.token, c.accessToken, c.twice = answer.RefreshToken, answer.AccessToken, lost || discarded != ""
	if c.twice {
		c.clean.Store(0)
	} else {
		c.clean.Add(1)
	}
}

func (c *refresher) giveUp(format string, args ...any) {
	c.token = ""
	c.s.r.h.violated(format, args...)
}

// tokenAnswer is a response of the token endpoint (RFC 6749, sections 5.1 and 5.2).
type tokenAnswer struct {
	AccessToken  string `json:"access_token"`
	RefreshToken string `json:"refresh_token"`
	Error        string `json:"error"`
}

// present sends a refresh token to one node. status is 0 if there was no complete response.
func (s *refreshers) present(n *apitest.Node, token string) (status int, answer tokenAnswer) {
	s.r.count()
	resp, err := s.http[n].PostForm(s.urls[n]+"/issuers/"+s.r.issuer+"/token",
		url.Values{"grant_type": {wire.GrantRefreshToken}, "client_id": {"app"}, "refresh_token": {token}})
	if err != nil {
		return 0, answer
	}
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return 0, answer
	}
	if json.Unmarshal(body, &answer) != nil {
		answer.Error = string(body)
	}
	return resp.StatusCode, answer
}
