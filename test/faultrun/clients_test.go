//go:build slow

package faultrun

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
)

type object = map[string]any

// client is a simulated client that knows all nodes.
type client struct {
	r    *run
	id   int
	rand *rand.Rand
	seq  int
}

// Timeouts for a single request, and for all retries of a write.
const (
	requestTimeout = 5 * time.Second
	writeTimeout   = 40 * time.Second
)

func (c *client) any() *apitest.Node {
	nodes := c.r.members()
	return nodes[c.rand.IntN(len(nodes))]
}

// send sends one request to one node.
func (c *client) send(n *apitest.Node, method, path, token string, body any, headers ...string) (apitest.Reply, error) {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	c.r.count()
	return n.SendContext(ctx, method, path, token, body, headers...)
}

// errUnknown is returned for a write whose outcome could not be determined.
var errUnknown = errors.New("the outcome of the write is unknown")

// write retries a write on random nodes, with one Idempotency-Key, until its outcome is known. The
// boolean result is false if an attempt before the last one may have taken effect.
func (c *client) write(path string, body any) (reply apitest.Reply, by *apitest.Node, once bool, err error) {
	c.seq++
	key := fmt.Sprintf("%d-%d-%d", c.r.h.began.UnixNano(), c.id, c.seq)
	maybe := false
	for end := time.Now().Add(writeTimeout); time.Now().Before(end); {
		n := c.any()
		reply, err = c.send(n, "POST", path, c.r.root, body, "Idempotency-Key", key)
		code := wire.Code(reply.Code())
		switch {
		case err == nil && reply.Status < 300:
			c.r.h.acknowledged(n, reply, path)
			return reply, n, !maybe, nil
		case err == nil && code == wire.TokenNotFound && c.r.restoring.Load() > 0: // the token to revoke is gone because of a restore, so count the write as done
			return reply, n, !maybe, nil
		case err != nil && !errors.Is(err, context.DeadlineExceeded) && !n.Running(): // the node died before or during the request
			maybe = true
		case err != nil || code == wire.OutcomeUnknown || reply.Status >= 500 && !code.NothingHappened():
			maybe = true
		case !code.NothingHappened() && reply.Status != 409:
			c.r.h.violated("POST %s at %s: %s", path, n.ID(), reply)
			return reply, n, false, errUnknown
		}
		c.pause(30)
	}
	c.r.h.countUnknown()
	return reply, nil, false, errUnknown
}

func (h *history) acknowledged(n *apitest.Node, r apitest.Reply, label string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.acked = append(h.acked, ack{n, r.RequestID(), label})
}

func (h *history) countUnknown() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.unknown++
}

func (c *client) pause(ms int) { time.Sleep(time.Duration(5+c.rand.IntN(ms)) * time.Millisecond) }

func number(r apitest.Reply, names ...string) int64 {
	n, _ := r.At(names...).(json.Number)
	i, _ := n.Int64()
	return i
}

// change modifies a key and records the operation in the history.
func (c *client) change(key, kind string, arg int64) {
	path, body := "transit/keys/"+key, object(nil)
	switch kind {
	case "create":
		body = object{"type": "ed25519"}
	case "rotate":
		path += "/rotate"
	case "config":
		path, body = path+"/config", object{"min_decryption_version": arg}
	}
	o := op{client: c.id, key: key, kind: kind, arg: arg, call: c.r.h.now(), ret: never}
	r, by, once, err := c.write(path, body)
	if err == nil {
		o.ret, o.node = c.r.h.now(), by.ID()
		o.version, o.min = number(r, "data", "latest_version"), number(r, "data", "min_decryption_version")
		o.shown = once && o.version > 0 // once means that no earlier attempt took effect; otherwise the response is a replay, and may show later writes
		c.r.seen(key, o.version)
	}
	c.r.h.add(o)
}

// keyWorkload is a workload that modifies and reads keys shared with other clients.
func (c *client) keyWorkload() {
	for i := 0; !c.r.over(); i++ {
		keys := c.r.keysNow()
		if len(keys) == 0 || c.id == 0 && i%40 == 0 {
			key := fmt.Sprintf("k%d-%d", c.id, i)
			c.change(key, "create", 0)
			continue
		}
		key := keys[max(0, len(keys)-1-c.rand.IntN(3))]
		switch c.rand.IntN(10) {
		case 0, 1:
			c.change(key, "rotate", 0)
		case 2:
			c.change(key, "config", 1+c.rand.Int64N(c.r.versionOf(key)))
		default:
			c.read(key, c.any())
		}
		c.pause(20)
	}
}

func (c *client) read(key string, n *apitest.Node) bool {
	o := op{client: c.id, key: key, kind: "read", call: c.r.h.now(), node: n.ID()}
	r, err := c.send(n, "GET", "transit/keys/"+key, c.r.root, nil)
	switch {
	case err != nil || r.Status == 503 || r.Status == 429:
		return false
	case r.Status != 200:
		if c.r.acknowledgedKey(key, o.call) {
			c.r.h.violated("a read of %s at %s: %s", key, n.ID(), r)
		}
		return false
	}
	o.ret, o.version, o.min = c.r.h.now(), number(r, "data", "latest_version"), number(r, "data", "min_decryption_version")
	c.r.h.add(o)
	return true
}

// revokeWorkload is a workload that creates service tokens and JWTs, uses them, revokes them, and
// immediately tries them on all nodes.
func (c *client) revokeWorkload() {
	for i := 0; !c.r.over(); i++ {
		path, body, use := "", object(nil), (func(*apitest.Node) (alive, known bool, r apitest.Reply))(nil)
		by := c.any()
		dated, restores := c.r.clockIsCorrect(by), c.r.restoring.Load()
		if i%2 == 0 {
			r, err := c.send(by, "POST", "auth/token/create", c.r.root, object{"policies": "default", "ttl": "1h"})
			if err != nil || r.Status != 200 {
				c.pause(50)
				continue
			}
			token := r.Text("auth", "client_token")
			path, body = "auth/token/revoke", object{"token": token}
			use = func(n *apitest.Node) (bool, bool, apitest.Reply) {
				r, err := c.send(n, "GET", "auth/token/lookup-self", token, nil)
				return r.Status == 200, err == nil && (r.Status == 200 || r.Status == 403), r
			}
		} else {
			r, err := c.send(by, "POST", "jwt/sign/"+c.r.issuer+"/access", c.r.root, object{"sub": "user:1", "aud": "api://faults"})
			if err != nil || r.Status != 200 {
				c.pause(50)
				continue
			}
			token := r.Text("data", "token")
			c.r.checkDate(by, token)
			path, body = "jwt/revoke/"+c.r.issuer, object{"token": token}
			use = func(n *apitest.Node) (bool, bool, apitest.Reply) {
				r, err := c.send(n, "POST", "jwt/verify/"+c.r.issuer, c.r.root, object{"token": token})
				return r.At("data", "active") == true, err == nil && r.Status == 200, r
			}
		}
		if n := c.any(); dated && c.r.clockIsCorrect(by) && c.r.clockIsCorrect(n) {
			// The new token must be accepted, unless a restore ran at any time since it was
			// requested. A restore revokes all tokens created after the backup.
			if alive, known, r := use(n); known && !alive && c.r.clockIsCorrect(n) && restores%2 == 0 && restores == c.r.restoring.Load() {
				c.r.h.violated("%s rejects a valid token (%s): %s", n.ID(), path, r)
			}
		}
		if _, _, _, err := c.write(path, body); err != nil {
			continue
		}
		c.r.keepRevoked(revoked{path, use})
		c.expectRejectedEverywhere(revoked{path, use})
		c.pause(20)
	}
}

// revoked is a token or key version that every node must reject.
type revoked struct {
	label string
	use   func(*apitest.Node) (alive, known bool, r apitest.Reply)
}

// expectRejectedEverywhere checks concurrently that all nodes reject v.
func (c *client) expectRejectedEverywhere(v revoked) {
	var wg sync.WaitGroup
	for _, n := range c.r.members() {
		wg.Go(func() {
			if alive, _, r := v.use(n); alive {
				c.r.h.violated("%s accepts a revoked token (%s): %s", n.ID(), v.label, r)
			}
		})
	}
	wg.Wait()
}

// signWorkload is a workload that signs on one node and verifies on another.
func (c *client) signWorkload() {
	for !c.r.over() {
		input := base64.StdEncoding.EncodeToString([]byte(fmt.Sprint(c.rand.Int64())))
		a, b := c.any(), c.any()
		r, err := c.send(a, "POST", "transit/sign/"+c.r.signer, c.r.root, object{"input": input})
		if err == nil && r.Status == 200 {
			v, err := c.send(b, "POST", "transit/verify/"+c.r.signer, c.r.root, object{"input": input, "signature": r.Text("data", "signature")})
			if err == nil && v.At("data", "valid") != true && v.Status != 503 && v.Status != 429 {
				c.r.h.violated("%s rejects a signature from %s: %s", b.ID(), a.ID(), v)
			}
		} else if err == nil && r.Status != 503 && r.Status != 429 {
			c.r.h.violated("%s does not sign: %s", a.ID(), r)
		}
		if c.rand.IntN(40) == 0 {
			_, _, _, _ = c.write("transit/keys/"+c.r.signer+"/rotate", nil)
		}
		c.pause(20)
	}
}
