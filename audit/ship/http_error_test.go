package ship

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/test/harness/poll"
)

func secret(text string) func() (string, error) { return func() (string, error) { return text, nil } }

func TestResponsesThatConfirmNothing(t *testing.T) {
	t.Parallel()
	const login = "\n<!DOCTYPE html><html><title>Sign in</title><button>OK</button></html>"
	for _, c := range []struct {
		kind        string
		status      int
		reply, want string
	}{
		{HTTP, 307, "", "redirects are not followed"},
		{HTTP, 302, "", "(to https://127.0.0.1:1, path /login); redirects are not followed"},
		{HTTP, 400, "hunter2", "and its placeholder are rejected"},
		{HTTP, 401, "hunter2", "the token is sent as Bearer"},
		{HTTP, 403, `{"error":{"message":"no such source"},"headers":"x"}`, "(no such source); check the sink's credentials"},
		{HTTP, 404, "", "path"},
		{HTTP, 407, "", "proxy requires credentials"},
		{HTTP, 415, "", "does not accept application/x-ndjson"},
		{HTTP, 200, login, "(Sign in); the response is a web page"},
		{HTTP, 400, "<html><title>400 The plain HTTP request was sent to HTTPS port</title>", "start with https://"},
		{HTTP, 400, "<html><p>You're speaking plain HTTP to an SSL-enabled server port.", "start with https://"},
		{HTTP, 400, "<html><title>400 No required SSL certificate was sent</title>", "tls_client_cert"},
		{Splunk, 200, login, "web page"},
		{Splunk, 200, `{"code":401,"message":"log in"}`, "(log in); "},
		{Splunk, 200, "", "HTTP Event Collector accepted"},
		{Splunk, 400, `{"code":7}`, "index"},
		{Splunk, 400, `{"code":10}`, "acknowledgment"},
		{Splunk, 400, `{"code":28}`, "acknowledgment"},
		{Splunk, 200, `{"code":17}`, "health check; check the url"},
		{Splunk, 404, "", "full path /services/collector/event"},
		{Splunk, 503, `{"text":"Server is busy","code":9}`, "(HEC code 9: Server is busy)"},
		{Elastic, 200, `{"errors":false,"items":[]}`, "for each record"},
		{Elastic, 200, login, "web page"},
		{Elastic, 400, `{"message":"Request must contain the osd-xsrf header."}`, "this is Kibana or OpenSearch Dashboards"},
		{Elastic, 401, "Unauthorized", "OpenSearch needs username and password_file"},
		{Elastic, 403, `{"error":{"type":"cluster_block_exception"}}`, "remove the block"},
		{Loki, 260, "", "blocks this tenant"},
		{Loki, 200, login, "web page"},
		{Loki, 200, "ready", "responds with 204"},
		{Loki, 401, "no org id\n", "set tenant"},
		{Loki, 404, "404 page not found", "full path /loki/api/v1/push"},
	} {
		t.Run(fmt.Sprint(c.kind, c.status), func(t *testing.T) {
			f := setup(t, audit.Options{})
			url, _ := serve(t, func(_ string, h http.Header) (int, string) {
				h.Set("Location", "https://127.0.0.1:1/login?state=x")
				return c.status, c.reply
			})
			f.prepare(Sink{Kind: c.kind, Target: url, SkipRejected: true, Secret: secret("hunter2")})
			for range rejections {
				f.wantFailure("")
			}
			f.wantFailure(c.want)
			equal(t, f.confirmed.seq, 0)
			equal(t, strings.Contains(f.messages.String(), "hunter2"), false)
		})
	}
}

func TestResponsesThatConfirm(t *testing.T) {
	t.Parallel()
	for reply, kind := range map[string]string{"OK": HTTP, `{"ok":true}`: HTTP, "<html><title>200 OK</title><body>OK</body></html>\n": HTTP, `{"code":24}`: Splunk} {
		t.Run(reply, func(t *testing.T) {
			f := setup(t, audit.Options{})
			url, _ := serve(t, func(_ string, h http.Header) (int, string) { h.Set("Content-Type", "text/html"); return 200, reply })
			f.prepare(Sink{Kind: kind, Target: url})
			must(t, f.drive())
		})
	}
}

func TestAdviceNamesHowTheSinkLogsIn(t *testing.T) {
	t.Parallel()
	for want, s := range map[string]Sink{
		"neither a token_file":         {},
		"whole value of Authorization": {Secret: secret("a"), TokenHeader: "Authorization"},
		"their permissions":            {Secret: secret("a"), Username: "u"},
	} {
		contains(t, (&httpTransport{Sink: s}).adviceFor(401), want)
	}
}

func TestReasonsHideSecrets(t *testing.T) {
	t.Parallel()
	const password, token = `qq7 <zz"9> ww&5`, "kk-11-kk-22-kk-33"
	pair := base64.StdEncoding.EncodeToString([]byte("id:" + token))
	for name, c := range map[string]struct {
		Sink
		echo string
	}{
		"token":        {Sink{Secret: secret(token)}, "key=" + token},
		"its start":    {Sink{Secret: secret(token)}, token[:secretPart] + "..."},
		"short":        {Sink{Secret: secret("k1")}, "'k1'"},
		"own header":   {Sink{Secret: secret("Token " + token), TokenHeader: "X-Key"}, token},
		"API key":      {Sink{Secret: secret(pair)}, token},
		"password":     {Sink{Secret: secret(password), Username: "u"}, password},
		"in a query":   {Sink{Secret: secret(password), Username: "u"}, url.QueryEscape(password)},
		"in JSON":      {Sink{Secret: secret(password), Username: "u"}, quote(password)},
		"Basic":        {Sink{Secret: secret("pw"), Username: "u"}, "dTpwdw=="},
		"the path":     {Sink{Target: "/in/" + token}, "/in/" + token},
		"the query":    {Sink{Target: "/?key=" + token}, token},
		"another kind": {Sink{}, "session=0123456789abcdef0123456789"},
	} {
		t.Run(name, func(t *testing.T) {
			f := setup(t, audit.Options{})
			url, _ := serve(t, func(string, http.Header) (int, string) { return 500, "refused " + c.echo + " here" })
			c.Kind, c.Target = HTTP, url+c.Target
			f.prepare(c.Sink)
			f.wantFailure("status 500 (refused [hidden] here)")
		})
	}
}

func TestReasonsAreOneShortLine(t *testing.T) {
	t.Parallel()
	equal(t, quoteWithout("a\r\n\x1b[2J\u202e\xff", nil), "a ?[2J??")
	equal(t, len(quoteWithout(strings.Repeat("word ", 1<<18), nil)), maxReason+len("..."))
}

func TestErrorsOmitTheURL(t *testing.T) {
	t.Parallel()
	for name, answer := range map[string]string{"none": "", "echo": "POST /hunter2 HTTP/1.1\r\n", "redirect": "HTTP/1.1 302 Found\r\nLocation: /hunter2%\r\n\r\n"} {
		t.Run(name, func(t *testing.T) {
			f := setup(t, audit.Options{})
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				io.Copy(io.Discard, r.Body)
				conn, _, _ := w.(http.Hijacker).Hijack()
				io.WriteString(conn, answer)
				conn.Close()
			}))
			t.Cleanup(server.Close)
			f.prepare(Sink{Kind: HTTP, Target: server.URL + "/hunter2?key=hunter2"})
			f.wantFailure("")
			contains(t, f.messages.String(), "expects TLS")
			equal(t, strings.Contains(f.messages.String(), "hunter2"), false)
		})
	}
}

func TestConnectionErrorsNameTheSetting(t *testing.T) {
	t.Parallel()
	plain, secure, mutual := httptest.NewServer(nil), httptest.NewUnstartedServer(nil), httptest.NewUnstartedServer(nil)
	t.Cleanup(plain.Close)
	mutual.TLS = &tls.Config{ClientAuth: tls.RequireAnyClientCert}
	for _, server := range []*httptest.Server{secure, mutual} {
		server.Config.ErrorLog = log.New(io.Discard, "", 0)
		server.StartTLS()
		t.Cleanup(server.Close)
	}
	roots := secure.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs
	for _, c := range []struct {
		to           *httptest.Server
		config       *tls.Config
		http, syslog string
	}{
		{secure, nil, "start with https://", "remove tls_disable"},
		{plain, &tls.Config{}, "start with http://", "set tls_disable = true"},
		{secure, &tls.Config{RootCAs: x509.NewCertPool()}, "set tls_ca_cert", "set tls_ca_cert"},
		{secure, &tls.Config{RootCAs: roots, ServerName: "other.invalid"}, "tls_server_name", "tls_server_name"},
		{mutual, &tls.Config{RootCAs: roots}, "tls_client_cert", "tls_client_cert"},
	} {
		for kind, want := range map[string]string{HTTP: c.http, Syslog: c.syslog} {
			t.Run(kind+" "+want, func(t *testing.T) {
				f := setup(t, audit.Options{})
				s, scheme := Sink{Kind: kind, Target: c.to.Listener.Addr().String()}, "http://"
				if c.config != nil {
					s.TLS, scheme = func() (*tls.Config, error) { return c.config, nil }, "https://"
				}
				if kind == HTTP {
					s.Target = scheme + s.Target
				}
				f.prepare(s)
				poll.Eventually(t, "the error names the setting", func() bool { // a reset can overtake the receiver's answer
					err := f.drive()
					return err != nil && strings.Contains(f.explainConnection(err).Error(), want)
				})
			})
		}
	}
}
