//go:build slow

package operations_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// An invalid configuration prevents startup, and the error names the file, line and field.
func TestConfigErrorsNameFileLineAndField(t *testing.T) {
	t.Parallel()
	cert, key := fixture.Certificate(t)
	open := fixture.WriteFile(t, filepath.Join(t.TempDir(), "open.key"), nil)
	content, err := os.ReadFile(key)
	apitest.NoError(t, err, os.WriteFile(open, content, 0o600))
	apitest.NoError(t, os.Chmod(open, 0o644))
	listener := func(lines ...string) string { return "listener \"tcp\" {\n  " + strings.Join(lines, "\n  ") + "\n}\n" }
	loopback := listener(`address = "127.0.0.1:0"`, `tls_disable = true`)
	for _, c := range []struct {
		name, text string
		line       string // regexp for the line number that the error must cite, or "" for none
		field      string
	}{
		{"an unknown attribute", loopback + "data_dirr = \"/x\"\n", "5", "data_dirr"},
		{"an unknown block", loopback + "storage \"raft\" {}\n", "5", "storage"},
		{"an unknown attribute of a block", listener(`address = "127.0.0.1:0"`, `tls_disabled = true`), "3", "tls_disabled"},
		{"a syntax error", loopback + "data_dir = \n", "5", ""},
		{"a wrong type", loopback + "data_dir = [1]\n", "5", ""},
		{"an expression", loopback + "data_dir = env(\"HOME\")\n", "5", ""},
		{"plaintext on all interfaces", listener(`tls_disable = true`, `address = "0.0.0.0:0"`), "2", "tls_disable"},
		{"plaintext on another interface", listener(`tls_disable = true`, `address = "192.0.2.1:8200"`), "2", "tls_disable"},
		{"no certificate", listener(`address = "0.0.0.0:0"`), "", "tls_cert_file"},
		{"a certificate without key", listener(`address = "127.0.0.1:0"`, `tls_cert_file = "`+cert+`"`), "", "tls_key_file"},
		{"a certificate that is missing", listener(`address = "127.0.0.1:0"`, `tls_cert_file = "/nonexistent/crt"`, `tls_key_file = "`+key+`"`), "3", "tls_cert_file"},
		{"a key that everybody reads", listener(`address = "127.0.0.1:0"`, `tls_cert_file = "`+cert+`"`, `tls_key_file = "`+open+`"`), "4", "tls_key_file"},
		{"an address without port", listener(`tls_disable = true`, `address = "127.0.0.1"`), "3", "address"},
		{"another kind of listener", "listener \"unix\" {\n}\n", "1", "listener"},
		{"two listeners", loopback + loopback, "[15]", "listener"},
		{"another seal", loopback + "seal \"awskms\" {}\n", "5", "seal"},
		{"another durability", loopback + "audit {\n  durability = \"none\"\n}\n", "6", "durability"},
		{"another log level", loopback + "log_level = \"loud\"\n", "5", "log_level"},
		{"another log format", loopback + "log_format = \"xml\"\n", "5", "log_format"},
	} {
		t.Run(c.name, func(t *testing.T) {
			out := fixture.RejectedConfig(t, c.text)
			if !strings.Contains(out, "signet.hcl") || !strings.Contains(out, c.field) {
				t.Errorf("the file and the field %s are not named: %s", c.field, out)
			}
			if c.line != "" && !regexp.MustCompile(`signet\.hcl:`+c.line+`\b|line `+c.line+`\b`).MatchString(out) {
				t.Errorf("line %s is not named: %s", c.line, out)
			}
		})
	}
	wantExit(t, 1, "nonexistent.hcl", "server", "--config", "/nonexistent.hcl")
	wantExit(t, 2, "--config", "server")
	wantExit(t, 2, "mutually exclusive", "server", "--dev", "--config", "x")
	wantExit(t, 2, "HOST:PORT", "server", "--dev", "--listen", "8200")
	wantExit(t, 2, "--dev", "server", "--config", "x", "--dev-root-token", "root")
}

// Startup fails with a clear error if the port, data directory or audit directory is in use.
func TestStartErrorsSayWhatToDo(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	busy := configFor(t, filepath.Join(t.TempDir(), "data"), "")
	content, err := os.ReadFile(busy)
	apitest.NoError(t, err, os.WriteFile(busy, []byte(strings.Replace(string(content), "127.0.0.1:0", n.Address(), 1)), 0o600))
	wantExit(t, 1, "in use", "server", "--config", busy)
	wantExit(t, 1, "in use", "server", "--config", configFor(t, n.DataDir(), ""))
	wantExit(t, 1, "in use", "server", "--config", configFor(t, filepath.Join(t.TempDir(), "data"), "audit {\n  path = \""+n.AuditDir()+"\"\n}\n"))
	apitest.WantStatus(t, n.Get("sys/health", ""), 200)
}

// A world-writable data directory is changed to mode 0700.
func TestWorldWritableDataDirectoryIsMadePrivate(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "data")
	apitest.NoError(t, os.Mkdir(dir, 0o777), os.Chmod(dir, 0o777))
	n := apitest.New(t, apitest.DataDir(dir))
	n.Must("transit/keys/web", nil)
	info, err := os.Stat(dir)
	apitest.NoError(t, err)
	if mode := info.Mode().Perm(); mode != 0o700 {
		t.Errorf("data_dir keeps mode %04o", mode)
	}
}
