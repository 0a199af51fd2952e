//go:build slow

package invariants_test

import (
	"crypto"
	"crypto/ecdsa"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// rotator rotates the barrier key until the node stops serving. It counts acknowledged rotations
// and those with an unknown outcome.
type rotator struct {
	acknowledged, maybe atomic.Int64
	err                 error
}

func (r *rotator) run(n *apitest.Node) {
	for {
		reply, err := n.Send("POST", "sys/rotate", n.Root(), nil)
		switch {
		case err != nil:
			r.maybe.Add(1)
			return
		case reply.Status == 204:
			r.acknowledged.Add(1)
		case reply.Code() == "outcome_unknown":
			r.maybe.Add(1)
			return
		case reply.Status == 503:
			return // the node is sealed or stopping, so the rotation did not happen
		default:
			r.err = &fixture.Refusal{Reply: reply}
			return
		}
		time.Sleep(5 * time.Millisecond)
	}
}

// The node is killed repeatedly while the encryption barrier's key rotates and clients write and
// sign. The same shares must still unseal the node. Every acknowledged rotation and write must
// survive, whichever key version encrypted it.
func TestBarrierRotationSurvivesKills(t *testing.T) {
	t.Parallel()
	rounds := 10
	if apitest.Long() {
		rounds = 50
	}
	n := apitest.New(t, apitest.Shares(3, 2))
	done := map[string]int{}
	at := fixture.BarrierVersion(t, n)
	total := int64(0)
	for round := range rounds {
		rotators := [2]rotator{}
		var wg sync.WaitGroup
		for i := range rotators {
			wg.Go(func() { rotators[i].run(n) })
		}
		interrupt(t, n, round, done, func() {
			if round%4 == 3 {
				apitest.WantStatus(t, n.Do("PUT", "sys/seal", n.Root(), nil), 204)
			} else {
				n.Kill()
				n.Start()
			}
			wg.Wait()
		})
		low := at
		var most int64
		for i := range rotators {
			if err := rotators[i].err; err != nil {
				t.Fatal(err)
			}
			low += rotators[i].acknowledged.Load()
			most += rotators[i].maybe.Load()
			total += rotators[i].acknowledged.Load()
		}
		at = fixture.BarrierVersion(t, n)
		if at < low || at > low+most {
			t.Fatalf("round %d: term %d, acknowledged were %d, %d more may have been made", round, at, low, most)
		}
	}
	if total < int64(rounds) || done["sign"] == 0 || done["rotate"] == 0 {
		t.Errorf("%d rotations of the barrier and %v: the test shows too little", total, done)
	}
	t.Logf("term %d after %d acknowledged rotations and %v", at, total, done)
}

// The node is killed repeatedly while several clients write and sign. Every acknowledged write must
// survive, with the same public keys. In-flight writes must be atomic. Every returned signature
// must have an audit record. Checkpoints are made all the while, and the log must not contradict any.
func TestKillLosesNothingThatWasAcknowledged(t *testing.T) {
	t.Parallel()
	for _, durability := range []string{"sync", "os"} {
		t.Run(durability, func(t *testing.T) {
			t.Parallel()
			killRepeatedly(t, apitest.New(t, apitest.Durability(durability)))
		})
	}
}

func killRepeatedly(t *testing.T, n *apitest.Node) {
	rounds := 3
	if apitest.Long() {
		rounds = 50
	}
	done := map[string]int{} // operation name → number of acknowledged requests
	for round := range rounds {
		var checkpoints sync.WaitGroup
		checkpoints.Go(func() {
			for err := error(nil); err == nil; {
				_, err = n.Send("POST", "sys/audit-log/checkpoint", n.Root(), nil)
			}
		})
		interrupt(t, n, round, done, func() {
			n.Kill()
			checkpoints.Wait()
			n.Start()
		})
	}
	fixture.WantLogsWhole(t, n, 1)
	t.Logf("acknowledged in %d rounds: %v", rounds, done)
	for _, kind := range []string{"create", "rotate", "config", "policy", "token", "revoke", "sign", "encrypt"} {
		if done[kind] == 0 {
			t.Errorf("no %s was acknowledged: the test is vacuous", kind)
		}
	}
}

// Stopping or sealing a node under load loses no acknowledged write. The node is never killed here,
// so CheckAll also requires the audit log to hold the outcome of every write that began.
func TestStopAndSealLoseNothingThatWasAcknowledged(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	done := map[string]int{}
	rounds := 8
	if apitest.Long() {
		rounds = 50
	}
	for round := range rounds {
		interrupt(t, n, round, done, func() {
			if round%2 == 0 {
				n.Restart()
			} else {
				apitest.WantStatus(t, n.Do("PUT", "sys/seal", n.Root(), nil), 204)
			}
		})
	}
	t.Logf("acknowledged: %v", done)
}

// interrupt disrupts the node while clients are using it. It then unseals the node and checks all
// acknowledged writes. The act callback causes the disruption, and must leave the node running and
// sealed.
func interrupt(t *testing.T, n *apitest.Node, round int, done map[string]int, act func()) {
	t.Helper()
	var acknowledged atomic.Int64
	workers := make([]*worker, 6)
	var wg sync.WaitGroup
	for i := range workers {
		workers[i] = &worker{
			n: n, name: fmt.Sprintf("r%d-w%d", round, i), root: n.Root(), all: &acknowledged, done: map[string]int{},
			keys: map[string][]string{}, tokens: map[string]bool{}, minimum: map[string]int64{},
		}
		wg.Go(workers[i].run)
	}
	// A worker sends its first revocation after some 20 requests.
	poll.Eventually(t, "the clients are at work", func() bool { return acknowledged.Load() > int64(30*len(workers)) })
	time.Sleep(time.Duration(rand.IntN(200)) * time.Millisecond)
	act()
	wg.Wait()
	n.Unseal()
	for _, w := range workers {
		if w.err != nil {
			t.Errorf("%s: %v", w.name, w.err)
		}
		for _, lost := range w.check() {
			t.Errorf("round %d: %v", round, lost)
		}
		for kind, count := range w.done {
			done[kind] += count
		}
		n.Acked(apitest.Effect{Description: "all of " + w.name, Verify: func(*apitest.Node) error { return errors.Join(w.check()...) }})
	}
	if t.Failed() {
		t.Fatalf("stopped in round %d", round)
	}
}

// worker is a client with its own keys, tokens and policy, so it knows their expected state.
type worker struct {
	n    *apitest.Node
	name string
	root string
	err  error // the unexpected error response that stopped the worker, if any

	certain bool           // whether the last, failed request is known to have had no effect
	all     *atomic.Int64  // number of acknowledged requests of all workers
	done    map[string]int // operation name → number of acknowledged requests

	order      []string            // key names in creation order
	maybeKey   string              // name of the key whose creation or rotation is not yet acknowledged
	keys       map[string][]string // key name → public key of each version, oldest first
	minimum    map[string]int64    // key name → acknowledged min_decryption_version
	maybeMin   string              // name of the key whose new min_decryption_version is not yet acknowledged
	policy     string              // last acknowledged policy text, or ""
	maybe      string              // policy text that was sent but is not yet acknowledged
	tokens     map[string]bool     // token → whether it is still valid
	maybeToken string              // token whose revocation is not yet acknowledged
	signatures []cryptoOutput
	boxes      []cryptoOutput // ciphertexts that the node returned
}

// cryptoOutput records a signature or ciphertext, with the key version and input that produced it.
type cryptoOutput struct {
	key, text string
	version   int
	input     string
}

func (w *worker) run() {
	for i := 0; ; i++ {
		err := w.step(i)
		if err == nil {
			continue
		}
		var refused *fixture.Refusal
		if errors.As(err, &refused) {
			code := refused.Reply.Code()
			w.certain = wire.Code(code).NothingHappened()
			if !w.certain && code != "outcome_unknown" {
				w.err = err
			}
		}
		return // the node is down or sealed
	}
}

func (w *worker) post(kind, path string, body any) (apitest.Reply, error) {
	r, err := w.n.Send("POST", path, w.root, body)
	if err != nil {
		return r, err
	}
	if r.Status >= 300 {
		return r, &fixture.Refusal{Reply: r}
	}
	w.done[kind]++
	w.all.Add(1)
	return r, nil
}

func (w *worker) step(i int) error {
	if len(w.order) == 0 {
		return w.create()
	}
	switch i % 8 {
	case 0:
		return w.create()
	case 1, 2:
		return w.rotate()
	case 3:
		return w.writePolicy(i)
	case 4:
		return w.token()
	case 5:
		return w.configure()
	case 6:
		return w.encrypt(i)
	}
	return w.sign(i)
}

func (w *worker) create() error {
	name := fmt.Sprintf("%s-k%d", w.name, len(w.order))
	typ := "ecdsa-p256"
	if len(w.order)%3 == 1 {
		typ = "aes256-gcm96"
	}
	w.maybeKey = name
	r, err := w.post("create", "transit/keys/"+name, object{"type": typ})
	if err != nil {
		return err
	}
	w.maybeKey = ""
	w.order = append(w.order, name)
	w.keys[name] = []string{r.Text("data", "keys", "1", "public_key")}
	return nil
}

// pick returns a random signing key or, if signing is false, a random encryption key. It reports
// whether it found one.
func (w *worker) pick(signing bool) (string, bool) {
	for range 10 {
		name := w.order[rand.IntN(len(w.order))]
		if (w.keys[name][0] != "") == signing {
			return name, true
		}
	}
	return "", false
}

func (w *worker) rotate() error {
	name := w.order[rand.IntN(len(w.order))]
	w.maybeKey = name
	r, err := w.post("rotate", "transit/keys/"+name+"/rotate", nil)
	if err != nil {
		return err
	}
	w.maybeKey = ""
	version := strconv.Itoa(len(w.keys[name]) + 1)
	if v, _ := r.At("data", "latest_version").(json.Number); v.String() != version {
		return &fixture.Refusal{Reply: r}
	}
	w.keys[name] = append(w.keys[name], r.Text("data", "keys", version, "public_key"))
	return nil
}

func (w *worker) configure() error {
	name := w.order[rand.IntN(len(w.order))]
	w.maybeMin = name
	want := int64(1 + rand.IntN(len(w.keys[name])))
	_, err := w.post("config", "transit/keys/"+name+"/config", object{"min_decryption_version": want})
	if err == nil {
		w.minimum[name], w.maybeMin = want, ""
	}
	return err
}

func (w *worker) writePolicy(i int) error {
	w.maybe = fmt.Sprintf("path \"transit/sign/%s-%d\" {\n  capabilities = [\"update\"]\n}\n", w.name, i)
	_, err := w.post("policy", "sys/policies/acl/"+w.name, object{"policy": w.maybe})
	if err == nil {
		w.policy, w.maybe = w.maybe, ""
	}
	return err
}

// token creates a token and sometimes revokes an earlier one.
func (w *worker) token() error {
	for token, alive := range w.tokens {
		if !alive || len(w.tokens)%2 == 1 {
			continue
		}
		w.maybeToken = token
		if _, err := w.post("revoke", "auth/token/revoke", object{"token": token}); err != nil {
			return err
		}
		w.tokens[token], w.maybeToken = false, ""
		break
	}
	r, err := w.post("token", "auth/token/create", object{"policies": "default"})
	if err == nil {
		w.tokens[r.Text("auth", "client_token")] = true
	}
	return err
}

func (w *worker) sign(i int) error {
	name, ok := w.pick(true)
	if !ok {
		return nil
	}
	input := fmt.Sprintf("%s %d", w.name, i)
	r, err := w.post("sign", "transit/sign/"+name, object{"input": fixture.Base64(input)})
	if err != nil {
		return err
	}
	version, _ := r.At("data", "key_version").(json.Number)
	v, _ := strconv.Atoi(version.String())
	w.signatures = append(w.signatures, cryptoOutput{name, r.Text("data", "signature"), v, input})
	w.n.Acked(apitest.Effect{Description: "a signature of " + name, RequestID: r.RequestID(), Operation: "transit/sign", Output: true})
	return nil
}

func (w *worker) encrypt(i int) error {
	name, ok := w.pick(false)
	if !ok {
		return nil
	}
	r, err := w.post("encrypt", "transit/encrypt/"+name, object{"plaintext": fixture.Base64(strconv.Itoa(i)), "key_version": len(w.keys[name])})
	if err == nil {
		w.boxes = append(w.boxes, cryptoOutput{name, r.Text("data", "ciphertext"), len(w.keys[name]), strconv.Itoa(i)})
	}
	return err
}

// check returns an error for each acknowledged write that was lost.
func (w *worker) check() []error {
	var lost []error
	fail := func(format string, args ...any) {
		lost = append(lost, fmt.Errorf(w.name+": "+format, args...))
	}
	get := func(method, path string, body any) apitest.Reply {
		r, err := w.n.Send(method, path, w.root, body)
		if err != nil {
			fail("%s: %v", path, err)
		}
		return r
	}
	for name, versions := range w.keys {
		r := get("GET", "transit/keys/"+name+"?after=0", nil)
		if r.Status != 200 {
			fail("key %s is gone: %s", name, r)
			continue
		}
		latest, _ := r.At("data", "latest_version").(json.Number)
		most := len(versions)
		if w.maybeKey == name && !w.certain {
			most++
		}
		if l, _ := strconv.Atoi(latest.String()); l < len(versions) || l > most {
			fail("key %s has %d versions, %d were acknowledged, %d may be there", name, l, len(versions), most)
		}
		for i, public := range versions {
			if got := r.Text("data", "keys", strconv.Itoa(i+1), "public_key"); got != public {
				fail("version %d of key %s has public key %q, answered was %q", i+1, name, got, public)
			}
		}
		min, _ := r.At("data", "min_decryption_version").(json.Number)
		if want, ok := w.minimum[name]; ok && min.String() != strconv.FormatInt(want, 10) && (w.maybeMin != name || w.certain) {
			fail("key %s has min_decryption_version %s, acknowledged was %d", name, min, want)
		}
	}
	if _, made := w.keys[w.maybeKey]; w.certain && w.maybeKey != "" && !made {
		if r := get("GET", "transit/keys/"+w.maybeKey, nil); r.Status != 404 {
			fail("key %s is there, and its creation was refused as if nothing had happened: %s", w.maybeKey, r)
		}
	}
	if w.policy != "" {
		r := get("GET", "sys/policies/acl/"+w.name, nil)
		if got := r.Text("data", "policy"); got != w.policy && (got != w.maybe || w.certain) {
			fail("the policy is %q, acknowledged was %q", got, w.policy)
		}
	}
	for token, alive := range w.tokens {
		r := get("POST", "auth/token/lookup", object{"token": token})
		if alive && (token != w.maybeToken || w.certain) && r.Status != 200 || !alive && r.Code() != "token_not_found" {
			fail("a token that is alive: %t: %s", alive, r)
		}
	}
	for _, s := range w.signatures {
		if !w.verifies(s) {
			fail("signature %s of %q by version %d of %s does not verify", s.text, s.input, s.version, s.key)
		}
	}
	for _, b := range w.boxes {
		r := get("POST", "transit/decrypt/"+b.key, object{"ciphertext": b.text})
		if r.Text("data", "plaintext") != fixture.Base64(b.input) && r.Code() != "version_too_old" {
			fail("a ciphertext of %s: %s", b.key, r)
		}
	}
	return lost
}

// verifies reports whether a signature matches the public key that the node returned earlier.
func (w *worker) verifies(s cryptoOutput) bool {
	versions := w.keys[s.key]
	if s.version < 1 || s.version > len(versions) {
		return false
	}
	key := fixture.ParsePEM(versions[s.version-1])
	text, ok := strings.CutPrefix(s.text, fmt.Sprintf("vault:v%d:", s.version))
	der, err := base64.StdEncoding.DecodeString(text)
	public, isEC := key.(*ecdsa.PublicKey)
	return ok && err == nil && isEC && ecdsa.VerifyASN1(public, fixture.DigestOf(crypto.SHA256, []byte(s.input)), der)
}
