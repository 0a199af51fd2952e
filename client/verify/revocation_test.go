package verify_test

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/verify"
)

const introspect = "introspect"

func (i *issuer) asking(cacheFor time.Duration, whenDown verify.Outage) *verify.Verifier {
	return i.verifier(verify.CheckRevocation(verify.Revocation{RoleID: "role\n", SecretID: "secret\n", CacheFor: cacheFor, WhenDown: whenDown}))
}

func (i *issuer) revoke(token string, revoked bool) { i.locked(func() { i.revoked[token] = revoked }) }

func TestRevocationIsCached(t *testing.T) {
	inBubble(t, func(t *testing.T, i *issuer) {
		v, uncached, token := i.asking(time.Minute, verify.Refuse), i.asking(0, verify.Refuse), i.token()
		want(t, v, token, nil)
		want(t, uncached, token, nil)
		i.revoke(token, true)
		want(t, uncached, token, verify.Revoked)
		sleep(59 * time.Second)
		want(t, v, token, nil)
		sleep(time.Second)
		want(t, v, token, verify.Revoked, "a missing scope")
		want(t, v, i.token(object{"aud": "other"}), verify.WrongAudience)
		if n := i.count(introspect); n != 4 {
			t.Errorf("%d questions", n)
		}
		i.revoke(token, false) // as when its application is unblocked
		sleep(time.Minute)
		want(t, v, token, nil)
		if text := fmt.Sprintf("%+v %#v", v, v); strings.Contains(text, "secret") {
			t.Error(text)
		}
	})
}

func TestConcurrentRequestsShareAQuestion(t *testing.T) {
	inBubble(t, func(t *testing.T, i *issuer) {
		i.answer(introspect, func(w http.ResponseWriter, _ *http.Request) {
			time.Sleep(time.Second)
			fmt.Fprint(w, `{"active":false}`)
		})
		v, token := i.asking(time.Minute, verify.Accept), i.token()
		// A sender who hangs up must not make an outage of it.
		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		if _, err := v.Verify(ctx, token); !errors.Is(err, verify.ErrUnavailable) {
			t.Error(err)
		}
		var wg sync.WaitGroup
		for range 20 {
			wg.Go(func() {
				if _, err := v.Verify(t.Context(), token); !errors.Is(err, verify.Revoked) {
					t.Error(err)
				}
			})
		}
		if wg.Wait(); i.count(introspect) != 1 {
			t.Errorf("%d questions", i.count(introspect))
		}
	})
}

func TestRevocationWhenSignetFails(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		answer http.HandlerFunc
		accept error
	}{
		"hangs":       {hang, nil},
		"sealed":      {respond(503, ""), nil},
		"rate limit":  {respond(429, ""), nil},
		"credentials": {respond(401, ""), verify.ErrUnavailable},
		"policy":      {respond(403, ""), verify.ErrUnavailable},
		"no endpoint": {respond(404, ""), verify.ErrUnavailable},
		"no verdict":  {respond(200, "{}"), verify.ErrUnavailable},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, i *issuer) {
				accepting, refusing := i.asking(time.Second, verify.Accept), i.asking(time.Second, verify.Refuse)
				good, revoked := i.token(), i.token()
				i.revoke(revoked, true)
				want(t, accepting, revoked, verify.Revoked)
				want(t, refusing, good, nil)
				i.answer(introspect, c.answer)
				sleep(time.Minute)
				want(t, accepting, good, c.accept)
				want(t, accepting, revoked, verify.Revoked)
				want(t, refusing, good, verify.ErrUnavailable)
				i.answer(introspect, nil)
				want(t, refusing, good, nil)
				if i.logged("level=WARN") != 2 || i.logged("again") != 1 {
					t.Error(i.log.String())
				}
			})
		})
	}
}

func TestOnlyOneRequestWaitsForAHangingSignet(t *testing.T) {
	inBubble(t, func(t *testing.T, i *issuer) {
		v := i.asking(time.Minute, verify.Accept)
		i.answer(introspect, hang)
		takes(t, 2*time.Second, func() { want(t, v, i.token(), nil) })
		go v.Verify(t.Context(), i.token())
		sleep(time.Second)
		takes(t, 0, func() { want(t, v, i.token(), nil) })
	})
}

func TestOneFailureIsNoOutage(t *testing.T) {
	inBubble(t, func(t *testing.T, i *issuer) {
		token := i.token()
		i.revoke(token, true)
		i.answer(introspect, func(w http.ResponseWriter, _ *http.Request) {
			i.answer(introspect, nil)
			w.WriteHeader(503)
		})
		want(t, i.asking(0, verify.Accept), token, verify.Revoked)
	})
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func TestUntrustedCertificateIsNoOutage(t *testing.T) {
	inBubble(t, func(t *testing.T, i *issuer) {
		client := &http.Client{Transport: roundTripper(func(r *http.Request) (*http.Response, error) {
			if r.URL.Host == "internal.example" {
				return nil, &tls.CertificateVerificationError{Err: errors.New("unknown authority")}
			}
			return i.RoundTrip(r)
		})}
		v := i.verifier(verify.HTTPClient(client), verify.CheckRevocation(verify.Revocation{RoleID: "role", SecretID: "secret", WhenDown: verify.Accept, URL: "https://internal.example/introspect"}))
		mentions(t, want(t, v, i.token(), verify.ErrUnavailable), "unknown authority")
	})
}

func TestRevocationWithASignetToken(t *testing.T) {
	inBubble(t, func(t *testing.T, i *issuer) {
		token, failure := "sgt.good\n", error(nil)
		v := i.verifier(verify.CheckRevocation(verify.Revocation{Token: func(context.Context) (string, error) { return token, failure }, WhenDown: verify.Accept}))
		want(t, v, i.token(), nil)
		token = "sgt.\ngood"
		mentions(t, want(t, v, i.token(), verify.ErrUnavailable), "didn't return a valid token")
		failure = errors.New("the login failed")
		mentions(t, want(t, v, i.token(), verify.ErrUnavailable), "the login failed")
		i.answer("", respond(503, ""))
		want(t, v, i.token(), nil)
	})
}

// viaInternalAddress returns a Verifier that gets its keys at an internal address, and accepts tokens in an outage.
func (i *issuer) viaInternalAddress(introspectAt string) *verify.Verifier {
	return i.verifier(verify.JWKSURL("https://internal.example/jwks.json"),
		verify.CheckRevocation(verify.Revocation{RoleID: "role", SecretID: "secret", WhenDown: verify.Accept, URL: introspectAt}))
}

func TestAnAddressThatNeverRespondedIsNoOutage(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		url    string
		answer http.HandlerFunc
	}{
		"the public URL hangs":      {"", hang},
		"a proxy has no backend":    {"", respond(502, "")},
		"a misspelled internal URL": {"https://intrenal.example/introspect", hang},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, i *issuer) {
				i.answer(introspect, c.answer)
				v := i.viaInternalAddress(c.url)
				mentions(t, v.Ready(t.Context()), "set Revocation.URL")
				mentions(t, want(t, v, i.token(), verify.ErrUnavailable), "set Revocation.URL")
				i.answer(introspect, nil)
				if err := v.Ready(t.Context()); err != nil {
					t.Error(err)
				}
				i.answer(introspect, c.answer)
				want(t, v, i.token(), nil)
			})
		})
	}
}

// A service that has had no request yet, and never calls Ready, still accepts tokens in its first outage.
func TestAcceptAppliesToAnAddressThatWorks(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		url     string
		atStart http.HandlerFunc
		probes  int
	}{
		"the host of the keys":     {"https://internal.example/introspect", hang, 0},
		"another host":             {"", nil, 1},
		"Signet says it is sealed": {"", respond(503, `{"code":"sealed"}`), 2},
		"it works after the start": {"", respond(502, ""), 3},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, i *issuer) {
				i.answer(introspect, c.atStart)
				v := i.viaInternalAddress(c.url)
				i.answer(introspect, nil)
				if sleep(time.Hour); i.count(introspect) != c.probes {
					t.Errorf("%d questions, want %d", i.count(introspect), c.probes)
				}
				i.answer(introspect, hang)
				want(t, v, i.token(), nil)
				if err := v.Ready(t.Context()); err != nil {
					t.Error(err)
				}
			})
		})
	}
}
