//go:build slow

package auditlog_test

import (
	"fmt"
	"math"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// Three nodes with default thresholds serve 25 to 75 requests a second, while keys and logs rotate
// and the leader restarts.
func TestOrdinaryLoadRaisesNoAlarm(t *testing.T) {
	if os.Getenv("SIGNET_TEST_QUIET") == "" {
		t.Skip("takes an hour; SIGNET_TEST_QUIET=1h runs it")
	}
	duration, err := time.ParseDuration(os.Getenv("SIGNET_TEST_QUIET"))
	apitest.NoError(t, err)
	c := apitest.NewCluster(t, 3, apitest.TLS(fixture.CertificateFor(t, 90*24*time.Hour)))
	n := c.Nodes[0]
	n.Must("transit/keys/web", object{"type": "ecdsa-p256"})
	n.Must("transit/keys/data", object{"type": "aes256-gcm96"})
	n.Must("jwt/issuers/acme", object{"issuer": "https://acme.example", "jwks_max_age": "5s"})
	n.Must("jwt/issuers/acme/profiles/access", object{"typ": "JWT", "ttl": "5m"})
	n.Policy("work", `path "transit/*" { capabilities = ["update"] }`+"\n"+`path "jwt/*" { capabilities = ["update"] }`)
	load := &ordinaryLoad{t: t, nodes: c.Nodes, duration: duration, counts: map[string]int{}}
	load.expired = n.Must("auth/token/create", object{"policies": "default", "ttl": "1s"}).Text("auth", "client_token")
	var machines []fixture.Machine
	for i := range ordinaryClients {
		name := fmt.Sprint("app", i)
		n.Must("identity/applications/"+name, object{"policies": []string{"work"}})
		machines = append(machines, fixture.NewMachine(t, n, name, object{"application": name, "token_ttl": "15m", "token_bound_cidrs": "127.0.0.0/8"}))
	}
	load.began = time.Now()
	var clients sync.WaitGroup
	t.Cleanup(clients.Wait)
	for i, m := range machines {
		clients.Go(func() { load.run(i, m) })
	}
	check := func() {
		for _, node := range c.Nodes {
			text := fixture.Scrape(t, node, "")
			if fixture.SumOf(t, text, "signet_alarm_raised_total")+fixture.SumOf(t, text, "signet_alarm_active") != 0 {
				t.Errorf("%s has raised an alarm: %v", node.ID(), fixture.AlarmRecords(t, "", node))
			}
		}
	}
	for step := 1; step < 12; step++ {
		time.Sleep(time.Until(load.began.Add(duration * time.Duration(step) / 12)))
		check()
		for _, path := range []string{"transit/keys/web/rotate", "transit/keys/data/rotate", "sys/rotate", "sys/audit-rotate"} {
			load.post(step, path, n.Root(), nil)
		}
		if step == 3 || step == 9 && duration >= time.Hour {
			load.post(step, "jwt/rotate/acme", n.Root(), nil)
		}
		if step == 6 {
			leader := c.Leader()
			leader.Restart()
			c.Unseal(leader)
			c.Settle()
			t.Logf("restarted the leader, %s", leader.ID())
		}
		t.Log(load)
	}
	clients.Wait()
	check()
	t.Log(load)
	for _, node := range c.Nodes {
		for line := range strings.Lines(fixture.Scrape(t, node, "")) {
			if strings.HasPrefix(line, "signet_alarm_") && !strings.HasSuffix(line, " 0\n") {
				t.Log(node.ID(), strings.TrimSpace(line))
			}
		}
	}
	for _, node := range c.Nodes {
		node.Stop() // evaluates once more
	}
	if found := fixture.AlarmRecords(t, "", c.Nodes...); len(found) != 0 {
		t.Errorf("alarm records: %v", found)
	}
}

const ordinaryClients = 5

type ordinaryLoad struct {
	t        *testing.T
	nodes    []*apitest.Node
	began    time.Time
	duration time.Duration
	expired  string // a service token

	mu     sync.Mutex
	counts map[string]int // path and error code → responses
	total  int
}

func (l *ordinaryLoad) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	elapsed := time.Since(l.began)
	return fmt.Sprintf("%s: %d requests, %.1f/s: %v", elapsed.Round(time.Second), l.total, float64(l.total)/elapsed.Seconds(), l.counts)
}

// run is one application. It moves to the next node every 1,000 requests.
func (l *ordinaryLoad) run(id int, m fixture.Machine) {
	var token, jwt string
	for i, due := 0, l.began; time.Since(l.began) < l.duration && l.t.Context().Err() == nil; i++ {
		rate := 50 + 25*math.Sin(6*math.Pi*due.Sub(l.began).Seconds()/l.duration.Seconds())
		due = due.Add(time.Duration(ordinaryClients / rate * float64(time.Second)))
		time.Sleep(time.Until(due))
		switch at := id + i/1000; {
		case i%200 == 0:
			token = l.post(at, "auth/approle/login", "", m.Body()).Text("auth", "client_token")
		case i%600 == 110:
			l.send(at, "transit/sign/web", l.expired, object{"input": "aGk="}, "invalid_token")
		case i%600 == 170:
			l.send(at, "sys/policies/acl/work", token, object{"policy": "#"}, "permission_denied")
		case i%100 == 47:
			l.post(at, "jwt/revoke/acme", token, object{"token": jwt})
		case i%5 == 1:
			jwt = l.post(at, "jwt/sign/acme/access", token, object{"sub": fmt.Sprint("user:", i), "aud": "api"}).Text("data", "token")
		case i%5 == 2 || i%5 == 3:
			l.post(at+i%2, "jwt/verify/acme", token, object{"token": jwt, "audience": "api"})
		case i%5 == 4:
			l.post(at, "transit/sign/web", token, object{"input": "aGk="})
		default:
			l.post(at, "transit/encrypt/data", token, object{"plaintext": "aGk="})
		}
	}
}

func (l *ordinaryLoad) post(at int, path, token string, body any) apitest.Reply {
	return l.send(at, path, token, body, "")
}

// send tries one node after the other until one serves the request, and checks the error code.
func (l *ordinaryLoad) send(at int, path, token string, body any, code string) apitest.Reply {
	for end := time.Now().Add(2 * time.Minute); ; at++ {
		r, err := l.nodes[at%len(l.nodes)].Send(http.MethodPost, path, token, body)
		retry := (err != nil || r.Status > 500 || r.Code() == "outcome_unknown") && time.Now().Before(end)
		l.mu.Lock()
		if retry {
			l.counts["retried"]++
		} else {
			l.counts[strings.TrimSpace(path+" "+r.Code())]++
			l.total++
		}
		l.mu.Unlock()
		if !retry {
			if err != nil || r.Code() != code {
				l.t.Errorf("%s: %s, %v", path, r, err)
			}
			return r
		}
		time.Sleep(50 * time.Millisecond)
	}
}
