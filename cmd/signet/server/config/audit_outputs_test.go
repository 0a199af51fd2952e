//go:build linux || darwin

package config

import (
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/torchwood"
	"golang.org/x/mod/sumdb/note"
)

// In each case ";" ends a line, and the error must name the last line of the case.
func TestCheckNamesTheLinesOfSinks(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, "signet.hcl")
	if err := errors.Join(os.WriteFile(dir+"/open", []byte("hunter2"), 0o600), os.Chmod(dir+"/open", 0o644), os.Symlink(dir, dir+"/link")); err != nil {
		t.Fatal(err)
	}
	const syslog, url = `"syslog" {;address = "localhost";`, ` {;url = "https://localhost";`
	var many string
	for i := range maxSinks {
		many += fmt.Sprintf(`%sname = "s%d";};sink `, syslog, i)
	}
	for block, want := range map[string]string{
		`"kafka" {`:                                                        "is unknown",
		many + `"stdout" {`:                                                "at most 16",
		`"stdout" {};sink "stdout" {`:                                      "two sinks",
		`"stdout" { name = "a" };sink "stdout" {`:                          "already writes to",
		`"stdout" {;name = "../x"`:                                         "lowercase",
		`"stdout" {;url = "x"`:                                             "only these settings: name",
		`"stdout" {;holt = true`:                                           `"hold"`,
		`"stdout" {;first_seq = -1`:                                        "whole number",
		`"stdout" {;format = "cef"`:                                        "signet or ecs",
		`"syslog" {`:                                                       "host:port",
		`"syslog" {;address = "udp://localhost:514"`:                       "UDP",
		`"syslog" {;address = "localhost:70000"`:                           "host:port",
		`"syslog" {;address = "::1"`:                                       "host:port",
		syslog + `facility = "kern"`:                                       "local0",
		syslog + `framing = "nul"`:                                         "newline",
		syslog + `max_message_size = 8`:                                    "1KiB",
		syslog + `timeout = 30`:                                            "duration",
		syslog + `confirm_after = "1d"`:                                    "duration",
		syslog + `tls_ca_cert = "x";tls_disable = true`:                    "does not use TLS",
		syslog + `tls_ca_cert = "DIR/open"`:                                "no certificate",
		syslog + `tls_ca_cert = "DIR/none"`:                                "no such file",
		syslog + `tls_client_cert = "x"`:                                   "together",
		syslog + `tls_client_key = "hunter2";tls_client_cert = "DIR/open"`: "no such file",
		`"http" {;url = "localhost/hunter2"`:                               "must be a URL",
		`"http" {;url = "https://a:hunter2@localhost"`:                     "credentials",
		`"http" {;url = "http://logs.invalid"`:                             "unencrypted",
		`"http"` + url + `tls_disable = true`:                              "with an https URL",
		`"http"` + url + `token = "hunter2"`:                               "set token_file",
		`"http"` + url + `token_file = "hunter2"`:                          "no such file",
		`"http"` + url + `token_file = "DIR/open"`:                         "chmod",
		`"http"` + url + `token_file = "DIR"`:                              "regular file",
		`"http"` + url + `token_file = "a";password_file = "b"`:            "combined",
		`"http"` + url + `username = "a"`:                                  "together",
		`"http"` + url + `username = "a:hunter2"`:                          "colon",
		`"http"` + url + `token_header = "X: hunter2"`:                     "name of a header",
		`"http"` + url + `on_reject = "drop"`:                              "wait or skip",
		`"splunk" {`:                                                       "token_file: is required",
		`"splunk" {;url = "https://localhost/services/collector/raw"`:      "/services/collector/event",
		`"elastic"` + url + `index = "logs-%Y"`:                            "without wildcards",
		`"elastic" {;url = "https://localhost/logs"`:                       "/_bulk",
		`"elastic" {;url = "https://localhost/logs/_bulk"`:                 "set index",
		`"loki"` + url + `tenant = "a b"`:                                  "without spaces",
		`"loki"` + url + `labels = { node = "a" }`:                         "not allowed",
		`"file" {`:                 "path of a file",
		`"file" {;path = "stdout"`: `sink "stdout"`,
		`"file" {;path = "DIR/link/data/audit/audit.log"`: "outside",
		`"file" {;path = "DIR/none/out"`:                  "no such file",
		`"file" {;path = "DIR"`:                           "not a regular file",
	} {
		text := strings.NewReplacer(";", "\n", "DIR", dir).Replace(`data_dir = "DIR/data";audit {;sink ` + block + ";};};")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		warnings, err := Check(file)
		fmt.Fprintln(&out, errors.Join(append(warnings, err)...))
		found := false
		for line := range strings.Lines(out.String()) {
			found = found || strings.Contains(line, fmt.Sprintf(".hcl:%d: ", 3+strings.Count(block, ";"))) && strings.Contains(line, want)
		}
		if !found || strings.Contains(out.String(), "hunter2") {
			t.Errorf("%s: %s, want %q", block, &out, want)
		}
	}
}

func TestSinkWithoutATypeIsRefused(t *testing.T) {
	t.Parallel()
	for _, block := range []string{`sink {}`, `sink "syslog" "name" {}`, `sink = "stdout"`} {
		c := &Config{file: filepath.Join(t.TempDir(), "signet.hcl")}
		if err := errors.Join(os.WriteFile(c.file, []byte("audit {\n"+block+"\n}\n"), 0o600), c.read()); lineOf(err) != 2 {
			t.Errorf("%s: %v", block, err)
		}
	}
}

func witnessKey(t *testing.T, name string) string {
	s, err := torchwood.NewCosignatureSigner(name, ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	if err != nil {
		t.Fatal(err)
	}
	return s.Verifier().String()
}

// In each case ";" ends a line, and the error must name the last line of the case.
func TestCheckNamesTheLinesOfWitnesses(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, "signet.hcl")
	private, ofALog, err := note.GenerateKey(rand.Reader, "hunter2")
	if err != nil {
		t.Fatal(err)
	}
	good := witnessKey(t, "w.test")
	const url = `"w" {;url = "https://localhost";`
	key := `"w" {;key = "` + good + `";`
	whole := key + `url = "https://localhost";`
	var many string
	for i := range maxWitnesses {
		many += fmt.Sprintf(`"w%d" {;url = "https://localhost";key = %q;};witness `, i, witnessKey(t, fmt.Sprint("w", i)))
	}
	for block, want := range map[string]string{
		`{`:                                      "give it a name",
		`"a b" {`:                                "the name must have",
		`"w" {`:                                  "must be a URL",
		`"x" {`:                                  "the verifier key",
		many + `"w" {`:                           "at most 16",
		whole + `};witness "w" {`:                "two witnesses are called",
		whole + `};witness "x" {;key = "GOOD"`:   "has the same key",
		whole + `uri = "x"`:                      `Did you mean "url"?`,
		whole + `tls_disable = true`:             "with an https URL",
		whole + `tls_ca_cert = "DIR/none"`:       "no such file",
		whole + `tls_ca_cert = "DIR/signet.hcl"`: "no certificate",
		whole + `tls_ca_cert = "-----BEGIN hunter2"`:       "not its content",
		key + `url = "localhost/hunter2"`:                  "must be a URL",
		key + `url = "https://localhost:70000"`:            "must be a URL",
		key + `url = "https://a:hunter2@localhost"`:        "credentials",
		key + `url = "https://localhost?k=hunter2"`:        "query",
		key + `url = "http://witness.invalid"`:             "use https",
		key + `url = "http://localhost";tls_ca_cert = "x"`: "no effect",
		url + `key = "ssh-ed25519 hunter2"`:                "the verifier key",
		url + `key = "` + private + `"`:                    "private key",
		url + `key = "` + ofALog + `"`:                     "signs logs",
		url + `key = "x` + good + `"`:                      "damaged",
		url + `key = "` + witnessKey(t, "a#b") + `"`:       "contains #",
		whole + `};witness "x" {;url = "http://witness.invalid";tls_disable = true;key = "` + witnessKey(t, "x") + `"`: "",
	} {
		text := strings.NewReplacer(";", "\n", "DIR/", dir+"/", `"GOOD"`, `"`+good+`"`).Replace(`data_dir = "DIR/data";audit {;witness ` + block + ";};};")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		warnings, err := Check(file)
		fmt.Fprintln(&out, errors.Join(append(warnings, err)...))
		found := want == "" && !strings.Contains(out.String(), ".hcl:")
		for line := range strings.Lines(out.String()) {
			found = found || want != "" && strings.Contains(line, fmt.Sprintf(".hcl:%d: ", 3+strings.Count(block, ";"))) && strings.Contains(line, want)
		}
		if !found || strings.Contains(out.String(), "hunter2") {
			t.Errorf("%s: %s, want %q", block, &out, want)
		}
	}
}
