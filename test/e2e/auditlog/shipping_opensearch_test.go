//go:build slow

package auditlog_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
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

// The OpenSearch example of docs/security/audit-shipping.md runs against a real OpenSearch, first without the
// index template and then with it. SIGNET_TEST_OPENSEARCH names the program, unless it is in PATH.
// conda-forge's package opensearch will do; it has no security plugin.
func TestOpenSearch(t *testing.T) {
	t.Parallel()
	o := startOpenSearch(t)
	useKeys := func(n *apitest.Node, names ...string) {
		for _, name := range names {
			n.Must("transit/keys/"+name, object{"type": "ed25519"})
			n.Must("transit/sign/"+name, object{"input": "aGk="})
		}
	}
	dateAfterRollover := func(n *apitest.Node, index string) {
		o.awaitAll(n, index)
		o.must("POST", index+"/_rollover", "")
		n.Get("2026-01-01", "")
		o.awaitAll(n, index)
	}

	const plain = "plain"
	n := o.node(`index = "` + plain + `"`)
	useKeys(n, "2026-10", "release")
	t.Logf("no template, first key 2026-10: all %d records", o.awaitAll(n, plain))
	n.Stop()

	const bare, skipping = "logs-signet.audit-bare", "logs-signet.audit-skip"
	o.must("PUT", "_index_template/bare", `{"index_patterns":["`+bare+`","`+skipping+`"],"data_stream":{}}`)
	waits := o.node(`index = "` + bare + `"`)
	dateAfterRollover(waits, bare)
	useKeys(waits, "release")
	t.Logf("data stream without mappings, a date as the first path: %s", o.awaitLogged(waits, `field \[url.path\].*index template`))

	skips := o.node(`index = "` + skipping + `"` + "\non_reject = \"skip\"")
	useKeys(skips, "2026-10", "release")
	for range 20 {
		skips.Must("transit/sign/release", object{"input": "aGk="})
	}
	t.Logf("data stream without mappings, skip: %s", o.awaitLogged(skips, `field \[signet.key\].*stopped skipping`))

	install := exec.Command("sh", "-c", o.example("console", "--user admin", "--silent --noproxy '*'"))
	install.Dir = "../../../docs"
	out, err := install.CombinedOutput()
	if t.Logf("the page's curl: %s", out); err != nil {
		t.Fatal(err)
	}
	for index, n := range map[string]*apitest.Node{bare: waits, skipping: skips} {
		o.must("POST", index+"/_rollover", "")
		all, placeholders := o.awaitAll(n, index), o.count(index, `{"match_phrase":{"event.action":"audit/sink-rejected"}}`)
		if t.Logf("%s with the template and a rollover: %d records, %d of them placeholders", index, all, placeholders); placeholders != map[string]int{skipping: 10}[index] {
			t.Error("that is not the number of placeholders")
		}
		n.Stop()
	}

	const index = "logs-signet.audit-default"
	n = o.node("")
	useKeys(n, "2026-10", "release")
	t.Logf("template, first key 2026-10: all %d records", o.awaitAll(n, index))
	dateAfterRollover(n, index)
	useKeys(n, "later")
	t.Logf("template, a date as the first path after a rollover: all %d records", o.awaitAll(n, index))
	for query, least := range map[string]int{`{"term":{"event.action":"transit/sign"}}`: 3, `{"term":{"source.ip":"127.0.0.0/8"}}`: 6} {
		found := o.count(index, query)
		if t.Logf("%s finds %d", query, found); found < least {
			t.Errorf("want at least %d", least)
		}
	}

	o.must("PUT", index+"/_settings", `{"index.blocks.write":true}`)
	useKeys(n, "blocked")
	t.Logf("write block: %s", o.awaitLogged(n, `cluster_block_exception.*remove the block`))
	for range 5 { // a backlog of about 1 MB
		n.Must("transit/sign/release", object{"batch_input": slices.Repeat([]object{{"input": "aGk="}}, 1000)})
	}
	o.must("PUT", index+"/_settings", `{"index.blocks.write":false}`)
	all := o.awaitAll(n, index)
	refused := regexp.MustCompile(`"coordinating_rejections":([1-9]\d*)`).FindStringSubmatch(o.must("GET", "_nodes/stats/indexing_pressure", ""))
	if refused == nil {
		t.Fatal("no request was too large")
	}
	t.Logf("a backlog above the limit of 100kb: all %d records, after %s requests got 429", all, refused[1])
}

// openSearch is a single node on loopback.
type openSearch struct {
	t   *testing.T
	url string
}

func startOpenSearch(t *testing.T) openSearch {
	named := os.Getenv("SIGNET_TEST_OPENSEARCH")
	program, err := exec.LookPath(cmp.Or(named, "opensearch"))
	if err != nil && named == "" {
		t.Skip("needs opensearch in PATH, or SIGNET_TEST_OPENSEARCH with its path")
	}
	apitest.NoError(t, err)
	program, err = filepath.EvalSymlinks(program)
	apitest.NoError(t, err)
	home := filepath.Dir(filepath.Dir(program))
	dir, err := os.MkdirTemp("", "signet-opensearch") // another user cannot enter t.TempDir
	apitest.NoError(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })

	// It gets a home of its own, since it writes there.
	for _, name := range []string{"bin", "lib", "modules", "agent"} {
		apitest.NoError(t, os.Symlink(filepath.Join(home, name), filepath.Join(dir, name)))
	}
	apitest.NoError(t, os.CopyFS(filepath.Join(dir, "config"), os.DirFS(filepath.Join(home, "config"))))
	apitest.NoError(t, os.Mkdir(filepath.Join(dir, "logs"), 0o755), os.Mkdir(filepath.Join(dir, "plugins"), 0o755))
	address := daemon.AddressForTest(t)
	host, port, _ := net.SplitHostPort(address)
	_, transport, _ := net.SplitHostPort(daemon.AddressForTest(t))
	fixture.WriteFile(t, filepath.Join(dir, "config", "opensearch.yml"), fmt.Appendf(nil, "network.host: %s\nhttp.port: %s\ntransport.port: %s\ndiscovery.type: single-node\n"+
		"cluster.routing.allocation.disk.threshold_enabled: false\nindexing_pressure.memory.limit: 100kb\n", host, port, transport))

	cmd := exec.Command(program)
	cmd.Dir, cmd.Env = dir, []string{"PATH=/usr/bin:/bin", "OPENSEARCH_HOME=" + dir, "OPENSEARCH_TMPDIR=" + dir, "JAVA_HOME=" + os.Getenv("JAVA_HOME"),
		"OPENSEARCH_JAVA_OPTS=-Xms512m -Xmx512m -XX:TieredStopAtLevel=1 -Djava.net.preferIPv4Stack=true"}
	for _, java := range []string{"jdk", "../../lib/jvm"} { // the project's archive; conda-forge's package
		if _, err := os.Stat(filepath.Join(home, java, "bin", "java")); err == nil {
			cmd.Env = append(cmd.Env, "JAVA_HOME="+filepath.Join(home, java))
		}
	}
	var user *syscall.Credential
	if os.Getuid() == 0 { // which OpenSearch refuses
		const nobody = 65534
		apitest.NoError(t, filepath.WalkDir(dir, func(path string, _ os.DirEntry, err error) error { return cmp.Or(err, os.Lchown(path, nobody, nobody)) }))
		user = &syscall.Credential{Uid: nobody, Gid: nobody}
	}
	runReceiver(t, cmd, user)
	o := openSearch{t, "http://" + address}
	o.await("OpenSearch starts", func() bool { _, err := o.do("GET", "_cluster/health?wait_for_status=yellow", ""); return err == nil })
	t.Logf("OpenSearch %s", strings.TrimSpace(o.must("GET", "_cat/nodes?h=version", "")))
	return o
}

// example returns the page's block for OpenSearch in one language, with the test's address.
func (o openSearch) example(language string, replacements ...string) string {
	const url = "https://opensearch.example.com:9200"
	blocks := shippingExamples(o.t, language)
	block := blocks[slices.IndexFunc(blocks, func(block string) bool { return strings.Contains(block, url) })]
	return strings.NewReplacer(append(replacements, url, o.url)...).Replace(block)
}

// node starts a node with the page's sink, which has more settings in place of that for TLS.
func (o openSearch) node(more string) *apitest.Node {
	password := fixture.WriteFile(o.t, filepath.Join(o.t.TempDir(), "password"), []byte("sink-secret\n"))
	return apitest.New(o.t, apitest.AuditBlock(o.example("hcl", "/etc/signet/opensearch.password", password, `tls_ca_cert   = "/etc/signet/logs-ca.pem"`, more)))
}

func (o openSearch) do(method, path, body string) (string, error) {
	req, err := http.NewRequestWithContext(o.t.Context(), method, o.url+"/"+path, strings.NewReader(body))
	apitest.NoError(o.t, err)
	req.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	reply, err := io.ReadAll(resp.Body)
	if resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s %s: %s", method, path, reply)
	}
	return string(reply), err
}

func (o openSearch) must(method, path, body string) string {
	o.t.Helper()
	reply, err := o.do(method, path, body)
	apitest.NoError(o.t, err)
	return reply
}

// count returns how many documents match a query; 0 while there is no index.
func (o openSearch) count(index, query string) int {
	var result struct{ Count int }
	o.do("POST", index+"/_refresh", "")
	reply, _ := o.do("POST", index+"/_count", `{"query":`+query+`}`)
	json.Unmarshal([]byte(reply), &result)
	return result.Count
}

// await is poll.Eventually, with time for a JVM on a busy machine.
func (o openSearch) await(what string, cond func() bool) {
	o.t.Helper()
	if !poll.Within(10*time.Minute, cond) {
		o.t.Fatalf("never happened: %s", what)
	}
}

// awaitAll waits until the index has every seq of the node's log, and returns their number. A
// repeat after a rollover is a second document, so documents are not what it counts.
func (o openSearch) awaitAll(n *apitest.Node, index string) (last uint64) {
	o.t.Helper()
	o.await(index+" has all records", func() bool {
		last = lastAuditSeq(o.t, n)
		o.do("POST", index+"/_refresh", "")
		reply, _ := o.do("POST", index+"/_search", `{"size":0,"aggs":{"seqs":{"terms":{"field":"event.sequence","size":10000}}}}`)
		return uint64(strings.Count(reply, `"doc_count":`)) == last
	})
	return last
}

// awaitLogged returns the first error in the server log that matches pattern.
func (o openSearch) awaitLogged(n *apitest.Node, pattern string) (text string) {
	o.t.Helper()
	line := regexp.MustCompile(`error=.*` + pattern + `.*`)
	o.await("the server log has "+pattern, func() bool { text = line.FindString(n.Log()); return text != "" })
	return text
}
