//go:build slow

package faultrun

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
)

// rotating is a scenario that rotates the keys of many JWT issuers as fast as allowed. Meanwhile,
// simulated external services verify tokens, and cache each JWKS for its full max-age.
type rotating struct {
	*direct
	rotations atomic.Int64
	wanted    int64
	verified  atomic.Int64
	fetched   atomic.Int64
	failed    atomic.Int64
}

// verifiers is the total number of verifiers across all issuers.
const verifiers = 50

// rotateIssuers performs the given number of rotations while injecting a fault alternately into the
// leader and a follower. The label is the fault's name.
func rotateIssuers(r *run, issuers, count int, label string, inject func(*run, *apitest.Node)) {
	o := &rotating{direct: newDirect(r), wanted: int64(count)}
	first := r.members()[0]
	for i := range issuers {
		name := "r" + strconv.Itoa(i)
		first.Must("jwt/issuers/"+name, object{"issuer": "https://" + name + ".example", "alg": "ES256", "jwks_max_age": 1, "leeway": 0, "rotation": object{"lead_time": 2}})
		first.Must("jwt/issuers/"+name+"/profiles/access", object{"ttl": "5s", "max_ttl": "5s"})
	}
	var wg, verifying sync.WaitGroup
	over := atomic.Bool{}
	for i := range issuers {
		name, random := "r"+strconv.Itoa(i), func(k int) *rand.Rand { return rand.New(rand.NewPCG(r.seed, uint64(1000*k+i))) }
		wg.Go(func() { o.rotate(name, random(1)) })
		for k := range verifiers / issuers {
			verifying.Go(func() {
				v := &verifier{rotating: o, issuer: name, random: random(2 + k)}
				for !over.Load() && !r.over() {
					v.step()
					time.Sleep(time.Duration(150+v.random.IntN(150)) * time.Millisecond)
				}
			})
		}
	}
	faults := 0
	for o.rotations.Load() < o.wanted && !r.t.Failed() {
		n := r.leader()
		if faults%2 == 1 {
			n = r.others(n)[r.rand.IntN(2)]
		}
		inject(r, n)
		faults++
		time.Sleep(2 * time.Second)
	}
	wg.Wait()
	over.Store(true)
	verifying.Wait()
	r.res.notes = fmt.Sprintf("%d rotations of %d issuers through %d %s, %d tokens verified elsewhere with %d fetched sets, %d failed", o.rotations.Load(), issuers, faults, label, o.verified.Load(), o.fetched.Load(), o.failed.Load())
}

// killAndRestart kills and restarts a node.
func killAndRestart(r *run, n *apitest.Node) {
	at := time.Now()
	n.Kill()
	r.measureRecovery(at, r.others(n))
	r.restart(n)
	r.settle()
}

// cutOff isolates a node from its peers for longer than its serving lease. Clients can still reach
// the node.
func cutOff(r *run, n *apitest.Node) { r.isolate(n, 5*time.Second) }

// rotate keeps rotating one issuer until all issuers together have made o.wanted rotations.
func (o *rotating) rotate(name string, random *rand.Rand) {
	for i := 0; o.rotations.Load() < o.wanted && !o.r.over(); i++ {
		key := fmt.Sprintf("rotate-%d-%s-%d", o.r.seed, name, i)
		for try := 0; !o.r.over(); try++ { // retry, since a rotation is refused while the previous one is pending
			status, _, _ := o.send(o.any(random), "POST", "/v1/jwt/rotate/"+name, nil, "Idempotency-Key", key)
			if status >= 200 && status < 300 {
				o.rotations.Add(1)
				break
			}
			time.Sleep(200 * time.Millisecond)
		}
	}
}

// verifier is an external service that knows only an issuer's JWKS.
type verifier struct {
	*rotating
	issuer string
	random *rand.Rand

	keys  map[string]*ecdsa.PublicKey
	until time.Time // when the cached keys expire
	held  []heldToken
}

// heldToken is an issued token, which must verify until it expires.
type heldToken struct {
	text    string
	kid     string
	expires int64
}

// step obtains a new token and verifies all unexpired ones.
func (v *verifier) step() {
	status, _, raw := v.send(v.any(v.random), "POST", "/v1/jwt/sign/"+v.issuer+"/access", object{"sub": "user:1", "aud": "api://rotating"})
	var signed struct{ Data struct{ Token string } }
	if status == 200 && json.Unmarshal(raw, &signed) == nil {
		token, err := parseToken(signed.Data.Token)
		if err != nil {
			v.r.h.violated("issuer %s: %v", v.issuer, err)
			return
		}
		v.held = append(v.held, token)
	}
	kept := v.held[:0]
	for _, token := range v.held {
		if !v.fresh() {
			return // the cached JWKS has expired, and no node served a new one
		}
		if time.Now().Unix() >= token.expires {
			continue
		}
		if err := v.check(token); err != nil {
			v.failed.Add(1)
			v.r.h.violated("issuer %s, keys that may be kept for %v more: %v", v.issuer, time.Until(v.until).Round(time.Millisecond), err)
			continue
		}
		v.verified.Add(1)
		kept = append(kept, token)
	}
	v.held = kept
}

// fresh refetches the JWKS if the cached copy has expired, and reports whether the cache is now
// current. The max-age counts from when the request was sent (RFC 9111, section 4.2.3).
func (v *verifier) fresh() bool {
	for try := 0; try < 50; try++ {
		if time.Now().Before(v.until) {
			return true
		}
		asked := time.Now()
		status, header, raw := v.send(v.any(v.random), "GET", "/issuers/"+v.issuer+"/jwks.json", nil)
		age, err := strconv.Atoi(strings.TrimPrefix(header.Get("Cache-Control"), "public, max-age="))
		if status == 200 && err == nil {
			if v.keys, err = parseJWKS(raw); err == nil {
				v.fetched.Add(1)
				v.until = asked.Add(time.Duration(age) * time.Second)
				if age == 0 { // the JWKS is not cacheable, so keep it just long enough for this verification
					v.until = time.Now().Add(10 * time.Millisecond)
				}
				continue
			}
		}
		if status == 200 {
			v.r.h.violated("issuer %s: its JWKS: %v: %.300s", v.issuer, err, raw)
		}
		time.Sleep(50 * time.Millisecond)
	}
	return false
}

func (v *verifier) check(t heldToken) error {
	key := v.keys[t.kid]
	if key == nil {
		return fmt.Errorf("kid %s is not among the %d keys", t.kid, len(v.keys))
	}
	at := strings.LastIndexByte(t.text, '.')
	sig, err := base64.RawURLEncoding.DecodeString(t.text[at+1:])
	digest := sha256.Sum256([]byte(t.text[:at]))
	if err != nil || len(sig) != 64 || !ecdsa.Verify(key, digest[:], new(big.Int).SetBytes(sig[:32]), new(big.Int).SetBytes(sig[32:])) {
		return fmt.Errorf("a signature of %s is not right", t.kid)
	}
	return nil
}

func parseToken(text string) (heldToken, error) {
	parts := strings.Split(text, ".")
	if len(parts) != 3 {
		return heldToken{}, errors.New("the issued token is malformed")
	}
	var header struct{ Kid string }
	var claims struct{ Exp int64 }
	for i, to := range []any{&header, &claims} {
		raw, err := base64.RawURLEncoding.DecodeString(parts[i])
		if err == nil {
			err = json.Unmarshal(raw, to)
		}
		if err != nil {
			return heldToken{}, err
		}
	}
	return heldToken{text, header.Kid, claims.Exp}, nil
}

func parseJWKS(raw []byte) (map[string]*ecdsa.PublicKey, error) {
	var set struct {
		Keys []struct{ Kid, Crv, X, Y string }
	}
	if err := json.Unmarshal(raw, &set); err != nil {
		return nil, err
	}
	keys := map[string]*ecdsa.PublicKey{}
	for _, k := range set.Keys {
		x, errX := base64.RawURLEncoding.DecodeString(k.X)
		y, errY := base64.RawURLEncoding.DecodeString(k.Y)
		if errX != nil || errY != nil || k.Crv != "P-256" {
			return nil, fmt.Errorf("key %s is not a P-256 key", k.Kid)
		}
		key, err := ecdsa.ParseUncompressedPublicKey(elliptic.P256(), append(append([]byte{4}, x...), y...))
		if err != nil {
			return nil, err
		}
		keys[k.Kid] = key
	}
	return keys, nil
}
