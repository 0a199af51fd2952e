package apitest_test

import (
	"crypto/ed25519"
	"encoding/json"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"filippo.io/torchwood"
	"github.com/signet-kms/signet/api/apitest"
	"github.com/signet-kms/signet/api/apitest/daemon"
	"github.com/signet-kms/signet/kms/audit/alarm"
	"github.com/signet-kms/signet/raftstore/raftmetrics"
)

var updateMetrics = flag.Bool("update", false, "write docs/monitoring/metrics.md")

const monitoringDir = "../../docs/monitoring/"

func promtool(t *testing.T, stdin string, args ...string) (string, error) {
	t.Helper()
	cmd := exec.Command(tool(t, "promtool"), args...)
	cmd.Dir, cmd.Stdin = monitoringDir, strings.NewReader(stdin)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func wantPromtool(t *testing.T, stdin string, args ...string) {
	t.Helper()
	if out, err := promtool(t, stdin, args...); err != nil {
		t.Errorf("promtool %s: %v\n%s", args, err, out)
	}
}

// The cluster has every feature that adds a metric.
func TestMonitoring(t *testing.T) {
	t.Parallel()
	external := newExternalKMS(t)
	token := writeFile(t, t.TempDir()+"/token", []byte(external.token))
	tls, seal := apitest.TLS(certificate(t)), apitest.SealedBy(external.hclOf("unseal", fmt.Sprintf("token_file = %q", token)))
	signer, err := torchwood.NewCosignatureSigner("w.test", ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	must(t, err)
	witness := fmt.Sprintf("witness \"w\" {\nurl = \"http://%s\"\nkey = %q\n}", daemon.AddressForTest(t), signer.Verifier())
	c := apitest.NewCluster(t, 1, tls, seal, apitest.AuditBlock(fmt.Sprintf(`sink "file" { path = %q }`, t.TempDir()+"/copy")+"\n"+witness))
	c.Join(c.Add("n2", tls, seal), true)
	c.Settle()
	leader, follower := c.Leader(), c.Followers()[0]
	leader.Must("sys/quotas/rate-limit/all", object{"rate": 10000})
	eventually(t, "the seal's token is known", func() bool { return leader.Get("sys/seal-status", "").At("seal_token_ttl") != nil })
	leader.Must("sys/audit-log/checkpoint", nil)
	eventually(t, "autopilot has polled the follower", func() bool { return strings.Contains(scrape(t, leader, ""), "signet_leader_unreachable{") })
	full := []string{scrape(t, leader, ""), scrape(t, follower, "")}
	current := []string{scrape(t, leader, "?legacy=false"), scrape(t, follower, "?legacy=false")}
	sumOf(t, full[0], "signet_raft_commitTime_count")
	sumOf(t, current[0], `signet_raft_commit_seconds{quantile="0.99"}`)
	sumOf(t, current[0], `signet_raft_replicated_entries_total{peer_id=`)
	sumOf(t, current[1], `signet_raft_rpc_decode_seconds_count{rpc_type=`)

	fresh := metricsPage(familiesOf(strings.Join(current, "")))
	if *updateMetrics {
		must(t, os.WriteFile(monitoringDir+"metrics.md", []byte(fresh), 0o644))
	}
	page := string(readFile(t, monitoringDir+"metrics.md"))
	if ours, _, _ := strings.Cut(fresh, runtimeHeading); !strings.HasPrefix(page, ours+runtimeHeading) {
		t.Error("metrics.md is out of date: go test ./api/apitest -run TestMonitoring -update")
	}
	names := metricsInSource(t)
	for name := range familiesOf(strings.Join(full, "")) {
		if strings.HasPrefix(name, "signet_") { // the others depend on the Go version and the system
			names = append(names, name)
		}
	}
	for _, name := range names {
		if strings.HasPrefix(name, "signet_kube_") { // another program, with a page of its own
			if !strings.Contains(string(readFile(t, "../../docs/control-plane.md")), "`"+name) {
				t.Errorf("control-plane.md lacks %s", name)
			}
		} else if !strings.Contains(page, "| `"+name+"` |") {
			t.Errorf("metrics.md lacks %s: make this cluster serve it, or add it to raftmetrics.All", name)
		}
	}
	for _, file := range []string{"rules.yml", "rules_test.yml", "dashboard.json", "alarms.md"} {
		for _, name := range regexp.MustCompile(`\b(signet|go|process)_\w+`).FindAllString(string(readFile(t, monitoringDir+file)), -1) {
			if !strings.Contains(page, "\n| `"+name+"` |") && !strings.Contains(page, "\n| `"+strings.TrimSuffix(name, "_bucket")+"` | histogram") {
				t.Errorf("%s names %s, which is not a current metric", file, name)
			}
		}
	}

	t.Run("lint", func(t *testing.T) {
		for _, text := range current {
			wantPromtool(t, text, "check", "metrics")
		}
		out, _ := promtool(t, full[0], "check", "metrics")
		for line := range strings.Lines(out) {
			if !slices.ContainsFunc(raftmetrics.All(), func(m raftmetrics.Metric) bool { return strings.HasPrefix(line, m.LegacyName()+" ") }) {
				t.Errorf("promtool objects to more than the legacy names: %s", line)
			}
		}
		t.Logf("objections to legacy names:\n%s", out)
	})
}

// metricsInSource finds the metrics that the code defines, whether or not the test's cluster serves them.
func metricsInSource(t *testing.T) (names []string) {
	definition := regexp.MustCompile(`"(signet_\w+)",\s+(Help: )?"`)
	for _, dir := range []string{"api", "audit", "cmd", "kms", "raftstore", "seal"} {
		must(t, filepath.WalkDir("../../"+dir, func(path string, _ fs.DirEntry, err error) error {
			if strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go") {
				for _, m := range definition.FindAllSubmatch(readFile(t, path), -1) {
					names = append(names, string(m[1]))
				}
			}
			return err
		}))
	}
	return names
}

func TestMonitoringRules(t *testing.T) {
	t.Parallel()
	rules, tests, page := string(readFile(t, monitoringDir+"rules.yml")), string(readFile(t, monitoringDir+"rules_test.yml")), string(readFile(t, monitoringDir+"alarms.md"))
	for _, name := range alarm.Names() {
		if !strings.Contains(rules, `{alarm="`+name+`"}`) || !strings.Contains(page, "\n## "+name+"\n") {
			t.Errorf("the alarm %s needs a rule and a section in alarms.md", name)
		}
	}
	for _, m := range regexp.MustCompile(`alert: (\w+)`).FindAllStringSubmatch(rules, -1) {
		if !strings.Contains(tests, `alertname="`+m[1]+`"`) {
			t.Errorf("no test fires %s", m[1])
		}
	}
	wantPromtool(t, "", "check", "rules", "--lint-fatal", "rules.yml")
	wantPromtool(t, "", "test", "rules", "rules_test.yml")
	_, example, _ := strings.Cut(string(readFile(t, monitoringDir+"README.md")), "```yaml\n")
	example, _, _ = strings.Cut(example, "```")
	wantPromtool(t, "", "check", "config", "--syntax-only", writeFile(t, t.TempDir()+"/prometheus.yml", []byte(example)))
}

// promtool parses the dashboard's queries as recording rules.
func TestMonitoringDashboard(t *testing.T) {
	t.Parallel()
	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	text := readFile(t, monitoringDir+"dashboard.json")
	must(t, json.Unmarshal(text, &dashboard))
	var rules []object
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			rules = append(rules, object{"record": fmt.Sprint("query", len(rules)), "expr": strings.ReplaceAll(target.Expr, "$__rate_interval", "1m")})
		}
	}
	if want := strings.Count(string(text), `"expr"`); len(rules) != want || want == 0 {
		t.Errorf("found %d of %d queries", len(rules), want)
	}
	file := writeFile(t, t.TempDir()+"/queries.yml", mustJSON(t, object{"groups": []object{{"name": "dashboard", "rules": rules}}}))
	wantPromtool(t, "", "check", "rules", file)
}
