package fastpath

import (
	"bufio"
	"bytes"
	"io"
	"net/http"
	"reflect"
	"strings"
	"testing"
)

const plainRequest = "POST /v1/a HTTP/1.1\r\nHost: node:8200\r\nX-Vault-Token: t\r\nContent-Length: 2\r\n\r\n{}"

// changed returns plainRequest with one replacement.
func changed(old, new string) string { return strings.Replace(plainRequest, old, new, 1) }

// withField returns plainRequest with another line in its header.
func withField(line string) string { return changed("\r\n\r\n", "\r\n"+line+"\r\n\r\n") }

var accepted = map[string]string{
	"plain":             plainRequest,
	"PUT":               changed("POST", "PUT"),
	"no body":           changed("2\r\n\r\n{}", "0\r\n\r\n"),
	"lower case":        changed("Content-Length", "content-length"),
	"spaces":            changed(": 2", ":   2 "),
	"no space":          changed(": 2", ":2"),
	"empty value":       withField("Accept:"),
	"keep-alive":        withField("Connection: Keep-Alive"),
	"IPv6":              changed("node:8200", "[::1]:8200"),
	"dots and slashes":  changed("/v1/a", "//v1/../a/~b_c-d/"),
	"line ends in body": changed("2\r\n\r\n{}", "4\r\n\r\n\r\n\r\n"),
}

// leftToNetHTTP holds complete requests that the fast path must not read.
var leftToNetHTTP = map[string]string{
	"GET":                  changed("POST", "GET"),
	"PATCH":                changed("POST", "PATCH"),
	"lower-case method":    changed("POST", "post"),
	"HTTP/1.0":             changed("1.1", "1.0"),
	"HTTP/2 preface":       "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
	"two spaces":           changed("POST ", "POST  "),
	"space in the target":  changed("/a", "/a b"),
	"query":                changed("/a", "/a?b=c"),
	"escape":               changed("/a", "/%61"),
	"fragment":             changed("/a", "/a#b"),
	"absolute target":      changed("/v1", "http://other/v1"),
	"asterisk":             changed("/v1/a", "*"),
	"no host":              changed("Host: node:8200\r\n", ""),
	"empty host":           changed("node:8200", ""),
	"odd host":             changed("node:8200", "a b"),
	"two hosts":            withField("host: node:8200"),
	"no length":            changed("Content-Length: 2\r\n\r\n{}", "\r\n"),
	"two equal lengths":    withField("Content-Length: 2"),
	"two lengths":          withField("content-length: 0"),
	"list of lengths":      changed(": 2", ": 2, 2"),
	"signed length":        changed(": 2", ": +2"),
	"negative length":      changed(": 2", ": -2"),
	"leading zero":         changed(": 2", ": 02"),
	"hexadecimal length":   changed(": 2", ": 0x2"),
	"empty length":         changed(": 2", ":"),
	"overflowing length":   changed(": 2", ": 18446744073709551618"),
	"chunks and a length":  changed("2\r\n\r\n{}", "5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n"),
	"unknown coding":       withField("transfer-encoding: identity"),
	"underscore in a name": withField("Transfer_Encoding: chunked"),
	"space before colon":   withField("Transfer-Encoding : chunked"),
	"folded line":          withField("A: b\r\n Transfer-Encoding: chunked"),
	"bare LF":              withField("A: b\nC: d"),
	"bare CR":              withField("A: b\rC: d"),
	"NUL":                  withField("A: b\x00"),
	"tab":                  withField("A:\tb"),
	"not ASCII":            withField("A: é"),
	"no colon":             withField("A"),
	"no name":              withField(": b"),
	"two tokens":           withField("x-vault-token: u"),
	"close":                withField("Connection: close"),
	"hop-by-hop":           withField("Connection: keep-alive, X-Vault-Token"),
	"expect":               withField("Expect: nothing"),
	"upgrade":              withField("Upgrade: h2c"),
	"trailer":              withField("Trailer: A"),
	"pragma":               withField("Pragma: no-cache"),
	"many fields":          withField(strings.Join(strings.Split("abcdefghijklmnopqrstuvwxyz", ""), ": 1\r\n") + ": 1"),
}

func parse(b []byte) (*http.Request, int) { return (&request{header: http.Header{}}).parse(b) }

func TestPlainRequestsAreReadAsByNetHTTP(t *testing.T) {
	for name, text := range accepted {
		t.Run(name, func(t *testing.T) {
			r, size := parse([]byte(text + plainRequest))
			if r == nil || size != len(text) {
				t.Fatalf("got %v and size %d, want a request of %d bytes", r, size, len(text))
			}
			compareWithNetHTTP(t, []byte(text+plainRequest), r, size)
			for n := range len(text) {
				if r, size := parse([]byte(text[:n])); r != nil || size != 0 && size != len(text) {
					t.Fatalf("the first %d bytes gave %v and size %d", n, r, size)
				}
			}
		})
	}
}

func TestOtherRequestsAreLeftToNetHTTP(t *testing.T) {
	for name, text := range leftToNetHTTP {
		if r, size := parse([]byte(text)); r != nil || size != -1 {
			t.Errorf("%s: got %v and size %d", name, r, size)
		}
	}
}

func TestARequestInheritsNothing(t *testing.T) {
	q := &request{header: http.Header{}}
	first, _ := q.parse([]byte(withField("A: b")))
	first.URL.RawQuery, first.Close = "changed", true
	text := []byte("PUT /b HTTP/1.1\r\nHost: other\r\nContent-Length: 0\r\n\r\n")
	r, size := q.parse(text)
	compareWithNetHTTP(t, text, r, size)
}

func FuzzParseRequest(f *testing.F) {
	for _, list := range []map[string]string{accepted, leftToNetHTTP} {
		for _, text := range list {
			f.Add([]byte(text))
		}
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if r, size := parse(b); r != nil {
			compareWithNetHTTP(t, b, r, size)
		}
	})
}

// compareWithNetHTTP checks that net/http reads the same request from b, and as many bytes.
func compareWithNetHTTP(t *testing.T, b []byte, got *http.Request, size int) {
	t.Helper()
	in := bufio.NewReader(bytes.NewReader(b))
	want, err := http.ReadRequest(in)
	if err != nil {
		t.Fatalf("net/http refuses %q: %v", b, err)
	}
	wantBody, err := io.ReadAll(want.Body)
	gotBody, _ := io.ReadAll(got.Body)
	rest, _ := io.ReadAll(in)
	if err != nil || !bytes.Equal(gotBody, wantBody) || len(b)-len(rest) != size || (got.Body == http.NoBody) != (want.Body == http.NoBody) {
		t.Fatalf("%q: body %q of %d bytes in all; net/http has %q of %d (%v)", b, gotBody, size, wantBody, len(b)-len(rest), err)
	}
	delete(want.Header, "Host")
	want.Body = got.Body
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("%q:\n got %+v\nwant %+v", b, got, want)
	}
}
