//go:build slow

package auditlog_test

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

func lastAuditSeq(t *testing.T, n *apitest.Node) uint64 {
	all, err := n.Audit()
	apitest.NoError(t, err)
	return all[len(all)-1].Seq
}

// sinkMetrics returns the samples of signet_audit_sink_NAME by sink.
func sinkMetrics(n *apitest.Node, name string) map[string]float64 {
	values := map[string]float64{}
	text := string(n.Get("sys/metrics?format=prometheus", n.Root()).Body)
	for _, m := range regexp.MustCompile(`signet_audit_sink_`+name+`\{sink="(\w+)"\} (\S+)`).FindAllStringSubmatch(text, -1) {
		values[m[1]], _ = strconv.ParseFloat(m[2], 64)
	}
	return values
}

// All examples of docs/security/audit-shipping.md run on one node, which is killed and comes back sealed.
func TestDocumentedSinks(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("logrotate"); err != nil {
		t.Skip("needs logrotate")
	}
	r := startRsyslog(t)
	got := map[string]*daemon.Log{"/signet": {}, "/services/collector/event": {}, "/_bulk": {}, "opensearch": {}, "/loki/api/v1/push": {}}
	web := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if body, err := io.ReadAll(req.Body); err == nil && req.Method == http.MethodPost {
			records, reply := unwrapShipped(req, string(body))
			receiver := req.URL.Path
			if _, _, basic := req.BasicAuth(); basic && receiver == "/_bulk" {
				receiver = "opensearch"
			}
			io.WriteString(got[receiver], records)
			io.WriteString(w, reply)
		}
	}))
	pair, err := tls.LoadX509KeyPair(r.cert, r.key)
	apitest.NoError(t, err)
	web.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	web.StartTLS()
	t.Cleanup(web.Close)
	for _, name := range []string{"collector.token", "splunk.token", "elastic.token", "opensearch.password", "loki.password"} {
		apitest.NoError(t, os.WriteFile(filepath.Join(r.dir, name), []byte("sink-secret\r\n"), 0o600))
	}
	at := web.Listener.Addr().String()
	blocks := r.examples("hcl", "collector.example.com", at, "splunk.example.com:8088", at, "elastic.example.com:9200", at, "opensearch.example.com:9200", at, "loki.example.com:3100", at)
	blocks[0] = strings.TrimSuffix(strings.TrimPrefix(blocks[0], "audit {"), "}\n")
	n := fixture.NodeWithKeys(t, apitest.AuditBlock(append(blocks,
		fmt.Sprintf("sink \"syslog\" {\nname = \"untrusted\"\naddress = %q\n}", r.tls),
		fmt.Sprintf("sink \"syslog\" {\nname = \"anonymous\"\naddress = %q\ntls_ca_cert = %q\n}", r.tls, r.cert),
	)...))
	n.TrackSecret("a sink's credential", "sink-secret")
	if out, err := exec.Command(apitest.Binary(t), "server", "--check", "--config", n.ConfigFile()).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	file := r.output("audit.jsonl.2", "audit.jsonl.1", "audit.jsonl")
	for _, mode := range []string{"create", "copytruncate"} {
		awaitShipped(t, "file", lastAuditSeq(t, n), file)
		config := fixture.WriteFile(t, filepath.Join(r.dir, "logrotate.conf"), fmt.Appendf(nil, "%q {\nrotate 2\n%s\n}\n", filepath.Join(r.dir, "audit.jsonl"), mode))
		apitest.NoError(t, exec.Command("logrotate", "--force", "--state", config+".state", config).Run())
		n.Must("transit/sign/web", object{"batch_input": slices.Repeat([]object{{"input": "aGk="}}, 100)}) // too long for one syslog message
	}
	awaitShipped(t, "tls", lastAuditSeq(t, n), r.output("signet-tls.jsonl"))
	before := sinkMetrics(n, "failures_total") // rsyslogd is listening by now
	poll.Eventually(t, "both sides insist on certificates", func() bool {
		now := sinkMetrics(n, "failures_total")
		return now["untrusted"] > before["untrusted"] && now["anonymous"] > before["anonymous"]
	})
	n.Kill()
	n.Start()
	receivers := map[string]func() string{"tls": r.output("signet-tls.jsonl"), "tcp": r.output("signet-tcp.jsonl"), "file": file, "stdout": n.Log}
	for path, log := range got {
		receivers[path] = log.String
	}
	last := lastAuditSeq(t, n)
	for name, received := range receivers {
		awaitShipped(t, name, last, received)
	}
	n.Unseal()
}

// rsyslogd is frozen, killed and left dead while clients sign, beside a slow HTTP receiver.
// SIGNET_TEST_OUTAGE, such as 10m, sets the length of the outage.
func TestSinkOutageUnderLoad(t *testing.T) {
	t.Parallel()
	outage, err := time.ParseDuration(cmp.Or(os.Getenv("SIGNET_TEST_OUTAGE"), "2s"))
	apitest.NoError(t, err)
	r := startRsyslog(t)
	var got daemon.Log
	var slow atomic.Bool
	web := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body)
		for began := time.Now(); slow.Load() && time.Since(began) < 10*time.Second; { // less than half the rate of the load
			time.Sleep(50 * time.Millisecond)
		}
		got.Write(body)
	}))
	t.Cleanup(web.Close)
	period := min(max(outage/20, time.Second), 30*time.Second) // the default, from ten minutes on
	n := fixture.NodeWithKeys(t, apitest.AuditBlock(
		fmt.Sprintf("rotate_size = %d", min(128<<10+16<<10*int(outage.Seconds()), 64<<20)), // the backlog spans segments
		fmt.Sprintf("sink \"syslog\" {\nname = \"tcp\"\naddress = %q\nconfirm_after = %q\ntls_disable = true\n}", r.tcp, period),
		fmt.Sprintf("sink \"syslog\" {\nname = \"tls\"\naddress = %q\nconfirm_after = %q\ntls_ca_cert = %[3]q\ntls_client_cert = %[3]q\ntls_client_key = %q\n}", r.tls, period, r.cert, r.key),
		fmt.Sprintf("sink \"http\" {\nurl = %q\n}", web.URL),
	))
	signPaced(t, n, "before", func() {
		time.Sleep(2 * period)
		for _, name := range []string{"tcp", "tls"} { // a cursor at 0 would make the replay trivial
			poll.Eventually(t, name+" saves progress", func() bool {
				cursor, _ := os.ReadFile(filepath.Join(n.AuditDir(), "sink-"+name+".cursor"))
				return len(cursor) > 0 && cursor[0] != '0'
			})
		}
	})
	t.Logf("failures %v", sinkMetrics(n, "failures_total"))
	signPaced(t, n, "outage", func() {
		slow.Store(true)
		apitest.NoError(t, r.cmd.Process.Signal(syscall.SIGSTOP)) // so that the kill destroys unread records
		time.Sleep(600 * time.Millisecond)
		r.kill()
		time.Sleep(outage)
	})
	poll.Eventually(t, "the metrics show the outage", func() bool {
		up, lag := sinkMetrics(n, "up"), sinkMetrics(n, "lag_seconds")
		return up["tcp"] == 0 && up["tls"] == 0 && min(lag["tcp"], lag["tls"], lag["http"]) > 0
	})
	t.Logf("lag in records %v, in seconds %v, failures %v", sinkMetrics(n, "lag_records"), sinkMetrics(n, "lag_seconds"), sinkMetrics(n, "failures_total"))
	for _, name := range []string{"signet-tcp.jsonl", "signet-tls.jsonl"} { // the last line may be torn
		apitest.NoError(t, os.Rename(filepath.Join(r.dir, name), filepath.Join(r.dir, name+".1")))
	}
	signPaced(t, n, "catching up", func() {
		slow.Store(false)
		r.start()
		for deadline := time.Now().Add(time.Minute + outage); time.Now().Before(deadline); time.Sleep(200 * time.Millisecond) {
			if lag := sinkMetrics(n, "lag_records"); max(lag["tcp"], lag["tls"], lag["http"]) < 200 {
				return
			}
		}
	})
	last := lastAuditSeq(t, n)
	for name, received := range map[string]func() string{
		"tcp": r.output("signet-tcp.jsonl.1", "signet-tcp.jsonl"), "tls": r.output("signet-tls.jsonl.1", "signet-tls.jsonl"), "http": got.String,
	} {
		t.Logf("%s: %d records in order, none missing, %d repeats", name, last, awaitShipped(t, name, last, received))
	}
}

// signPaced signs 200 times a second while during runs, and logs the figures. A refusal fails the
// test.
func signPaced(t *testing.T, n *apitest.Node, phase string, during func()) {
	var clients sync.WaitGroup
	var stopped atomic.Bool
	var took [4][]time.Duration
	began, tick := time.Now(), time.Tick(5*time.Millisecond)
	for i := range took {
		clients.Go(func() {
			for ; !stopped.Load(); <-tick {
				at := time.Now()
				if r, err := n.Send("POST", "transit/sign/web", n.Root(), object{"input": "aGk="}); err != nil || r.Status != 200 {
					t.Errorf("%s: a signature was refused: %v, %v", phase, r, err)
					return
				}
				took[i] = append(took[i], time.Since(at))
			}
		})
	}
	defer func() {
		stopped.Store(true)
		clients.Wait()
		if all, seconds := slices.Sorted(slices.Values(slices.Concat(took[:]...))), time.Since(began).Seconds(); len(all) > 0 {
			t.Logf("%s: %.1f s, %d signatures, %.0f/s, median %v, p99 %v", phase, seconds, len(all), float64(len(all))/seconds, all[len(all)/2], all[len(all)*99/100])
		}
	}()
	during()
}

// rsyslogd hangs behind the proxies of docs/security/audit-shipping.md, and is killed with records unread.
// Without the page's setting, nginx confirms them in its place.
func TestSyslogThroughAProxy(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, program, without string }{
		{"nginx", "nginx", ""}, {"haproxy", "haproxy", ""}, {"default nginx", "nginx", "proxy_half_close on;"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r, tcp, tls := startRsyslog(t), daemon.AddressForTest(t), daemon.AddressForTest(t)
			config := r.localize(fixture.ProxyFile(t, c.program, "syslog"), "proxy.example.com:6514", tls, "proxy.example.com:514", tcp)
			startSyslogProxy(t, c.program, strings.Replace(config, c.without, "", 1), tcp)
			const sink = "sink \"syslog\" {\nname = %q\naddress = %q\nconfirm_after = \"1s\"\ntimeout = \"3s\"\n%s\n}"
			n := fixture.NodeWithKeys(t, apitest.AuditBlock(
				fmt.Sprintf(sink, "tcp", tcp, "tls_disable = true"),
				fmt.Sprintf(sink, "tls", tls, fmt.Sprintf("tls_ca_cert = %[1]q\ntls_client_cert = %[1]q\ntls_client_key = %q", r.cert, r.key)),
			))
			sign := func() uint64 {
				n.Must("transit/sign/web", object{"input": "aGk="})
				return lastAuditSeq(t, n)
			}
			first := sign()
			poll.Eventually(t, "records are confirmed through the proxy", func() bool { return min(savedSeq(n, "tcp"), savedSeq(n, "tls")) >= first })

			apitest.NoError(t, r.cmd.Process.Signal(syscall.SIGSTOP))
			poll.Eventually(t, "rsyslogd hangs", r.stopped)
			unread, before := sign(), sinkMetrics(n, "failures_total")
			if c.without != "" {
				poll.Eventually(t, "the sink passes a record that nobody has read", func() bool { return savedSeq(n, "tcp") >= unread })
				return
			}
			poll.Eventually(t, "the sinks notice", func() bool {
				now := sinkMetrics(n, "failures_total")
				return now["tcp"] > before["tcp"] && now["tls"] > before["tls"]
			})
			r.kill()
			r.start()
			last := sign()
			for _, name := range []string{"tcp", "tls"} {
				awaitShipped(t, name, last, r.output("signet-"+name+".jsonl"))
			}
		})
	}
}

// stopped reports whether all threads of rsyslogd have obeyed SIGSTOP.
func (r *rsyslog) stopped() bool {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", r.cmd.Process.Pid))
	for _, thread := range threads {
		if status, _ := os.ReadFile(thread); !strings.Contains(string(status), "(stopped)") {
			return false
		}
	}
	return true
}

// savedSeq returns the seq in a sink's cursor file, or 0.
func savedSeq(n *apitest.Node, sink string) (seq uint64) {
	cursor, _ := os.ReadFile(filepath.Join(n.AuditDir(), "sink-"+sink+".cursor"))
	fmt.Sscan(string(cursor), &seq)
	return seq
}

// startSyslogProxy runs nginx or HAProxy, and waits until it listens on address.
func startSyslogProxy(t *testing.T, program, config, address string) {
	dir := t.TempDir()
	file := filepath.Join(dir, "proxy.conf")
	cmd := exec.Command(apitest.Tool(t, program), "-db", "-f", file)
	if program == "nginx" {
		const module = "/usr/lib/nginx/modules/ngx_stream_module.so"
		if _, err := os.Stat(module); err != nil {
			t.Skip("needs libnginx-mod-stream")
		}
		config = "load_module " + module + ";\ndaemon off;\nmaster_process off;\npid nginx.pid;\nerror_log stderr;\nevents {}\n" + config
		cmd = exec.Command(cmd.Path, "-p", dir, "-c", file, "-e", "stderr")
	}
	fixture.WriteFile(t, file, []byte(config))
	runReceiver(t, cmd, nil)
	poll.Eventually(t, program+" listens", func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	})
}

// runReceiver starts a program, as user unless that is nil, and kills it when the test ends.
func runReceiver(t *testing.T, cmd *exec.Cmd, user *syscall.Credential) {
	var log daemon.Log
	cmd.Stdout, cmd.Stderr = &log, &log
	cmd.SysProcAttr = &syscall.SysProcAttr{}
	apitest.EndWithTest(cmd, syscall.SIGKILL)
	cmd.SysProcAttr.Credential = user
	apitest.NoError(t, cmd.Start())
	t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
		log.PrintIfFailed(t, filepath.Base(cmd.Path))
	})
}
