package apitest_test

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/signet-kms/signet/api/apitest"
	"github.com/signet-kms/signet/api/apitest/daemon"
)

// rsyslogd hangs behind the proxies of docs/audit-shipping.md, and is killed with records unread.
// Without the page's setting, nginx confirms them in its place.
func TestSyslogThroughAProxy(t *testing.T) {
	skipIfShort(t, needsProcesses)
	t.Parallel()
	for _, c := range []struct{ name, program, without string }{
		{"nginx", "nginx", ""}, {"haproxy", "haproxy", ""}, {"default nginx", "nginx", "proxy_half_close on;"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r, tcp, tls := startRsyslog(t), daemon.AddressForTest(t), daemon.AddressForTest(t)
			config := r.examples(c.program, "proxy.example.com:6514", tls, "proxy.example.com:514", tcp)[0]
			startSyslogProxy(t, c.program, strings.Replace(config, c.without, "", 1), tcp)
			const sink = "sink \"syslog\" {\nname = %q\naddress = %q\nconfirm_after = \"1s\"\ntimeout = \"3s\"\n%s\n}"
			n := nodeWithKeys(t, apitest.AuditBlock(
				fmt.Sprintf(sink, "tcp", tcp, "tls_disable = true"),
				fmt.Sprintf(sink, "tls", tls, fmt.Sprintf("tls_ca_cert = %[1]q\ntls_client_cert = %[1]q\ntls_client_key = %q", r.cert, r.key)),
			))
			sign := func() uint64 {
				n.Must("transit/sign/web", object{"input": "aGk="})
				return lastAuditSeq(t, n)
			}
			first := sign()
			eventually(t, "records are confirmed through the proxy", func() bool { return min(savedSeq(n, "tcp"), savedSeq(n, "tls")) >= first })

			must(t, r.cmd.Process.Signal(syscall.SIGSTOP))
			eventually(t, "rsyslogd hangs", r.stopped)
			unread, before := sign(), sinkMetrics(n, "failures_total")
			if c.without != "" {
				eventually(t, "the sink passes a record that nobody has read", func() bool { return savedSeq(n, "tcp") >= unread })
				return
			}
			eventually(t, "the sinks notice", func() bool {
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
	cmd := exec.Command(tool(t, program), "-db", "-f", file)
	if program == "nginx" {
		const module = "/usr/lib/nginx/modules/ngx_stream_module.so"
		if _, err := os.Stat(module); err != nil {
			t.Skip("needs libnginx-mod-stream")
		}
		config = "load_module " + module + ";\ndaemon off;\nmaster_process off;\npid nginx.pid;\nerror_log stderr;\nevents {}\n" + config
		cmd = exec.Command(cmd.Path, "-p", dir, "-c", file, "-e", "stderr")
	}
	writeFile(t, file, []byte(config))
	runReceiver(t, cmd, nil)
	eventually(t, program+" listens", func() bool {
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
	must(t, cmd.Start())
	t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
		log.PrintIfFailed(t, filepath.Base(cmd.Path))
	})
}
