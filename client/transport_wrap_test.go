package client

import (
	"context"
	"net/http"
	"net/http/httptrace"
	"testing"
)

type transportFunc func(*http.Request) (*http.Response, error)

func (f transportFunc) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func passThrough(next http.RoundTripper) http.RoundTripper { return transportFunc(next.RoundTrip) }

func TestWrappedCallsKeepTheirOwnContext(t *testing.T) {
	t.Parallel()
	type traceKey struct{}

	gated(t, Config{WrapTransport: passThrough}, func(t *testing.T, g *gate) {
		inputs := numbered(12) // without the wrapper, most of these would share batches
		for _, input := range inputs {
			g.start(context.WithValue(t.Context(), traceKey{}, input), g.signer(), input)
		}

		for _, request := range g.want(inputs...) {
			if trace := request.Context().Value(traceKey{}); trace != request.inputs[0] {
				t.Errorf("the request for %s has the trace of %v", request.inputs[0], trace)
			}
		}
	})
}

func TestWrapTransportCoversBothProtocols(t *testing.T) {
	t.Parallel()
	for name, call := range map[string]func(*Client) error{"HTTP/1.1": doRead, "HTTP/2": doWrite} {
		server := serve(t, data(`{"signature":"vault:v1:AA==","name":"web","latest_version":2}`))
		wrapped := 0
		c, _ := connect(t, Config{
			Addresses: []string{"https://" + server.Listener.Addr().String()},
			WrapTransport: func(next http.RoundTripper) http.RoundTripper {
				return transportFunc(func(r *http.Request) (*http.Response, error) {
					wrapped++
					r = r.Clone(r.Context())
					r.URL.Scheme = "http" // the server has no TLS, so only a wrapped request can succeed
					return next.RoundTrip(r)
				})
			},
		})

		if err := call(c); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if wrapped != 1 {
			t.Errorf("%s: the wrapper saw %d requests, want 1", name, wrapped)
		}
	}
}

func TestCloseReachesAWrappedTransport(t *testing.T) {
	t.Parallel()
	c, _ := connect(t, Config{WrapTransport: passThrough}, serve(t, data(`{}`)))
	ctx := httptrace.WithClientTrace(t.Context(), &httptrace.ClientTrace{GotConn: func(info httptrace.GotConnInfo) {
		if info.Reused {
			t.Error("a connection was still open after Close")
		}
	}})

	for range 2 {
		if _, err := c.Token().LookupSelf(ctx); err != nil {
			t.Fatal(err)
		}
		c.Close()
	}
}
