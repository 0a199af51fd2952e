package verify

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-json-experiment/json"
)

// Revocation says how [CheckRevocation] asks Signet. The caller needs update on jwt/introspect/ISSUER.
type Revocation struct {
	// RoleID and SecretID are the credentials of the service's AppRole.
	RoleID, SecretID string
	// Token returns a Signet token instead. It is called for each question, and must return when ctx ends.
	Token func(ctx context.Context) (string, error)

	// CacheFor is how long an answer is used, and so how long a revoked token may still pass. Zero asks for
	// every request.
	CacheFor time.Duration
	// WhenDown has no default.
	WhenDown Outage
	// URL is the introspection endpoint. The default is the issuer's URL and "/introspect", even with [JWKSURL],
	// so set it if the service reaches Signet at an internal address.
	URL string
}

// Outage says what becomes of a valid token while Signet cannot be asked about it.
type Outage int

// The choices. Signet is down if it cannot be reached, takes more than 2 seconds, or answers 429 or 5xx.
// Other failures, such as wrong credentials, always give [ErrUnavailable].
//
// A wrong address looks like an outage that never ends. So if Revocation.URL is on another host than the one
// that the Verifier gets its keys from, Accept applies only after that URL has responded once.
const (
	Refuse Outage = iota + 1 // the token gets ErrUnavailable
	Accept                   // the token passes, unless Signet's last answer was that it is revoked
)

// CheckRevocation also asks Signet whether each valid token is still active (RFC 7662). A token that is not
// gets the reason [Revoked], whatever the cause.
func CheckRevocation(r Revocation) Option {
	return func(s *settings) error { s.revocation = &r; return nil }
}

// Limits on questions about revocation.
const (
	questionTimeout = 2 * time.Second
	maxAnswers      = 1 << 16 // in about 10 MiB
)

// revocations asks Signet about tokens, and caches the answers.
type revocations struct {
	remote    *remote
	url       string
	authorize func(*http.Request) error // a closure, so that fmt cannot print the credentials
	cacheFor  time.Duration
	whenDown  Outage
	reached   atomic.Bool // url is known to be reachable, so a failure to reach it is an outage

	mu      sync.Mutex
	answers map[tokenHash]answer
	open    map[tokenHash]*question
	failure error // of the last question
}

type tokenHash = [sha256.Size]byte

type answer struct {
	asked   time.Time // when the question began; zero if there is no answer
	revoked bool
}

type question struct {
	answer
	err  error
	done <-chan struct{} // closed when revoked and err are set
}

// errDown marks the failures to which Revocation.WhenDown applies.
var errDown = errors.New("no response from Signet")

// newRevocations takes keysFrom, the URL at which the Verifier starts to look for its keys.
func newRevocations(remote *remote, issuer, keysFrom string, r Revocation) (*revocations, error) {
	id, secret := strings.TrimSpace(r.RoleID), strings.TrimSpace(r.SecretID) // they tend to come from files
	switch {
	case r.WhenDown != Refuse && r.WhenDown != Accept:
		return nil, errors.New("set Revocation.WhenDown to Refuse or Accept")
	case r.CacheFor < 0:
		return nil, errors.New("Revocation.CacheFor is negative")
	case r.Token == nil && (id == "" || secret == ""), r.Token != nil && id+secret != "":
		return nil, errors.New("a Revocation needs either RoleID and SecretID, or Token")
	case r.URL == "":
		r.URL = below(issuer, "introspect")
	}
	authorize := func(req *http.Request) error {
		if r.Token == nil {
			req.SetBasicAuth(url.QueryEscape(id), url.QueryEscape(secret)) // RFC 6749, section 2.3.1
			return nil
		}
		token, err := r.Token(req.Context())
		if err != nil {
			return err
		}
		if token = strings.TrimSpace(token); token == "" || strings.ContainsFunc(token, func(c rune) bool { return c <= ' ' || c > '~' }) {
			return errors.New("the function didn't return a valid token") // net/http would refuse it, which looks like an outage
		}
		req.Header.Set("Authorization", "Bearer "+token)
		return nil
	}
	made := &revocations{
		remote: remote, url: r.URL, authorize: authorize, cacheFor: r.CacheFor, whenDown: r.WhenDown,
		answers: map[tokenHash]answer{}, open: map[tokenHash]*question{},
	}
	made.reached.Store(sameOrigin(r.URL, keysFrom)) // no token is valid until that host has responded
	return made, checkURL("Revocation.URL", r.URL)
}

// probe asks about a text that is no token, if Accept depends on whether the URL is reachable. It returns the
// question to wait for, or nil.
func (r *revocations) probe() *question {
	if r == nil || r.whenDown != Accept || r.reached.Load() {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if q := r.open[tokenHash{}]; q != nil {
		return q
	}
	return r.begin(tokenHash{}, "probe")
}

// ready returns ErrUnavailable if Accept does not apply yet, because the URL has never responded.
func (r *revocations) ready(ctx context.Context) error {
	q := r.probe()
	if q == nil {
		return nil
	}
	if err := r.remote.wait(ctx, q.done); err != nil || r.reached.Load() {
		return err
	}
	return r.neverReached(q.err)
}

func (r *revocations) neverReached(cause error) error {
	return unavailable(fmt.Errorf("can't check for revocation: %s has never responded; "+
		"if the service reaches Signet at another address, set Revocation.URL: %w", r.url, cause))
}

// check returns nil if a token with a valid signature may pass.
func (r *revocations) check(ctx context.Context, token string) error {
	// The signature is left out, because anybody can give an ECDSA signature a second form.
	hash := sha256.Sum256([]byte(token[:strings.LastIndexByte(token, '.')]))
	last, q, err := r.lookUp(hash, token)
	if q != nil {
		if err := r.remote.wait(ctx, q.done); err != nil {
			return err
		}
		if err = q.err; err == nil {
			last = q.answer
		}
	}
	switch {
	case last.revoked:
		return refuse(Revoked, "Signet says that it is not active")
	case errors.Is(err, errDown) && !r.reached.Load():
		return r.neverReached(err)
	case err == nil, r.whenDown == Accept && errors.Is(err, errDown):
		return nil
	}
	return unavailable(fmt.Errorf("can't check for revocation: %w", err))
}

// lookUp returns the last answer about a token. If that is too old, it also returns the question to wait for,
// or why there is none.
func (r *revocations) lookUp(hash tokenHash, token string) (answer, *question, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now, last, q := time.Now(), r.answers[hash], r.open[hash]
	switch {
	case now.Sub(last.asked) < r.cacheFor:
		return last, nil, nil
	case errors.Is(r.failure, errDown) && len(r.open) > 0:
		return last, nil, r.failure // one request at a time waits to see whether Signet is back
	case q != nil && now.Sub(q.asked) < r.cacheFor: // the answer to an older one could miss a revocation
		return last, q, nil
	}
	return last, r.begin(hash, token), nil
}

// begin starts a question. The caller holds r.mu.
func (r *revocations) begin(hash tokenHash, token string) *question {
	q := &question{answer: answer{asked: time.Now()}}
	r.open[hash] = q
	q.done = r.remote.spawn(func() {
		q.revoked, q.err = r.ask(token)
		r.finish(hash, q)
	})
	return q
}

func (r *revocations) finish(hash tokenHash, q *question) {
	r.mu.Lock()
	before := r.failure
	r.failure = q.err
	if r.open[hash] == q {
		delete(r.open, hash)
	}
	if last, known := r.answers[hash]; q.err == nil && !q.asked.Before(last.asked) {
		if !known && len(r.answers) >= maxAnswers {
			for other := range r.answers { // a random one
				delete(r.answers, other)
				break
			}
		}
		r.answers[hash] = q.answer
	}
	r.mu.Unlock()
	r.remote.report("ask about revocations", before, q.err)
}

// ask tries twice, because a single failure is no outage: Signet answers 503 for a token that is being revoked.
func (r *revocations) ask(token string) (revoked bool, err error) {
	ctx, cancel := context.WithTimeout(r.remote.ctx, questionTimeout)
	defer cancel()
	if revoked, err = r.introspect(ctx, token); errors.Is(err, errDown) && ctx.Err() == nil {
		return r.introspect(ctx, token)
	}
	return revoked, err
}

func (r *revocations) introspect(ctx context.Context, token string) (revoked bool, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, r.url, strings.NewReader(url.Values{"token": {token}}.Encode()))
	if err != nil {
		return false, err
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	// Without a token the request is still sent: its fate shows whether the login failed because Signet is down.
	noToken := r.authorize(req)
	_, body, err := r.remote.send(req)
	if !isOutage(err) || isFromSignet(err) {
		r.reached.Store(true)
	}
	switch {
	case isOutage(err):
		return false, fmt.Errorf("%w: %w", errDown, err)
	case noToken != nil:
		return false, fmt.Errorf("Revocation.Token: %w", noToken)
	case err != nil:
		return false, err
	}
	var response struct {
		Active *bool `json:"active"`
	}
	if json.Unmarshal(body, &response) != nil || response.Active == nil {
		return false, fmt.Errorf("%s is not an introspection endpoint", r.url)
	}
	return !*response.Active, nil
}

// isFromSignet reports whether an error is a response of Signet itself, and not one of a proxy.
func isFromSignet(err error) bool {
	e, ok := errors.AsType[*statusError](err)
	return ok && e.code != ""
}

// isOutage tells an outage from a mistake in the settings, which must not turn the check off permanently.
func isOutage(err error) bool {
	if e, ok := errors.AsType[*statusError](err); ok {
		return e.status == http.StatusTooManyRequests || e.status >= 500
	}
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	return err != nil && !untrusted && !errors.Is(err, http.ErrSchemeMismatch)
}
