//go:build linux || darwin

package config

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/testca"
)

// readConfig reads a configuration that everybody can read, as a ConfigMap's.
func readConfig(t *testing.T, text string) (*Config, error) {
	t.Helper()
	c := &Config{file: filepath.Join(t.TempDir(), "signet.hcl")}
	noErrors(t, os.WriteFile(c.file, []byte(text), 0o600), os.Chmod(c.file, 0o644))
	return c, c.read()
}

func TestValuesFromTheEnvironment(t *testing.T) {
	for name, value := range map[string]string{
		"SIGNET_RAFT_NODE_ID": "n1\n", "MAX": "100", "OFF": "False", "OPEN": "rekey,generate-root", "BLANK": " ", "SECRET": `hunter2"x`, "CODE": `" ${MAX} "a`,
	} {
		t.Setenv(name, value)
	}
	const seal = "seal \"transit\" {\naddress = \"http://127.0.0.1:1\"\nkey_name = \"k\"\n"
	c, err := readConfig(t, `node_id = "${SIGNET_RAFT_NODE_ID}"
api_addr = "https://${SIGNET_RAFT_NODE_ID}.signet:${MAX}"
cluster_name = "$${MAX} ${CODE}"
data_dir = true ? "d" : "${NOT_SET}"
ui = "${OFF}"
enable_unauthenticated_access = "${OPEN}"
listener "tcp" { max_connections = "${MAX}" }
`+seal+"token = \"${SECRET}\"\n}")
	noErrors(t, err)
	got := []any{c.NodeID, c.APIAddr, c.ClusterName, c.DataDir, *c.UI, len(c.OpenCeremonies), c.Listener.MaxConnections}
	if want := []any{"n1", "https://n1.signet:100", `${MAX} " ${MAX} "a`, "d", false, 2, 100}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if err := c.ignoredVariables(); err != nil && strings.Contains(err.Error(), "SIGNET_RAFT_NODE_ID") {
		t.Error(err)
	}
	for text, want := range map[string]string{
		`node_id = "a${BLANK}"`:                    "BLANK is not set, or is empty",
		`log_level = "${SECRET}"`:                  `"${SECRET}" is unknown`,
		`audit { keep_for = "x${SECRET}" }`:        `"x${SECRET}" is not a duration`,
		`snapshots { keep = "${SECRET}" }`:         "number",
		seal + `token_file = "${SECRET}"` + "\n}":  "open ${SECRET}: no such file",
		`listener "tcp" { address = "${SECRET}" }`: `"${SECRET}" is not host:port`,
	} {
		if _, refusals := check(t, t.TempDir(), text); !strings.Contains(refusals, want) || strings.Contains(refusals, "hunter2") {
			t.Errorf("%s: %s, want %q", text, refusals, want)
		}
	}
	if _, err := readConfig(t, seal+"token = \"in-the-file\"\n}"); err == nil || !strings.Contains(err.Error(), "this file can be read by others") {
		t.Errorf("a token in a public file: %v", err)
	}
}

// A Secret volume has links to files that belong to root, and that the Pod's group may read.
func TestSecretFilesOfAVolume(t *testing.T) {
	t.Parallel()
	for mode, refused := range map[os.FileMode]int{0o400: 0, 0o440: 0, 0o660: 0, 0o444: 4} {
		dir, pair := t.TempDir(), testca.WriteSelfSigned(t, -oneDay, 90*oneDay)
		token := filepath.Join(filepath.Dir(pair.KeyFile), "token")
		noErrors(t, os.WriteFile(token, []byte("sgt.a"), 0o600), os.Chmod(token, mode), os.Chmod(pair.KeyFile, mode), os.Symlink(filepath.Dir(token), filepath.Join(dir, "..data")))
		for _, name := range []string{"token", "tls.crt", "tls.key"} {
			noErrors(t, os.Symlink("..data/"+name, filepath.Join(dir, name)))
		}
		_, refusals := check(t, dir, `cluster_addr = "https://n1"
listener "tcp" {;address = "127.0.0.1:0";cluster_address = "`+daemon.AddressForTest(t)+`";tls_cert_file = "DIR/tls.crt";tls_key_file = "DIR/tls.key";}
seal "transit" {;address = "http://127.0.0.1:1";key_name = "k";token_file = "DIR/token";}
audit {;sink "http" {;url = "https://127.0.0.1:1";token_file = "DIR/token";};}
raft {;retry_join {;leader_api_addr = "https://127.0.0.1:2";join_token_file = "DIR/token";};}`)
		if strings.Count(refusals, "\n") != refused || strings.Count(refusals, "mount it with mode 0440") != refused {
			t.Errorf("mode %04o: %s", mode, refusals)
		}
	}
}

func TestOneMistakeIsReportedOnce(t *testing.T) {
	const peer = `retry_join {;leader_api_addr = "https://127.0.0.1:2";join_token_file = "DIR/token";};`
	text := `cluster_addr = "https://` + daemon.AddressForTest(t) + `${SUFFIX}";listener "tcp" {;address = "127.0.0.1:0";tls_disable = true;};raft {;` + peer + peer + `}`
	if warnings, refusals := check(t, t.TempDir(), text); strings.Count(refusals, "\n") != 1 || !strings.Contains(refusals, "SUFFIX is not set") || warnings != "" {
		t.Errorf("without the variable: %s%s", warnings, refusals)
	}
	t.Setenv("SUFFIX", "/")
	if warnings, refusals := check(t, t.TempDir(), text); strings.Count(warnings, "no such file yet") != 1 {
		t.Errorf("with it: %s%s", warnings, refusals)
	}
}
