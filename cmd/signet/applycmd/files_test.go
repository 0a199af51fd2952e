package applycmd

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/signet-kms/signet/cmd/signet/cli"
)

// load reads one file as for an empty cluster, without a server.
func load(t *testing.T, text string) ([]*object, error) {
	t.Helper()
	dir := t.TempDir()
	for name, content := range map[string]string{"f.hcl": text, "rules.txt": "\ufeffpath \"a\" {}\r\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	r, err := readFiles(&cli.Env{}, []string{dir})
	if err != nil {
		return nil, err
	}
	c := newCluster(context.Background(), nil)
	c.methods = func() (map[string]string, error) {
		return map[string]string{"approle": "approle", "ci": "jwt", "k8s": "kubernetes"}, nil
	}
	for _, o := range r.objects {
		if err := r.findKind(c, o); err != nil || o.kind == nil {
			continue
		}
		if values, ok := r.values(o); ok {
			r.settle(o, values, nil)
		}
	}
	return r.objects, r.err()
}

func printed(t *testing.T, text string) string {
	t.Helper()
	objects, err := load(t, text)
	var out bytes.Buffer
	if err == nil {
		err = writeBlocks(&out, objects)
	}
	if err != nil {
		t.Fatalf("%q: %v", text, err)
	}
	return out.String()
}

func TestFilesAsPeopleWriteThem(t *testing.T) {
	t.Parallel()
	const clean = "issuer \"a\" {\n  issuer           = \"https://a.example\"\n  deletion_allowed = true\n  rotation = {\n    period = \"30d\"\n  }\n}\n"
	wide := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune(clean)) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	for _, text := range []string{
		clean, "\ufeff" + clean, strings.ReplaceAll(clean, "\n", "\r\n"), strings.ReplaceAll(clean, "\n", "\r"), string(wide), strings.TrimSpace(clean),
		strings.NewReplacer("true", `"True"`, `"30d"`, `"720h"`, "rotation =", "rotation").Replace(clean),
		strings.Replace(clean, "rotation", "leeway = 30\nalg = \"ES256\"\njwks_uri = null\nrotation", 1),
		`{"issuer": {"a": {"issuer": "https://a.example", "deletion_allowed": true, "rotation": {"period": 2592000}}}}`,
	} {
		if got := printed(t, text); got != clean {
			t.Errorf("%q is read as\n%s", text, got)
		}
	}
}

// What export prints is read as the same object, whatever its texts hold.
func TestTextsSurviveExport(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"${a}", "$${a}\n", "%{if}\nx\n", "a\nEOT\nb\n", "\x1b[2J\n", "\"\\", "  indented\n\tline\n", "é\u202e", "for"} {
		objects, err := load(t, string(encode(map[string]any{"application": map[string]any{"a": map[string]any{"description": text, "metadata": map[string]string{text: text}}}})))
		if err != nil {
			t.Fatal(err)
		}
		var out bytes.Buffer
		if err := writeBlocks(&out, objects); err != nil {
			t.Fatal(err)
		}
		again, err := load(t, out.String())
		if err != nil || !again[0].settings.equal(objects[0].settings) || again[0].settings.text("description") != text || strings.ContainsAny(out.String(), "\x1b\u202e") {
			t.Errorf("%q is exported as\n%s%v", text, &out, err)
		}
	}
	if got := printed(t, `policy "A" { policy = file("rules.txt") }`); got != "policy \"a\" {\n  policy = <<EOT\npath \"a\" {}\nEOT\n}\n" {
		t.Errorf("a policy from a file is\n%s", got)
	}
}

func TestProblemsHaveFileAndLine(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"# nothing":                                     "there is no block here",
		"\nkey \"a\" {":                                 "f.hcl:2: unclosed",
		`keys "a" {}`:                                   `Did you mean "key"`,
		`path "a" {}`:                                   "f.hcl:1: these are the rules of a policy",
		"key \"a\" {\n type = ed25519\n}":               "f.hcl:2: a text belongs in",
		"key \"a\" {\n\n typ = \"ed25519\"\n}":          "f.hcl:3: key \"a\" has no setting typ; did you mean type?",
		`key "a" {}`:                                    "needs the setting type",
		`key "a" { type = "p256" }`:                     "type must be one of",
		`key "a b" { type = "ed25519" }`:                "a name is 1 to 128",
		`key "../a" { type = "ed25519" }`:               "a name is 1 to 128",
		"role \"a\" {}\nrole \"approle/a\" {}":          "f.hcl:2: role \"a\" is at",
		`role "a" { policies = ["p"] }`:                 "did you mean token_policies?",
		`role "a" { token_ttl = "soon" }`:               "f.hcl:1: token_ttl: want",
		`role "none/a" {}`:                              `needs auth "none"`,
		`auth "a" { type = "ldap" }`:                    "type must be approle",
		`auth_config "approle" {}`:                      "has no auth_config",
		`auth_config "ci" { oidc_client_secret = "s" }`: "name an environment variable in oidc_client_secret_env",
		`profile "a" {}`:                                "needs its issuer",
		`profile "a/p" { audience = "api://x" }`:        "want a list",
		"profile \"a/p\" {\n claims = { forced = { a = 1,\n a = 2 } }\n}": "f.hcl:3: \"a\" is in this object twice",
		"issuer \"a\" {\n profile \"p\" {}\n}":                            "f.hcl:2: issuer \"a\" has no block profile",
		`{"issuer": {"a": {"outbound": true, "key_type": "rsa-4096"}}}`:   "key_type does not fit the alg ES256",
		`application "a" { owner = 007 }`:                                 "no leading zero",
		`auth_config "ci" { oidc_client_secret_env = "s3cr~t" }`:          "the secret itself belongs in no file",
		`role "sgt.` + strings.Repeat("A", 43) + `" {}`:                   "the name of this role is a token",
		"policy \"a\" {\n policy = <<EOT \nx\nEOT\n}":                     "f.hcl:2: invalid expression: Remove the white space",
		`issuer "a" {}`:                                                     "issuer is missing",
		`policy "root" { policy = "x" }`:                                    "built in",
		`policy "a" { policy = file("../x") }`:                              "must stay below its directory",
		"\napplication \"a\" { owner = \"e\u0301\" }":                       "f.hcl:2: an accent",
		"{\"application\": {\"a\": {\n\"owner\": 1,\n\"owner\": 2}}}":       "f.hcl:3: duplicate",
		`application "a" { owner = "sgt.` + strings.Repeat("A", 43) + `" }`: "holds a token or a private key",
	} {
		if _, err := load(t, text); err == nil || !strings.Contains(err.Error(), want) || !cli.IsUsage(err) {
			t.Errorf("%s\ngot %v, want %s", text, err, want)
		}
	}
}

func TestJSONWithAComment(t *testing.T) {
	t.Parallel()
	r := &reader{}
	r.parse("f.json", []byte("// roles\n{}"))
	if err := r.err(); err == nil || !strings.Contains(err.Error(), "must begin with {") {
		t.Errorf("got %v", err)
	}
}

func TestWidening(t *testing.T) {
	t.Parallel()
	const jwt = "role_type = \"jwt\"\nuser_claim = \"sub\"\n"
	const k8s = "kubernetes_host = \"https://k\"\n"
	for _, tt := range []struct {
		block, before, after string
		widens               bool
	}{
		{`role "a"`, `token_policies = ["a"]`, `token_policies = ["a", "b"]`, true},
		{`role "a"`, `token_policies = ["a", "b"]`, `token_policies = ["a"]`, false},
		{`role "a"`, ``, `token_bound_cidrs = ["10.0.0.0/8"]`, false},
		{`role "a"`, `token_bound_cidrs = ["10.0.0.0/8"]`, ``, true},
		{`role "a"`, `token_max_ttl = "1h"`, `token_max_ttl = "1m"`, false},
		{`role "a"`, `token_max_ttl = "1h"`, ``, true},
		{`role "a"`, ``, `token_max_ttl = "1h"`, false},
		{`role "a"`, ``, `bind_secret_id = false`, true},
		{`role "ci/a"`, jwt, jwt + `bound_subject = "x"`, false},
		{`role "ci/a"`, jwt + `bound_subject = "y"`, jwt + `bound_subject = "x"`, true},
		{`role "ci/a"`, jwt, jwt + `bound_audiences = ["x"]`, true}, // without any, only tokens without aud pass
		{`token_role "a"`, ``, `allowed_policies = ["admin"]`, true},
		{`token_role "a"`, `disallowed_policies = ["admin"]`, ``, true},
		{`auth_config "ci"`, `jwks_url = "https://a"`, `jwks_url = "https://b"`, true},
		{`auth_config "ci"`, `jwks_pairs = [{jwks_url = "https://a"}]`, `jwks_pairs = [{jwks_url = "https://b"}]`, true},
		{`auth_config "k8s"`, k8s + `issuer = "a"`, k8s + `issuer = "b"`, true},
		{`profile "a/p"`, ``, `claims = { forced = { role = "admin" } }`, true},
		{`rate_limit "a"`, `rate = 5`, `rate = 4`, false},
		{`rate_limit "a"`, `rate = 5`, `rate = 6`, true},
		{`profile "a/p"`, `scopes = ["a"]`, ``, false},
		{`profile "a/p"`, `audience = ["a"]`, ``, true},
		{`application "a"`, ``, `owner = "x"`, false},
	} {
		before, err1 := load(t, tt.block+" {\n"+tt.before+"\n}")
		after, err2 := load(t, tt.block+" {\n"+tt.after+"\n}")
		if err1 != nil || err2 != nil {
			t.Fatal(err1, err2)
		}
		if ch := (&change{object: after[0], old: before[0]}); !ch.compare() || ch.widens() != tt.widens {
			t.Errorf("%s from %s to %s: changed %v, widens %t", tt.block, tt.before, tt.after, ch.names, ch.widens())
		}
	}
}
