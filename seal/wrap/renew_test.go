package wrap

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// served returns a Transit that talks to a test server with the given handler.
func served(t *testing.T, handler http.HandlerFunc) *Transit {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return transit(t, TransitConfig{Address: server.URL, KeyName: "k", Token: "t"})
}

func TestRenewalWarnings(t *testing.T) {
	t.Parallel()
	const plain = `"ttl":100,"creation_ttl":600,"renewable":true,"orphan":true`
	for name, c := range map[string]struct {
		lookup string
		grants []int // TTL in seconds that each renewal grants; -N makes it fail with HTTP status N
		warns  string
		wait   time.Duration // longest acceptable delay until the next renewal
	}{
		"periodic orphan":        {plain + `,"period":600`, []int{600, 599, 600}, "", 300 * time.Second},
		"period of a role":       {plain + `,"role":"r"`, []int{600, 600}, "", 300 * time.Second},
		"period was lowered":     {plain + `,"role":"r"`, []int{600, 60, 60}, "", 30 * time.Second},
		"short period":           {`"ttl":2,"period":2,"renewable":true,"orphan":true`, []int{2}, "", time.Second},
		"no expiry":              {`"ttl":0,"expire_time":null,"orphan":true`, []int{-500}, "", time.Hour},
		"last second":            {`"ttl":0,"expire_time":"2026-01-01T00:00:00Z"`, []int{-500}, "not renewable", time.Second},
		"not renewable":          {`"ttl":100`, []int{-500}, "not renewable", 50 * time.Second},
		"not periodic":           {plain, []int{600}, "not periodic", 300 * time.Second},
		"explicit maximum":       {plain + `,"period":600,"explicit_max_ttl":9000`, []int{600}, "explicit_max_ttl", 300 * time.Second},
		"limited number of uses": {plain + `,"period":600,"num_uses":19`, []int{600}, "limited number of uses", 300 * time.Second},
		"child":                  {`"ttl":100,"period":600,"renewable":true`, []int{600}, "not an orphan", 300 * time.Second},
		"capped at once":         {plain + `,"role":"r"`, []int{100}, "less time than before", 50 * time.Second},
		"capped later":           {plain + `,"role":"r"`, []int{600, 400, 399}, "less time than before", 200 * time.Second},
		"past its maximum":       {plain, []int{-400}, "reached its maximum", time.Second},
		"not allowed":            {plain, []int{-403}, "renew-self", time.Second},
		"outage":                 {plain, []int{-503, -503}, "responded with 503", 2 * time.Second},
		"outage is over":         {plain + `,"period":600`, []int{-503, 600}, "", 300 * time.Second},
	} {
		var r renewer
		for _, grant := range c.grants {
			r.transit = served(t, func(w http.ResponseWriter, rq *http.Request) {
				switch {
				case rq.Method == http.MethodGet:
					fmt.Fprintf(w, `{"data":{%s}}`, c.lookup)
				case grant < 0:
					w.WriteHeader(-grant)
				default:
					fmt.Fprintf(w, `{"auth":{"lease_duration":%d}}`, grant)
				}
			})
			r.attempt(t.Context())
		}
		if got := r.status.Warning + r.status.Detail; !strings.Contains(got, c.warns) || (got == "") != (c.warns == "") || r.wait() > c.wait {
			t.Errorf("%s: warning %q, next attempt in %s", name, got, r.wait())
		}
		if _, expires := r.status.TTL(); expires == (name == "no expiry") {
			t.Errorf("%s: %+v", name, r.status)
		}
	}
}

func TestThePublicWarningNamesNoAddressAndNoFile(t *testing.T) {
	t.Parallel()
	for _, status := range []int{400, 403, 503} {
		r := renewer{transit: served(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) })}
		check := func(private string) {
			if r.attempt(t.Context()); strings.Contains(r.status.Warning, private) || !strings.Contains(r.status.Detail, private) {
				t.Errorf("%d: %+v", status, r.status)
			}
		}
		check("127.0.0.1")
		r.transit.token = token{file: t.TempDir()}
		check(r.transit.token.file)
	}
}

// A slow renewal must not be mistaken for a token nearing its maximum TTL. A Signet server acting
// as the external KMS reports the TTL left when it responds, so a slow renewal appears to grant a
// shorter TTL.
func TestSlowRenewalIsNotMistakenForMaxTTL(t *testing.T) {
	t.Parallel()
	r := renewer{granted: 600, transit: served(t, func(w http.ResponseWriter, _ *http.Request) {
		time.Sleep(time.Second)
		fmt.Fprint(w, `{"auth":{"lease_duration":598}}`)
	})}
	if err := r.renew(t.Context()); err != nil || r.capped {
		t.Errorf("capped %t, %v", r.capped, err)
	}
}
