package outbound

import (
	"context"
	"encoding/pem"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/testtier"
)

func TestCheckAddress(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		addresses      string
		plain, lenient bool // whether the zero policy allows them, and the others
	}{
		{"10.0.0.1 192.168.1.1 100.64.0.1 203.0.113.7 2001:db8::1 fd00::1 ::ffff:10.0.0.1 64:ff9b::cb00:7107", true, true},
		{"127.0.0.1 127.9.9.9 ::1 ::ffff:127.0.0.1 ::1%lo", false, true},
		{"169.254.169.254 169.254.170.2 ::ffff:169.254.169.254 64:ff9b::a9fe:a9fe ::a9fe:a9fe fe80::1 fe80::1%eth0", false, false},
		{"0.0.0.0 0.1.2.3 :: ::ffff:0.0.0.0 224.0.0.1 ff02::1 255.255.255.255", false, false},
		{"100.100.100.200 168.63.129.16 192.0.0.192 fd00:ec2::254 fd00:ec2::254%eth0 fd00:ec2::23 fd20:ce::254", false, false},
	} {
		for text := range strings.FieldsSeq(c.addresses) {
			for p, want := range map[Policy]bool{{}: c.plain, {Loopback: true}: c.lenient, {Dev: true}: c.lenient} {
				if err := p.CheckAddress(netip.MustParseAddr(text)); (err == nil) != want || err != nil && !errors.Is(err, ErrAddress) {
					t.Errorf("%s under %+v: %v", text, p, err)
				}
			}
		}
	}
}

func TestCheckURL(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		policy    Policy
		url, want string
	}{
		{Policy{}, "https://issuer.example/keys?a=b", ""},
		{Policy{}, "issuer.example", "begins with https://"},
		{Policy{}, "javascript://a/%0Aalert(1)", "begins with https://"},
		{Policy{}, "https://ann:hunter2@issuer.example", "user name or password"},
		{Policy{}, "https://LOCALHOST:1", "allow_loopback"},
		{Policy{Loopback: true}, "https://[::1]:1", ""},
		{Policy{Loopback: true}, "http://127.0.0.1:1", "development node"},
		{Policy{Dev: true}, "http://localhost:1", ""},
		{Policy{Dev: true}, "http://issuer.example", "development node"},
		{Policy{Dev: true}, "https://169.254.169.254/", "link-local"},
	} {
		err := c.policy.CheckURL(c.url)
		if (err == nil) != (c.want == "") || err != nil && (!strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "hunter2")) {
			t.Errorf("%s under %+v: %v", c.url, c.policy, err)
		}
	}
}

func serve(t *testing.T, h http.HandlerFunc) (server *httptest.Server, c *Client, ca string) {
	t.Helper()
	server = httptest.NewUnstartedServer(h)
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	t.Cleanup(server.Close)
	ca = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
	c, err := New(Policy{Loopback: true}, ca)
	if err != nil {
		t.Fatal(err)
	}
	return server, c, ca
}

func get(ctx context.Context, c *Client, url string) (*Response, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	return c.Do(req, Caller{})
}

func TestResponsesAreBounded(t *testing.T) {
	t.Parallel()
	server, c, _ := serve(t, func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/fits":
			_, _ = w.Write(make([]byte, MaxBody))
		case "/large":
			_, _ = w.Write(make([]byte, MaxBody+1))
		case "/redirect":
			http.Redirect(w, r, "/fits", http.StatusTemporaryRedirect)
		case "/stalls":
			_ = http.NewResponseController(w).Flush()
			<-r.Context().Done()
		}
	})
	cases := map[string]error{"/fits": nil, "/large": ErrTooLarge, "/redirect": ErrRedirect}
	if !testtier.Quick() {
		cases["/stalls"] = ErrTimeout
	}
	for path, want := range cases {
		if resp, err := get(t.Context(), c, server.URL+path); !errors.Is(err, want) || err == nil && len(resp.Body) != MaxBody {
			t.Errorf("%s: %v", path, err)
		}
	}
}

func TestRequestsDoNotPileUp(t *testing.T) {
	t.Parallel()
	server, c, _ := serve(t, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	ctx, cancel := context.WithCancel(t.Context())
	var requests sync.WaitGroup
	results := make(chan error, MaxPending+1)
	for range MaxPending + 1 {
		requests.Go(func() {
			_, err := get(ctx, c, server.URL)
			results <- err
		})
	}
	if err := <-results; !errors.Is(err, ErrBusy) {
		t.Errorf("the first to end: %v", err)
	}
	cancel()
	if requests.Wait(); len(c.queue.tickets) != 0 {
		t.Errorf("%d requests still count", len(c.queue.tickets))
	}
}

// The check of the URL cannot see where a name leads, so the dialer must judge for itself.
func TestAddressIsJudgedAtConnectTime(t *testing.T) {
	t.Parallel()
	server, _, ca := serve(t, func(http.ResponseWriter, *http.Request) {})
	c, err := New(Policy{}, ca)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if _, err := c.direct.DialContext(ctx, "tcp", server.Listener.Addr().String()); !errors.Is(err, ErrAddress) {
		t.Errorf("got %v", err)
	}
}

func TestCA(t *testing.T) {
	t.Parallel()
	server, _, ca := serve(t, func(http.ResponseWriter, *http.Request) {})
	for text, good := range map[string]bool{
		"\ufeff" + ca: true, strings.ReplaceAll(ca, "\n", " "): true, strings.ReplaceAll(ca, "\n", `\n`): true, ca + ca: true,
		"ca.pem": false, ca + ca[:100]: false, "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n": false,
	} {
		c, err := New(Policy{Loopback: true}, text)
		if err == nil {
			_, err = get(t.Context(), c, server.URL)
		}
		if (err == nil) != good || !good && c != nil {
			t.Errorf("%.40q: %v", text, err)
		}
	}
	system, _ := New(Policy{Loopback: true}, "")
	if _, err := get(t.Context(), system, server.URL); err == nil || !strings.Contains(err.Error(), "certificate") {
		t.Errorf("with the system's roots: %v", err)
	}
}
