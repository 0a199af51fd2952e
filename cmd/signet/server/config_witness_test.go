//go:build linux || darwin

package server

import (
	"crypto/ed25519"
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/torchwood"
	"golang.org/x/mod/sumdb/note"
)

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
		`"a b" {`:                                "its name is not",
		`"w" {`:                                  "want a URL",
		`"x" {`:                                  "want the verifier key",
		many + `"w" {`:                           "at most 16",
		whole + `};witness "w" {`:                "two are called",
		whole + `};witness "x" {;key = "GOOD"`:   "counts only once",
		whole + `uri = "x"`:                      `Did you mean "url"?`,
		whole + `tls_disable = true`:             "contradicts",
		whole + `tls_ca_cert = "DIR/none"`:       "no such file",
		whole + `tls_ca_cert = "DIR/signet.hcl"`: "no certificate",
		whole + `tls_ca_cert = "-----BEGIN hunter2"`:       "not its content",
		key + `url = "localhost/hunter2"`:                  "want a URL",
		key + `url = "https://localhost:70000"`:            "want a URL",
		key + `url = "https://a:hunter2@localhost"`:        "credentials",
		key + `url = "https://localhost?k=hunter2"`:        "query",
		key + `url = "http://witness.invalid"`:             "use https",
		key + `url = "http://localhost";tls_ca_cert = "x"`: "no effect",
		url + `key = "ssh-ed25519 hunter2"`:                "want the verifier key",
		url + `key = "` + private + `"`:                    "private key",
		url + `key = "` + ofALog + `"`:                     "signs logs",
		url + `key = "x` + good + `"`:                      "changed",
		url + `key = "` + witnessKey(t, "a#b") + `"`:       "has a #",
		whole + `};witness "x" {;url = "http://witness.invalid";tls_disable = true;key = "` + witnessKey(t, "x") + `"`: "",
	} {
		text := strings.NewReplacer(";", "\n", "DIR/", dir+"/", `"GOOD"`, `"`+good+`"`).Replace(`data_dir = "DIR/data";audit {;witness ` + block + ";};};")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		fmt.Fprintln(&out, checkConfig(serverFlags{config: file}, io.Discard, &out))
		found := want == "" && !strings.Contains(out.String(), ".hcl:")
		for line := range strings.Lines(out.String()) {
			found = found || want != "" && strings.Contains(line, fmt.Sprintf(".hcl:%d: ", 3+strings.Count(block, ";"))) && strings.Contains(line, want)
		}
		if !found || strings.Contains(out.String(), "hunter2") {
			t.Errorf("%s: %s, want %q", block, &out, want)
		}
	}
}
