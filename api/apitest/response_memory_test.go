package apitest_test

import (
	"fmt"
	"io"
	"net"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/api/apitest"
)

// The memory held by unread responses is bounded, and is released when the clients disconnect.
func TestUnreadResponseMemoryIsBounded(t *testing.T) {
	skipIfShort(t, needsLoad)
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
	wantStatus(t, n.Post("transit/sign/web", n.Root(), object{"input": "aGk="}), 200) // small requests still work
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
