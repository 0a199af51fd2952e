package fastpath

import (
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
)

// responses covers the ways in which a handler can respond.
var responses = map[string]http.HandlerFunc{
	"/nothing": func(http.ResponseWriter, *http.Request) {},
	"/204":     func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) },
	"/unsized": func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "one")
		w.Header().Set("Too-Late", "yes")
		w.WriteHeader(http.StatusTeapot)
		_, _ = io.WriteString(w, strings.Repeat("two", bufferSize))
	},
	"/large": func(w http.ResponseWriter, _ *http.Request) {
		sized(w, http.StatusOK, strings.Repeat("large", bufferSize))
	},
	"/warns": func(w http.ResponseWriter, _ *http.Request) {
		w.Header()["Warning"] = []string{" a\r\nSet-Cookie: b\n", "é"}
		sized(w, http.StatusConflict, "")
	},
	"/watched": func(w http.ResponseWriter, r *http.Request) {
		r.Context().Done()
		sized(w, http.StatusOK, "watched")
	},
}

// TestStreamsAreServedAsByNetHTTP sends the same bytes to a server with the fast path and to one without.
func TestStreamsAreServedAsByNetHTTP(t *testing.T) {
	var usual, odd []string
	for _, name := range slices.Sorted(maps.Keys(accepted)) {
		usual = append(usual, accepted[name])
	}
	for _, path := range slices.Sorted(maps.Keys(responses)) {
		usual = append(usual, post(path, "{}"))
	}
	usual = append(usual, post("/refused", plainRequest), plainRequest+"\r\n")
	for _, name := range slices.Sorted(maps.Keys(leftToNetHTTP)) {
		odd = append(odd, leftToNetHTTP[name])
	}
	odd = append(odd, post("/unsuited", "{}"), strings.ReplaceAll(plainRequest, "\r", ""), withField("A: "+strings.Repeat("b", bufferSize)))
	for _, size := range []int{bufferSize - 1, bufferSize, bufferSize + 1, 3 * bufferSize} {
		odd = append(odd, post("/a", strings.Repeat("x", size-len(post("/a", ""))-3)))
	}
	bothWays(t, func(t *testing.T, secure bool) {
		fast, plain := start(t, options{tls: secure, special: responses}), start(t, options{tls: secure, special: responses, netHTTPOnly: true})
		random := rand.New(rand.NewPCG(1, 2))
		for _, request := range odd {
			stream := plainRequest
			for range 2 { // the connection is handed back, taken again, and handed back again
				for range random.IntN(4) {
					stream += usual[random.IntN(len(usual))]
				}
				stream += request + strings.Repeat(plainRequest, restFor)
				for range 12 {
					stream += usual[random.IntN(len(usual))]
				}
			}
			got, want := exchange(fast.dial(t), stream, 1+random.IntN(2000)), exchange(plain.dial(t), stream, len(stream))
			if !slices.Equal(got, want) {
				t.Fatalf("with %q:\n got %.300q\nwant %.300q", request, got, want)
			}
		}
		if n := fast.fast.Load(); n < 200 {
			t.Errorf("only %d requests took the fast path", n)
		}
	})
}

// exchange sends a stream in pieces, and returns the responses up to the first that ends the connection.
func exchange(p *peer, stream string, piece int) (got []string) {
	defer p.Close()
	go func() {
		for part := range slices.Chunk([]byte(stream), piece) {
			p.send(string(part))
		}
		p.closeWrite()
	}()
	for {
		response, _ := p.receive() // a refusal may end in a reset
		if response == "" {
			return got
		}
		if got = append(got, response); strings.Contains(response, "close=true") {
			return got
		}
	}
}

func TestASlowRequestGoesToNetHTTP(t *testing.T) {
	bothWays(t, func(t *testing.T, secure bool) {
		s := start(t, options{tls: secure})
		want := s.dial(t).do(plainRequest)
		for _, cut := range []int{1, 10, len(plainRequest) - 1} {
			p := s.dialFast(t)
			p.send(plainRequest[:cut])
			time.Sleep(3 * patience)
			if got := p.do(plainRequest[cut:]); got != want {
				t.Errorf("cut at %d: got %s, want %s", cut, got, want)
			}
		}
		// net/http lets the handler refuse a request whose body never comes.
		refusal := s.dialFast(t).do("POST /refused HTTP/1.1\r\nHost: node\r\nContent-Length: 1000000\r\n\r\n")
		if !strings.Contains(refusal, "403") {
			t.Error(refusal)
		}
	})
}

func TestWhichConnectionsAreTaken(t *testing.T) {
	s := start(t, options{special: responses})
	for name, first := range map[string]string{
		"refused": post("/refused", ""), "unsuited": post("/unsuited", ""), "no length": post("/unsized", ""), "GET": changed("POST", "GET"),
		"large":    post("/a", strings.Repeat("x", bufferSize)),
		"chunked":  changed("Content-Length: 2\r\n\r\n{}", "Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n"),
		"HTTP/1.0": changed("1.1", "1.0\r\nConnection: keep-alive"),
	} {
		p := s.dial(t)
		p.do(first)
		if p.do(plainRequest); s.fast.Load() != 0 {
			t.Fatalf("the connection was taken after the request %q", name)
		}
	}
	p := s.dialFast(t)
	p.do(post("/unsuited", ""))
	for range restFor { // the request that caused the hand-back counts too
		p.do(plainRequest)
	}
	rested := s.fast.Load()
	if p.do(plainRequest); rested != 1 || s.fast.Load() != 2 {
		t.Errorf("%d requests were fast until the end of the rest, and %d after it; want 1 and 2", rested, s.fast.Load())
	}
}

func TestHTTP2StaysWithNetHTTP(t *testing.T) {
	s := start(t, options{tls: true})
	s.dialFast(t).do(post("/unsuited", "")) // a hand-back calls Serve again
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: s.tls, ForceAttemptHTTP2: true}}
	defer client.CloseIdleConnections()
	for range 3 {
		r, err := client.Post("https://"+s.addr+"/a", "text/plain", strings.NewReader("{}"))
		if err != nil {
			t.Fatal(err)
		}
		if _, err = io.ReadAll(r.Body); err != nil || r.Proto != "HTTP/2.0" || s.fast.Load() != 1 {
			t.Errorf("%s, %d fast requests, %v", r.Proto, s.fast.Load(), err)
		}
	}
}
