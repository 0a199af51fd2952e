package ship

import (
	"crypto/tls"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/test/harness/poll"
)

// syslogSink prepares a sink whose periods end only by endPeriod.
func (f *fixture) syslogSink(s Sink) (accept func() net.Conn, endPeriod func()) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(f.t, err)
	f.t.Cleanup(func() { l.Close() })
	s.Kind, s.Target, s.ConfirmAfter, s.Newline = Syslog, l.Addr().String(), time.Hour, true
	f.prepare(s)
	accept = func() net.Conn {
		conn, err := l.Accept()
		must(f.t, err)
		f.t.Cleanup(func() { conn.Close() })
		return conn
	}
	return accept, func() { f.transport.(*syslogTransport).window.began = time.Time{} }
}

func readAndClose(conn net.Conn, to io.Writer) { io.Copy(to, conn); conn.Close() }

func TestSyslogConfirmsOnlyAfterTheReceiverOutlivesItsRead(t *testing.T) {
	f := setup(t, audit.Options{})
	accept, endPeriod := f.syslogSink(Sink{})
	must(t, f.drive())
	go readAndClose(accept(), io.Discard)
	endPeriod()
	must(t, f.drive())
	equal(t, f.confirmed.seq, 0)
	accept().Close() // the receiver dies before it has stored the records
	poll.Eventually(t, "an idle sink notices", func() bool { return f.drive() != nil })

	var got buffer
	must(t, f.drive())
	equal(t, f.up() == 0 && f.lagSeconds() > 0, true) // a write alone does not end the failure
	for range 2 {
		go readAndClose(accept(), &got)
		f.add(1, "k")
		endPeriod()
		must(t, f.drive())
	}
	equal(t, f.confirmed.seq, f.log.Committed()-1)
	equal(t, f.up() == 1 && f.lagSeconds() == 0, true)
	equal(t, regexp.MustCompile(`(?m)^<6>1 \S+ n1 signet - audit - `).ReplaceAllString(got.String(), ""), f.text(1))
}

func TestFrozenSyslogReceiverConfirmsNothing(t *testing.T) {
	f := setup(t, audit.Options{})
	_, endPeriod := f.syslogSink(Sink{Timeout: 100 * time.Millisecond})
	for range 3 {
		endPeriod()
		f.drive()
	}
	equal(t, f.confirmed.seq, 0)
	equal(t, f.failures.Load() > 0, true)
}

func TestKeepConnectionConfirmsByTime(t *testing.T) {
	f := setup(t, audit.Options{})
	_, endPeriod := f.syslogSink(Sink{KeepConnection: true})
	for _, want := range []uint64{0, 0, 2} {
		must(t, f.drive())
		equal(t, f.confirmed.seq, want)
		endPeriod()
	}
}

// RFC 5425, section 4.4.
func TestKeptConnectionEndsWithCloseNotify(t *testing.T) {
	f := setup(t, audit.Options{})
	web := httptest.NewTLSServer(nil) // for its certificate
	web.Close()
	config := web.Client().Transport.(*http.Transport).TLSClientConfig
	accept, endPeriod := f.syslogSink(Sink{KeepConnection: true, TLS: func() (*tls.Config, error) { return config, nil }})
	for _, stopping := range []bool{false, true} {
		ended := make(chan error, 1)
		go func() {
			_, err := io.Copy(io.Discard, tls.Server(withoutEOF{accept()}, web.TLS))
			ended <- err
		}()
		f.add(1, "k")
		must(t, f.drive())
		for range 2 {
			endPeriod()
			_, err := f.step(t.Context(), f.log.Synced(), stopping)
			if must(t, err); stopping {
				break
			}
		}
		f.transport.reset()
		must(t, <-ended)
	}
}

// withoutEOF makes the end of TCP an error, which crypto/tls would not tell from close_notify.
type withoutEOF struct{ net.Conn }

func (c withoutEOF) Read(p []byte) (n int, err error) {
	if n, err = c.Conn.Read(p); err == io.EOF {
		err = io.ErrClosedPipe
	}
	return n, err
}

func TestTLSToAPlainReceiverNamesTheSetting(t *testing.T) {
	f := setup(t, audit.Options{})
	f.syslogSink(Sink{Timeout: time.Second, TLS: func() (*tls.Config, error) { return &tls.Config{}, nil }})
	poll.Eventually(t, "the error names the setting", func() bool { // after a stall, the dial times out instead
		err := f.drive()
		return err != nil && strings.Contains(err.Error(), "tls_disable = true")
	})
}

func TestReceiverThatAnswersIsNotSyslog(t *testing.T) {
	f := setup(t, audit.Options{})
	accept, _ := f.syslogSink(Sink{})
	must(t, f.drive())
	io.WriteString(accept(), "HTTP/1.1 400 Bad Request\r\n")
	<-f.transport.(*syslogTransport).conn.ended
	f.wantFailure("not syslog")
}

func TestSyslogMessages(t *testing.T) {
	t.Parallel()
	s := syslogTransport{Sink: Sink{Facility: 16, MaxMessage: 1024}}
	e := event{time: time.Unix(1, 123456789), node: "a b\n", outcome: audit.OutcomeRefused, body: []byte("{}")}
	equal(t, string(s.appendMessages(nil, e)), "59 <133>1 1970-01-01T00:00:01.123456Z a_b_ signet - audit - {}")
	contains(t, s.header(event{operation: "alarm/raised", outcome: audit.OutcomeOK}, "audit"), "<132>")

	s.Newline, e.seq, e.node, e.body = true, 1<<64-1, strings.Repeat("n", 300), []byte(strings.Repeat(`\"`, audit.MaxRecord/2))
	var joined strings.Builder
	for line := range strings.Lines(string(s.appendMessages(nil, e))) {
		var part struct{ Node, Text string }
		_, text, _ := strings.Cut(line, " audit-part - ")
		must(t, json.Unmarshal([]byte(text), &part))
		equal(t, len(line) <= s.MaxMessage, true)
		equal(t, part.Node, e.node[:255]) // seqs repeat across nodes
		joined.WriteString(part.Text)
	}
	equal(t, joined.String(), string(e.body))
}
