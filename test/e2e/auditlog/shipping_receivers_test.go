//go:build slow

package auditlog_test

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// rsyslog is a real rsyslogd with the configuration of docs/security/audit-shipping.md.
type rsyslog struct {
	t                        *testing.T
	dir, tcp, tls, cert, key string
	cmd                      *exec.Cmd
	log                      daemon.Log
}

func startRsyslog(t *testing.T) *rsyslog {
	drivers, _ := filepath.Glob("/usr/lib/*/rsyslog/lmnsd_gtls.so")
	if _, err := exec.LookPath("rsyslogd"); err != nil || drivers == nil {
		t.Skip("needs rsyslog and rsyslog-gnutls")
	}
	r := &rsyslog{t: t, dir: t.TempDir(), tcp: daemon.AddressForTest(t), tls: daemon.AddressForTest(t)}
	r.cert, r.key = fixture.CertificateFor(t, 48*time.Hour)
	listen := func(address string) string {
		host, port, _ := net.SplitHostPort(address)
		return fmt.Sprintf("%q port=%q", host, port)
	}
	config := r.examples("rsyslog", `"logs.example.com" port="6514"`, listen(r.tls), `"logs.example.com" port="514"`, listen(r.tcp))[0]
	fixture.WriteFile(t, filepath.Join(r.dir, "rsyslog.conf"), []byte(`global(processInternalMessages="on")`+"\n"+config)) // keeps its own messages out of the system's log
	t.Cleanup(func() { r.kill(); r.log.PrintIfFailed(t, "rsyslogd") })
	r.start()
	return r
}

// shippingExamples returns the page's code blocks in one language.
func shippingExamples(t *testing.T, language string) (blocks []string) {
	page := string(fixture.ReadFile(t, "../../../docs/security/audit-shipping.md"))
	for _, block := range regexp.MustCompile("(?s)```"+language+"\n(.*?)```").FindAllStringSubmatch(page, -1) {
		blocks = append(blocks, block[1])
	}
	return blocks
}

// examples is shippingExamples with the test's own addresses and paths.
func (r *rsyslog) examples(language string, replacements ...string) (blocks []string) {
	for _, block := range shippingExamples(r.t, language) {
		blocks = append(blocks, r.localize(block, replacements...))
	}
	return blocks
}

// localize replaces the addresses and paths of a configuration with the test's own.
func (r *rsyslog) localize(config string, replacements ...string) string {
	text := regexp.MustCompile(`"/[^"]+`).ReplaceAllStringFunc(config, func(path string) string {
		return `"` + cmp.Or(map[string]string{".pem": r.cert, ".key": r.key}[filepath.Ext(path)], filepath.Join(r.dir, filepath.Base(path)))
	})
	text = strings.NewReplacer(append(replacements, "logs.example.com:6514", r.tls, "logs.example.com:514", r.tcp)...).Replace(text)
	if strings.Contains(text, "example.com") {
		r.t.Fatalf("an address is not the test's own:\n%s", text)
	}
	return text
}

func (r *rsyslog) start() {
	r.cmd = exec.Command("rsyslogd", "-n", "-iNONE", "-f", filepath.Join(r.dir, "rsyslog.conf"))
	r.cmd.Stdout, r.cmd.Stderr = &r.log, &r.log
	apitest.EndWithTest(r.cmd, syscall.SIGKILL)
	apitest.NoError(r.t, r.cmd.Start())
}

func (r *rsyslog) kill() {
	if r.cmd.Process != nil {
		r.cmd.Process.Kill()
		r.cmd.Wait()
	}
}

// output returns a function that reads files of the test's directory. A missing file is empty.
func (r *rsyslog) output(names ...string) func() string {
	return func() (text string) {
		for _, name := range names {
			b, _ := os.ReadFile(filepath.Join(r.dir, name))
			text += string(b) + "\n"
		}
		return text
	}
}

// awaitShipped waits until a receiver has the records 1 to last, and fails if one arrives before its
// predecessor. Lines that are not JSON, such as one torn by a kill, do not count.
func awaitShipped(t *testing.T, name string, last uint64, received func() string) (repeats int) {
	t.Helper()
	poll.Eventually(t, name+" has all records", func() bool {
		next, joined := uint64(1), ""
		repeats = 0
		for line := range strings.Lines(received()) {
			var r struct {
				Seq         uint64
				Event       struct{ Sequence uint64 }
				Part, Parts int
				Text        string
			}
			if json.Unmarshal([]byte(line), &r) != nil {
				continue
			}
			if r.Part <= 1 {
				joined = ""
			}
			if joined += r.Text; r.Parts > 0 && !json.Valid([]byte(joined)) {
				continue
			}
			switch seq := cmp.Or(r.Seq, r.Event.Sequence); {
			case seq > next:
				t.Fatalf("%s got record %d before %d", name, seq, next)
			case seq == next:
				next++
			default:
				repeats++
			}
		}
		return next > last
	})
	return repeats
}

// unwrapShipped returns the records in a request, one a line, and the response of its API. It
// returns no records if the credentials or the envelope are wrong.
func unwrapShipped(r *http.Request, body string) (records, reply string) {
	lines := slices.Collect(strings.Lines(body))
	basic := "Basic " + base64.StdEncoding.EncodeToString([]byte("signet:sink-secret"))
	switch r.URL.Path + " " + r.Header.Get("Authorization") + " " + r.Header.Get("Content-Type") {
	case "/signet Bearer sink-secret application/x-ndjson":
		return body, ""
	case "/services/collector/event Splunk sink-secret application/json":
		for _, line := range lines {
			var e struct {
				Time  float64
				Index string
				Event json.RawMessage
			}
			if json.Unmarshal([]byte(line), &e) == nil && e.Index == "security" && e.Time > 1e9 && e.Time < 1e10 {
				records += string(e.Event) + "\n"
			}
		}
		return records, `{"text":"Success","code":0}`
	case "/_bulk ApiKey sink-secret application/x-ndjson", "/_bulk " + basic + " application/x-ndjson":
		var items []string
		for pair := range slices.Chunk(lines, 2) {
			if json.Valid([]byte(pair[0])) && strings.HasPrefix(pair[0], `{"create":{"_index":"logs-signet.audit-default","_id":"`) {
				records, items = records+pair[1], append(items, `{"create":{"status":201}}`)
			}
		}
		return records, `{"errors":false,"items":[` + strings.Join(items, ",") + "]}"
	case "/loki/api/v1/push " + basic + " application/json":
		var push struct {
			Streams [1]struct {
				Stream map[string]string
				Values [][2]string
			}
		}
		if json.Unmarshal([]byte(body), &push) == nil && push.Streams[0].Stream["cluster"] == "prod" && r.Header.Get("X-Scope-OrgID") == "security" {
			for _, value := range push.Streams[0].Values {
				records += value[1] + "\n"
			}
		}
	}
	return records, ""
}
