//go:build slow

package faultrun

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
)

// direct is a lightweight HTTP client for scenarios that send tens of thousands of requests. The
// apitest client is unsuitable for those, because it keeps every response in memory.
type direct struct {
	r     *run
	http  map[*apitest.Node]*http.Client
	nodes []*apitest.Node
	urls  map[*apitest.Node]string // each node's base URL, which stays the same across restarts
}

func newDirect(r *run) *direct {
	d := &direct{r: r, nodes: r.members(), http: map[*apitest.Node]*http.Client{}, urls: map[*apitest.Node]string{}}
	for _, n := range d.nodes {
		d.urls[n] = n.URL()
		d.http[n] = &http.Client{Transport: n.Transport(), Timeout: requestTimeout}
		r.t.Cleanup(d.http[n].CloseIdleConnections)
	}
	return d
}

func (d *direct) any(random *rand.Rand) *apitest.Node { return d.nodes[random.IntN(len(d.nodes))] }

// send sends one request. path must start with a slash. status is 0 if there was no response.
func (d *direct) send(n *apitest.Node, method, path string, body any, headers ...string) (status int, header http.Header, content []byte) {
	var in io.Reader
	if body != nil {
		raw, err := json.Marshal(body)
		if err != nil {
			panic(err)
		}
		in = bytes.NewReader(raw)
	}
	d.r.count()
	req, err := http.NewRequestWithContext(context.Background(), method, d.urls[n]+path, in)
	if err != nil {
		panic(err)
	}
	req.Header.Set(wire.HeaderToken, d.r.root)
	for i := 0; i+1 < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	resp, err := d.http[n].Do(req)
	if err != nil {
		return 0, nil, nil
	}
	defer func() { _ = resp.Body.Close() }()
	if content, err = io.ReadAll(resp.Body); err != nil {
		return 0, nil, nil
	}
	return resp.StatusCode, resp.Header, content
}

// postUntilSuccess retries a write on random nodes, always with the same Idempotency-Key. The
// scenario fails if no attempt succeeds within writeTimeout.
func (d *direct) postUntilSuccess(random *rand.Rand, key, path string, body any) (content []byte, by *apitest.Node, ok bool) {
	last := ""
	for end := time.Now().Add(writeTimeout); time.Now().Before(end); {
		n := d.any(random)
		status, _, content := d.send(n, "POST", path, body, "Idempotency-Key", key)
		switch {
		case status >= 200 && status < 300:
			return content, n, true
		case status != 0:
			last = fmt.Sprintf("%d %s", status, content)
		}
		time.Sleep(time.Duration(5+random.IntN(40)) * time.Millisecond)
	}
	d.r.h.violated("POST %s: no success for %v, at last %s", path, writeTimeout, last)
	return nil, nil, false
}
