//go:build linux || darwin

package config

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/test/harness/testca"
)

func TestConfigurationErrorsNameTheCause(t *testing.T) {
	t.Parallel()
	const listener = `listener "tcp" {;address = "127.0.0.1:0";`
	for text, want := range map[string]string{
		`sink "stdout" {}`:                      "sink belongs in the audit block, not at the top level",
		`retry_join {}`:                         "belongs in the raft block",
		`raft {;leader_api_addr = "x";}`:        "belongs in the retry_join block in the raft block, not in the raft block",
		`tls_cert_file = "x"`:                   "belongs in the listener block",
		listener + `ui = true;}`:                ":3: unsupported argument; ui belongs at the top level",
		`audit {;seal "shamir" {};}`:            "seal belongs at the top level, not in the audit block",
		`Node-ID = "a"`:                         "write Node-ID as node_id",
		`audit = {}`:                            "define a block",
		`snapshots {;colour = 1;}`:              "are directory, every, keep",
		`audit "file" {}`:                       "always on",
		`storage "raft" {;retry_join {};}`:      "retry_join blocks into raft",
		`disable_mlock = true`:                  "locks its memory",
		`telemetry {}`:                          "/v1/sys/metrics",
		listener + `tls_min_version = "x";}`:    "TLS 1.2 and 1.3",
		listener + `cluster_address = "x";}`:    "also requires cluster_addr",
		`seal "awskms" {;region = "x";}`:        "exec, which reaches a cloud KMS",
		"node_id\u00a0= \"a\"":                  "column 8 has a no-break space (U+00A0)",
		"node_id = \u201ca\u201d":               "column 11 has a typographic (smart) quote (U+201C)",
		"node_id = \"a\u201d":                   "column 13 has a typographic (smart) quote",
		"node\u200b_id = \"a\"":                 "column 5 has an invisible character (U+200B)",
		"n\u043ede_id = \"a\"":                  "column 2 has a character that is not ASCII (U+043E)",
		"node_id =\xa0\"a\"":                    "column 10 has a byte that is not UTF-8",
		"log_level = \"info\u200b\"":            "column 18 has an invisible character",
		`api_addr = "https://${NOT_SET}:8200"`:  ":1: api_addr: no value; the environment variable NOT_SET is not set",
		`ui = "${NOT_SET}"`:                     "NOT_SET is not set",
		`alarms { disable = ["${NOT_SET}"] }`:   "NOT_SET is not set",
		`node_id = PATH`:                        "needs quotes",
		`node_id = ${PATH}`:                     "in a quoted string",
		`node_id = "${env.PATH}"`:               "not expanded",
		`node_id = "${PATH}" x`:                 "a line of its own",
		`node_id = "${A:-a}"`:                   "not expanded",
		`node_id = $HOSTNAME`:                   "not expanded",
		`node_id = env("A")`:                    "not expanded",
		`api_addr = "https://{{ GetIP }}:8200"`: "not expanded",

		listener + `tls_cert_file = "x";tls_key_file = "-----BEGIN hunter2";}`: "not its PEM text",
	} {
		if warnings, refusals := check(t, t.TempDir(), text); !strings.Contains(refusals, want) || strings.Count(refusals, "\n") != 1 || warnings != "" || strings.Contains(refusals, "hunter2") {
			t.Errorf("%s: %s%s, want one error with %q", text, warnings, refusals, want)
		}
	}
}

func TestSettingsWithoutEffectGetAWarning(t *testing.T) {
	t.Parallel()
	const listener, seal = `listener "tcp" {;address = "127.0.0.1:0";`, `seal "transit" {;address = "http://127.0.0.1:1";key_name = "k";`
	for text, want := range map[string]string{
		"cluster_name = \"Zürich\" # it\u2019s ours": "",

		`node_id = ""`:                                                    "treated as not set",
		`data_dir = "DIR/$HOME"`:                                          "not expanded",
		`data_dir = "DIR/a "`:                                             "ends with a space",
		"data_dir = \"DIR/a\u200b\"":                                      "invisible character",
		`snapshots { keep = 0 }`:                                          "0 means the default",
		`snapshots { directory = "/dev/null" }`:                           "writes no backups",
		`api_addr = "https://0.0.0.0:8200"`:                               "wildcard",
		`api_addr = "https://127.0.0.1:0"`:                                "does not serve https",
		fmt.Sprintf(`audit {;group = "%d";mode = "0600";}`, os.Getegid()): "remove the mode",
		seal + `token = "env://A";}`:                                      "not expanded",
		seal + `token = "a";tls_server_name="a";}`:                        "tls_ fields have no effect",

		`alarms {;learn_for = "1h";disable = ["new_network"];}`: "new_network is in the disable list",
		listener + `tls_disable = true;tls_key_file = "x";}`:    "have no effect",

		`audit {;sink "loki" { url = "https://127.0.0.1:1/otlp/v1/logs" };}`: ":2: url: Loki's OpenTelemetry endpoint",
	} {
		warnings, refusals := check(t, t.TempDir(), text)
		if !strings.Contains(warnings, want) {
			t.Errorf("%s: got the warnings %q, want %q", text, warnings, want)
		}
		if want == "" && warnings != "" {
			t.Errorf("%s: got the warnings %q, want none", text, warnings)
		}
		if refusals != "" && !strings.Contains(refusals, "not a member") {
			t.Errorf("%s: unexpected errors: %s", text, refusals)
		}
	}
}

// Scripts restart a node only after --check has passed.
func TestCheckRefusesWhatANodeStartsWithButCannotUse(t *testing.T) {
	t.Parallel()
	expired := testca.WriteSelfSigned(t, -2*oneDay, -oneDay)
	const join = `cluster_addr = "https://127.0.0.1:1";raft {;retry_join {;leader_api_addr = "https://127.0.0.1:2";`
	for text, want := range map[string]string{
		fmt.Sprintf(`listener "tcp" {;address = "127.0.0.1:0";tls_cert_file = %q;tls_key_file = %q;}`, expired.CertFile, expired.KeyFile): "has expired",

		`seal "transit" {;address = "http://127.0.0.1:1";key_name = "k";token_file = "DIR/none";}`: "token_file: ",
		`audit {;sink "http" {;url = "https://127.0.0.1:1";token_file = "DIR/none";};}`:            "token_file: ",
		join + `join_token_file = "DIR/signet.hcl";};}`:                                            "join_token_file: ",
		join + `join_token_file = "DIR/none";leader_ca_cert_file = "DIR/none";};}`:                 "leader_ca_cert_file: ",
	} {
		if warnings, refusals := check(t, t.TempDir(), text); !strings.Contains(refusals, want) {
			t.Errorf("%s: %s%s, want an error with %q", text, warnings, refusals, want)
		}
	}
}

func TestCheckBesideAnotherUsersNode(t *testing.T) {
	t.Parallel()
	busy, err := net.Listen("tcp", "127.0.0.1:0")
	noErrors(t, err)
	defer busy.Close()
	// Only a port that is taken suggests a node. Without one, the directories are judged.
	for address, running := range map[string]bool{busy.Addr().String(): true, "127.0.0.1:0": false} {
		c := &Config{file: filepath.Join(t.TempDir(), "signet.hcl")}
		text := fmt.Sprintf("data_dir = \"/dev/null/data\"\nlistener \"tcp\" { address = %q }", address)
		noErrors(t, os.WriteFile(c.file, []byte(text), 0o600), c.read())
		if err := c.checkMachine(true); (err == nil) != running || strings.Contains(fmt.Sprint(c.warnings), "as the service's user") != running {
			t.Errorf("%s: %v, %v", address, err, c.warnings)
		}
	}
}

func TestCheckRefusesWhatAStartWould(t *testing.T) {
	t.Parallel()
	busy, err := net.Listen("tcp", "127.0.0.1:0")
	noErrors(t, err)
	defer busy.Close()
	listener := func(address string) string {
		return fmt.Sprintf(`listener "tcp" {;address = %q;tls_cert_file = "c";tls_key_file = "k";};`, address)
	}
	inUse := fmt.Sprintf(`listener "tcp" { address = "%s" };`, busy.Addr())
	_, port, _ := net.SplitHostPort(busy.Addr().String())
	overlapping := "0.0.0.0:" + port
	if runtime.GOOS == "darwin" { // there, a wildcard address may share its port with a specific one
		overlapping = busy.Addr().String()
	}
	for _, c := range []struct {
		text, file string // file is made in the data directory, and locked
		want       string
	}{
		{listener("203.0.113.77:8200"), "", "not an address of this machine"},
		{listener(overlapping), "", "is in use"},
		{listener("a..b:8200"), "", "cannot be resolved"},
		{inUse, "", "is in use"},
		{inUse, "raft/lock", ""},
		{inUse + `cluster_addr = "https://127.0.0.1:` + port + `"`, "raft/lock", "a port of its own"},
		{`cluster_addr = "https://` + busy.Addr().String() + `"`, "", "cluster_addr: " + busy.Addr().String() + " is in use"},
		{`cluster_addr = "https://127.0.0.1:99999"`, "", "invalid port"},
		{`cluster_addr = "https://203.0.113.77"`, "", "set cluster_address"},
		{`cluster_addr = "https://n1";listener "tcp" {;address = "127.0.0.1:0";cluster_address = "` + busy.Addr().String() + `";}`, "", ":4: cluster_address: " + busy.Addr().String() + " is in use"},
		{`cluster_addr = "https://n1";listener "tcp" {;address = "127.0.0.1:0";cluster_address = "https://127.0.0.1:1";}`, "", "is not host:port"},
		{`cluster_addr = "https://n1";listener "tcp" {;address = "` + busy.Addr().String() + `";cluster_address = ":` + port + `";}`, "raft/lock", "a port of its own"},
		{`node_id = "a/b"`, "", "node_id: wrong node ID"},
		{`node_id = "b"`, "raft/node-id", `belongs to "a"`},
		{"", "raft/raft.db", "identity file of this node is damaged"},
		{"", "raft/restore-unfinished", "restore"},
		{"", "raft", "raft is not a directory"},
		{"", "audit/audit.log/x", "not a regular file"},
		{"", devMarkerFile, "development node"},
		{`data_dir = "DIR/dangling"`, "", "broken symbolic link"},
	} {
		dir := t.TempDir()
		noErrors(t, os.Symlink("none", filepath.Join(dir, "dangling")))
		if path := filepath.Join(dir, "data", c.file); c.file != "" {
			noErrors(t, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte("a\n"), 0o600))
			f, err := os.Open(path)
			noErrors(t, err, unix.Flock(int(f.Fd()), unix.LOCK_EX))
			defer f.Close()
		}
		if _, refusals := check(t, dir, c.text); !strings.Contains(refusals, c.want) || (refusals == "") != (c.want == "") {
			t.Errorf("%s with %q: %s, want %q", c.text, c.file, refusals, c.want)
		}
		if _, err := os.Stat(filepath.Join(dir, "data")); c.file == "" && err == nil {
			t.Errorf("%s: made the data directory", c.text)
		}
	}
}

func TestCheckReadsTheMemberList(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	data := filepath.Join(dir, "data")
	noErrors(t, os.Mkdir(data, 0o700))
	service, err := kms.Open(kms.Config{
		Store:  raftstore.Options{Dir: filepath.Join(data, "raft"), Dev: true},
		Audit:  audit.Options{Dir: filepath.Join(data, "audit")},
		Logger: hclog.NewNullLogger(),
	})
	noErrors(t, err)
	noErrors(t, service.Close())
	const two = `{"members":[{"node_id":"a","tls_key":"AA==","suffrage":"voter"},{"node_id":"b","tls_key":"AA==","suffrage":"voter","removed":%t}]}`
	for list, want := range map[string]string{
		fmt.Sprintf(two, false): "cluster_addr: ",
		fmt.Sprintf(two, true):  "",
		`{"level":1000}`:        "feature level 1000",
	} {
		noErrors(t, os.WriteFile(filepath.Join(data, "raft", "roster"), []byte(list), 0o600))
		if _, refusals := check(t, dir, ""); !strings.Contains(refusals, want) || (refusals == "") != (want == "") {
			t.Errorf("%s: %s, want %q", list, refusals, want)
		}
	}
}

func TestCheckKnowsWhatAnotherUserCannotDo(t *testing.T) {
	t.Parallel()
	dir, other := t.TempDir(), account{uid: os.Geteuid() + 1, groups: []int{4242}}
	if err := other.canOpenStore(dir); !errors.Is(err, fs.ErrPermission) {
		t.Errorf("another user's store: %v", err)
	}
	for gid, allowed := range map[int]bool{4242: true, 4243: false} {
		if err := other.canOpenAudit(audit.Options{Dir: dir, GID: &gid}); (err == nil) != allowed {
			t.Errorf("group %d: %v", gid, err)
		}
	}
	noErrors(t, os.Chmod(dir, 0o500))
	if err := canWriteIn(dir + "/new"); (err == nil) != (os.Geteuid() == 0) {
		t.Errorf("a read-only directory: %v", err)
	}
	if closedToUser(dir) == (os.Geteuid() == 0) || closedToUser(dir+"/new") {
		t.Errorf("closed: %t, and a missing directory: %t", closedToUser(dir), closedToUser(dir+"/new"))
	}
}

// A Secret volume may hold no token, or an empty one, until the cluster has been initialized.
func TestCheckLetsANodeWaitForItsToken(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	noErrors(t, os.WriteFile(filepath.Join(dir, "empty"), []byte("\n"), 0o600))
	for file, want := range map[string]string{"absent": "no such file yet", "empty": "the file is empty"} {
		warnings, refusals := check(t, dir, `cluster_addr = "https://127.0.0.1:1";raft {;retry_join {;leader_api_addr = "https://127.0.0.1:2";join_token_file = "DIR/`+file+`";};}`)
		if !strings.Contains(warnings, want) || strings.Contains(refusals, "join_token_file") {
			t.Errorf("%s: %s%s", file, warnings, refusals)
		}
	}
}
