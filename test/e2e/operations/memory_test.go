//go:build slow

package operations_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
)

// Concurrent 20 MiB encrypt requests all succeed, some after a retry. The node's peak memory stays
// in proportion to its memory budget for request bodies.
func TestLargeRequestsStayWithinMemoryBudget(t *testing.T) {
	t.Parallel()
	if os.Getenv("SIGNET_TEST_RACE") == "1" {
		t.Skip("the race detector takes most of the memory")
	}
	item := `{"plaintext":"` + strings.Repeat("QUFB", 5000) + `"}`
	for name, body := range map[string]string{
		"one":   `{"plaintext":"` + strings.Repeat("QUFB", 5<<20) + `"}`,
		"batch": `{"batch_input":[` + strings.Repeat(item+",", 999) + item + `]}`,
	} {
		t.Run(name, func(t *testing.T) {
			// Measure up to three times. A busy machine can delay garbage collection and inflate
			// one measurement, but a real regression inflates all three.
			const limit, attempts = 800, 3
			for range attempts {
				peak := peakMemoryOfEncrypts(t, body)
				t.Logf("peak memory: %d MiB", peak)
				if peak <= limit || t.Failed() {
					return
				}
			}
			t.Errorf("the node used more than %d MiB in all %d attempts", limit, attempts)
		})
	}
}

// peakMemoryOfEncrypts sends body to a new node from 12 clients at once, and returns the node's
// peak memory in MiB.
func peakMemoryOfEncrypts(t *testing.T, body string) int {
	t.Helper()
	n := apitest.New(t, apitest.Durability("os"))
	n.Must("transit/keys/box", object{"type": "aes256-gcm96"})
	defer n.Stop()
	client := &http.Client{Transport: n.Transport()} // bypass n.Send, which would record every response
	encrypt := func() (int, error) {
		req, err := http.NewRequest("POST", n.URL()+"/v1/transit/encrypt/box", strings.NewReader(body))
		if err != nil {
			return 0, err
		}
		req.Header.Set("X-Vault-Token", n.Root())
		resp, err := client.Do(req)
		if err != nil {
			return 0, err
		}
		defer resp.Body.Close()
		_, err = io.Copy(io.Discard, resp.Body)
		return resp.StatusCode, err
	}
	var all sync.WaitGroup
	for range 12 {
		all.Go(func() {
			for end := time.Now().Add(2 * time.Minute); ; time.Sleep(300 * time.Millisecond) {
				status, err := encrypt()
				if err == nil && status == 200 {
					return
				}
				// Connection errors are retried too. The server closes the connection if it refuses
				// an upload and cannot drain the body in time.
				if err == nil && status != 503 || time.Now().After(end) {
					t.Errorf("status %d, %v", status, err)
					return
				}
			}
		})
	}
	all.Wait()
	return peakMemory(t, n)
}

// The memory held by unread responses is bounded, and is released when the clients disconnect.
func TestUnreadResponseMemoryIsBounded(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"))
	n.Must("transit/keys/box", object{"type": "xchacha20-poly1305"})
	n.Must("transit/keys/web", object{"type": "ed25519"})
	base, err := url.Parse(n.URL())
	if err != nil {
		t.Fatal(err)
	}
	item := `{"plaintext":"` + strings.Repeat("QUFB", 5000) + `"}`
	// The request and its response are each about 20 MiB.
	body := `{"batch_input":[` + strings.Repeat(item+",", 999) + item + `]}`
	head := fmt.Sprintf("POST /v1/transit/encrypt/box HTTP/1.1\r\nHost: %s\r\nX-Vault-Token: %s\r\nContent-Length: %d\r\n\r\n", base.Host, n.Root(), len(body))
	refused, waiting, began := 0, 0, time.Now()
	var open []net.Conn
	defer func() {
		for _, c := range open {
			_ = c.Close()
		}
	}()
	for range 16 {
		c, err := net.Dial("tcp", base.Host)
		if err != nil {
			t.Fatal(err)
		}
		open = append(open, c)
		_ = c.(*net.TCPConn).SetReadBuffer(4096)
		_ = c.SetDeadline(time.Now().Add(50 * time.Second))
		_, _ = c.Write([]byte(head + body)) // the server may refuse before the body is complete
		line := make([]byte, 12)
		if _, err := io.ReadFull(c, line); err != nil {
			refused++ // the server closed the connection during the upload
			continue
		}
		switch string(line) {
		case "HTTP/1.1 200":
			waiting++
		case "HTTP/1.1 503":
			refused++
		default:
			t.Fatalf("answered with %q", line)
		}
	}
	// After a minute the server drops a response that is not read, which makes room for another.
	if most := 14 * (1 + int(time.Since(began)/time.Minute)); waiting == 0 || waiting > most || refused == 0 && most < 16 {
		t.Errorf("%d answers wait to be read, %d were refused", waiting, refused)
	}
	apitest.WantStatus(t, n.Post("transit/sign/web", n.Root(), object{"input": "aGk="}), 200) // small requests still work
	for _, c := range open {
		_ = c.Close()
	}
	open = nil
	for end := time.Now().Add(50 * time.Second); ; time.Sleep(50 * time.Millisecond) {
		if r := n.Post("transit/encrypt/box", n.Root(), body); r.Status == 200 {
			return
		} else if time.Now().After(end) {
			t.Fatalf("the memory of clients that left is still booked: %s", r)
		}
	}
}
