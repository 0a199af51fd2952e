package verify

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// Limits on fetching a document.
const (
	fetchTimeout  = 5 * time.Second
	minMaxAge     = time.Second
	maxMaxAge     = time.Hour
	defaultMaxAge = 5 * time.Minute // if a response has no max-age
)

// document is what HTTP caching needs to know of one public document (RFC 9111).
type document struct {
	url     string
	etag    string    // of the last body that was accepted
	expires time.Time // when it should be fetched again
}

// refresh fetches the document, and gives the body to accept unless it is unchanged.
func (d *document) refresh(r *remote, accept func(body []byte) error) error {
	ctx, cancel := context.WithTimeout(r.ctx, fetchTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, d.url, nil)
	if err != nil {
		return err
	}
	if d.etag != "" {
		req.Header.Set("If-None-Match", d.etag)
	}
	sent := time.Now()
	resp, body, err := r.send(req)
	if err != nil {
		return err
	}
	if resp.StatusCode == http.StatusOK || d.etag == "" {
		if err := accept(body); err != nil {
			return fmt.Errorf("%s: %w", d.url, err)
		}
		d.etag = resp.Header.Get("Etag")
	}
	d.expires = sent.Add(freshFor(resp.Header))
	return nil
}

// freshFor returns what is left of a response's max-age (RFC 9111, section 4.2), within the limits.
func freshFor(h http.Header) time.Duration {
	seconds := func(text string) time.Duration {
		n, _ := strconv.ParseUint(strings.Trim(text, `"`), 10, 31) // 0 if malformed, the maximum if too large
		return time.Duration(n) * time.Second
	}
	maxAge := defaultMaxAge
	for directive := range strings.SplitSeq(strings.ToLower(strings.Join(h.Values("Cache-Control"), ",")), ",") {
		switch name, value, _ := strings.Cut(strings.TrimSpace(directive), "="); {
		case name == "max-age":
			maxAge = seconds(value)
		case name == "no-store", name == "no-cache" && value == "":
			return minMaxAge
		}
	}
	return min(max(maxAge-seconds(h.Get("Age")), minMaxAge), maxMaxAge)
}
