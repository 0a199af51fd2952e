package verify_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/verify"
)

const jwks = "jwks.json"

func TestKeysAreRefreshedWithoutRequests(t *testing.T) {
	inBubble(t, func(t *testing.T, i *issuer) {
		v, next := i.verifier(), newSigner()
		if sleep(299 * time.Second); i.count(jwks) != 1 {
			t.Errorf("%d fetches within max-age", i.count(jwks))
		}
		if sleep(time.Second); i.count("304 "+jwks) != 1 {
			t.Error("the keys were not revalidated after max-age")
		}
		want(t, v, i.token(), nil)
		i.publish(next)
		sleep(300 * time.Second)
		i.answer("", hang)
		takes(t, 0, func() { want(t, v, next.token(), nil) })
		i.answer("", nil)
		want(t, v, i.token(), verify.UnknownKey)
	})
}

func TestCacheControl(t *testing.T) {
	t.Parallel()
	for header, after := range map[string]time.Duration{
		"|": 5 * time.Minute, "max-age=60|": time.Minute, `public, MAX-AGE="60"|20`: 40 * time.Second, "max-age=60|90": time.Second, "max-age=0|": time.Second,
		"max-age=-5|": time.Second, "no-store, max-age=60|": time.Second, "max-age=60, no-cache|": time.Second, "max-age=99999999999999999999|": time.Hour,
	} {
		t.Run(header, func(t *testing.T) {
			inBubble(t, func(t *testing.T, i *issuer) {
				i.answer(jwks, func(w http.ResponseWriter, _ *http.Request) {
					control, age, _ := strings.Cut(header, "|")
					w.Header().Set("Cache-Control", control)
					w.Header().Set("Age", age)
					w.Write(jose.AppendJWKS(nil, i.jwk()))
				})
				i.verifier()
				sleep(after - time.Millisecond)
				before := i.count(jwks)
				if sleep(time.Millisecond); before != 1 || i.count(jwks) != 2 {
					t.Errorf("%d fetches before %s, and then %d", before, after, i.count(jwks))
				}
			})
		})
	}
}

func TestAttacks(t *testing.T) {
	t.Parallel()
	t.Run("jwks_fetch_limits", func(t *testing.T) {
		inBubble(t, func(t *testing.T, i *issuer) {
			v, next := i.verifier(), newSigner()
			for range 30 {
				var wg sync.WaitGroup
				for range 10 {
					wg.Go(func() {
						if _, err := v.Verify(t.Context(), newSigner().token()); !errors.Is(err, verify.UnknownKey) {
							t.Error(err)
						}
					})
				}
				wg.Wait()
				sleep(time.Second)
			}
			if n := i.count(jwks); n != 1+3 {
				t.Errorf("%d fetches in 30 s", n)
			}
			i.publish(next) // as after a compromise
			want(t, v, next.token(), nil)
			want(t, v, i.token(), verify.UnknownKey)
		})
	})
	t.Run("a token names its own keys", func(t *testing.T) {
		inBubble(t, func(t *testing.T, i *issuer) {
			forger := newSigner()
			header := object{"alg": "EdDSA", "kid": forger.kid, "jku": issuerURL + "/forged", "x5u": issuerURL + "/forged"}
			if want(t, i.verifier(), forger.sign(header, object{}), verify.UnknownKey); i.count("forged") != 0 {
				t.Error("the token's URL was fetched")
			}
		})
	})
}

func TestKeyReplacedUnderItsKID(t *testing.T) {
	inBubble(t, func(t *testing.T, i *issuer) {
		v, next := i.verifier(), signer{i.kid, newSigner().private}
		i.publish(next)
		want(t, v, next.token(), nil)
		if want(t, v, i.token(), verify.BadSignature); i.count(jwks) != 2 {
			t.Errorf("%d fetches within the limit", i.count(jwks))
		}
		i.answer("", respond(503, ""))
		sleep(10 * time.Second)
		want(t, v, i.token(), verify.BadSignature)
		want(t, v, next.token(), nil)
	})
}

// The keys of a fetch that began before the key was published must not be the last word.
func TestUnknownKeyDuringAFetch(t *testing.T) {
	inBubble(t, func(t *testing.T, i *issuer) {
		i.answer(jwks, func(w http.ResponseWriter, _ *http.Request) {
			time.Sleep(time.Second)
			w.Write(jose.AppendJWKS(nil, i.jwk()))
		})
		v, next := i.verifier(), newSigner()
		i.answer(jwks, nil)
		i.publish(next)
		want(t, v, next.token(), nil)
	})
}

func TestKeysOutlastAnOutage(t *testing.T) {
	t.Parallel()
	other := newSigner().jwk()
	for name, c := range map[string]struct {
		answer http.HandlerFunc
		cause  string
	}{
		"hangs":           {hang, "deadline"},
		"sealed":          {respond(503, `{"code":"sealed"}`), "status 503 sealed"},
		"a proxy's 404":   {respond(404, "no route"), "status 404"},
		"a page":          {respond(200, "<html>"), "must be a JWKS"},
		"no keys":         {respond(200, "{}"), "must be a JWKS"},
		"a kid twice":     {respond(200, string(jose.AppendJWKS(nil, other, other))), "same kid"},
		"a secret":        {respond(200, `{"keys":[{"kty":"oct","k":"AAAA"}]}`), "private or symmetric"},
		"too many keys":   {respond(200, `{"keys":[`+strings.Repeat("1,", 1000)+`1]}`), "at most 1000"},
		"too long":        {respond(200, strings.Repeat(" ", 4<<20+1)), "longer than 4 MiB"},
		"a redirect":      {http.RedirectHandler(issuerURL+"/elsewhere", http.StatusFound).ServeHTTP, "status 302"},
		"a forged detail": {respond(500, `{"code":"a\nb"}`), "status 500"},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, i *issuer) {
				v := i.verifier()
				i.answer("", c.answer)
				sleep(302 * time.Second)
				takes(t, 0, func() { want(t, v, i.token(), nil) })
				sleep(time.Minute)
				// A token of an unknown key may be good.
				mentions(t, want(t, v, newSigner().token(), verify.ErrUnavailable), c.cause)
				if want(t, v, i.token(), nil); i.count(jwks) > 12 || i.logged("level=WARN") != 1 {
					t.Errorf("%d fetches, %d warnings", i.count(jwks), i.logged("level=WARN"))
				}
				i.answer("", nil)
				sleep(20 * time.Second)
				if want(t, v, i.token(), nil); i.logged("again") != 1 {
					t.Error("the recovery was not logged")
				}
			})
		})
	}
}

func TestKeysServeFor24Hours(t *testing.T) {
	inBubble(t, func(t *testing.T, i *issuer) {
		v := i.verifier()
		sleep(300 * time.Second) // the hours count from this 304
		i.answer("", hang)
		sleep(24*time.Hour - time.Second)
		want(t, v, i.token(), nil)
		sleep(time.Second)
		want(t, v, i.token(), verify.ErrUnavailable)
		i.answer("", nil)
		sleep(20 * time.Second)
		want(t, v, i.token(), nil)
	})
}

func TestStartWhileSignetIsDown(t *testing.T) {
	inBubble(t, func(t *testing.T, i *issuer) {
		i.answer("", hang)
		var v *verify.Verifier
		takes(t, 0, func() { v = i.verifier() })
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		takes(t, time.Second, func() { mentions(t, v.Ready(ctx), "deadline") })
		takes(t, 4*time.Second, func() { want(t, v, i.token(), verify.ErrUnavailable) })
		i.answer("", nil)
		sleep(time.Second)
		if want(t, v, i.token(), nil); v.Ready(t.Context()) != nil {
			t.Error("not ready")
		}
	})
}

func TestCloseEndsAFetch(t *testing.T) {
	inBubble(t, func(t *testing.T, i *issuer) {
		i.answer("", hang)
		v := i.verifier()
		time.AfterFunc(time.Second, v.Close)
		takes(t, time.Second, func() { mentions(t, want(t, v, i.token(), verify.ErrUnavailable), "closed") })
		if sleep(time.Hour); i.count("openid-configuration") != 1 || i.logged("WARN") != 0 {
			t.Error("it went on after Close")
		}
	})
}

func TestDeletedIssuerLosesItsKeys(t *testing.T) {
	inBubble(t, func(t *testing.T, i *issuer) {
		v := i.verifier()
		i.answer("", respond(404, `{"code":"not_found"}`))
		sleep(300 * time.Second)
		mentions(t, want(t, v, i.token(), verify.ErrUnavailable), "404 not_found")
		i.answer("", nil) // restored, with the same ETag
		sleep(10 * time.Second)
		want(t, v, i.token(), nil)
	})
}

func TestDiscovery(t *testing.T) {
	t.Parallel()
	for body, cause := range map[string]string{
		`{"issuer":"https://other.example","jwks_uri":"https://other.example/jwks.json"}`: `is "https://other.example"`,
		`{"issuer":"` + issuerURL + `","jwks_uri":"http://signet.example/jwks.json"}`:     "loopback",
		`{"issuer":"` + issuerURL + `"}`:                                                  "jwks_uri",
		`<html>`:                                                                          "discovery document",
	} {
		t.Run(cause, func(t *testing.T) {
			inBubble(t, func(t *testing.T, i *issuer) {
				i.answer("openid-configuration", respond(200, body))
				mentions(t, i.verifier().Ready(t.Context()), cause)
				want(t, i.verifier(verify.JWKSURL("https://internal.example/jwks.json")), i.token(), nil)
			})
		})
	}
	t.Run("the keys move", func(t *testing.T) {
		inBubble(t, func(t *testing.T, i *issuer) {
			i.verifier()
			i.locked(func() { i.jwksURI = "https://cdn.example/moved" })
			if sleep(300 * time.Second); i.count("moved") != 1 {
				t.Error("the new URL was not fetched")
			}
		})
	})
	t.Run("only discovery is down", func(t *testing.T) {
		inBubble(t, func(t *testing.T, i *issuer) {
			v := i.verifier()
			i.answer("openid-configuration", respond(502, ""))
			i.publish()
			sleep(300 * time.Second)
			want(t, v, i.token(), verify.UnknownKey)
			mentions(t, v.Ready(t.Context()), "shared secret")
		})
	})
}

func TestKeysThatAreSkipped(t *testing.T) {
	inBubble(t, func(t *testing.T, i *issuer) {
		unbound := newSigner()
		i.keys = append(i.keys, []byte(`{"kty":"future"}`), bytes.Replace(unbound.jwk(), []byte(`"alg":"EdDSA",`), nil, 1))
		v := i.verifier()
		want(t, v, i.token(), nil)
		want(t, v, unbound.token(), verify.UnknownKey)
	})
}

// Each rotation is published a lead time ahead, while forged tokens use up the fetches for unknown keys. The
// tokens live so long that the JWKS ends up with every key.
func TestTwoHundredRotationsInARow(t *testing.T) {
	inBubble(t, func(t *testing.T, i *issuer) {
		v, all := i.verifier(), []signer{i.signer}
		for n := range 200 {
			sleep(time.Duration(n) * time.Second)
			want(t, v, newSigner().token(), verify.UnknownKey)
			all = append(all, newSigner())
			i.locked(func() { i.keys = append(i.keys, all[n+1].jwk()) })
			sleep(300 * time.Second)
			want(t, v, all[n+1].token(), nil)
		}
		i.answer("", hang)
		sleep(time.Hour)
		for n, s := range all {
			want(t, v, s.token(object{"sub": fmt.Sprint(n)}), nil)
		}
	})
}
