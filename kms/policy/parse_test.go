package policy

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func mustParse(tb testing.TB, name, text string) *Policy {
	tb.Helper()
	p, err := Parse(name, text)
	if err != nil {
		tb.Fatalf("parse %s: %v", name, err)
	}
	return p
}

func TestParseAccepts(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, text string
		want       []rule
	}{
		{"nothing", "", nil},
		{"only a comment", "# none\n// none\n/* none */\n", nil},
		{"one line", `path "a/b" { capabilities = ["read"] }`, []rule{{"a/b", Read}}},
		{"no capability", `path "a/b" { capabilities = [] }`, []rule{{"a/b", 0}}},
		{"every capability", `path "a" { capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"] }`,
			[]rule{{"a", grantable}}},
		{"deny stands alone", `path "a" { capabilities = ["read", "deny", "sudo"] }`, []rule{{"a", Deny}}},
		{"a word twice", `path "a" { capabilities = ["read", "read",] }`, []rule{{"a", Read}}},
		{"leading slash", `path "/a/b" { policy = "read" }`, []rule{{"a/b", Read | List}}},
		{"wildcards", `path "+/a/+/b*" { policy = "deny" }`, []rule{{"+/a/+/b*", Deny}}},
		{"everything", `path "*" { policy = "sudo" }`, []rule{{"*", grantable &^ Patch}}},
		{"trailing slash", `path "a/" { policy = "write" }`, []rule{{"a/", Create | Read | Update | Delete | List}}},
		{"escapes", `path "\u0061/b" { capabilities = ["re\u0061d"] }`, []rule{{"a/b", Read}}},
		{"same path twice is a union", "path \"a\" { policy = \"read\" }\npath \"/a\" { capabilities = [\"update\"] }",
			[]rule{{"a", Read | List | Update}}},
		{"same path twice, one denies", "path \"a\" { policy = \"deny\" }\npath \"a\" { policy = \"sudo\" }", []rule{{"a", Deny}}},
		{"byte order mark and CRLF", "\ufeffpath \"a\" {\r\n  capabilities = [\r\n \"read\",\r\n \"list\" ]\r\n}\r\n", []rule{{"a", Read | List}}},
		{"sorted", "path \"b\" { policy = \"read\" }\npath \"a*\" { policy = \"read\" }", []rule{{"a*", Read | List}, {"b", Read | List}}},
		{"brace on its own line", "path \"a\"\n{\n  capabilities = [\"read\"]\n}", []rule{{"a", Read}}},
		{"two blocks on one line", `path "a" { policy = "read" } path "b" { policy = "deny" }`, []rule{{"a", Read | List}, {"b", Deny}}},
		{"a brace behind the last attribute", "path \"a\" {\n  capabilities = [\"read\"] }", []rule{{"a", Read}}},
		{"attributes on one line", `path "a" { comment = "x" capabilities = ["read"] }`, []rule{{"a", Read}}},
		{"commas behind attributes and blocks", `path "a" { capabilities = ["read"], }, path "b" { policy = "deny", }`, []rule{{"a", Read}, {"b", Deny}}},
		{"commas in a row", "path \"a\" { capabilities = [, \"read\",\n#\n, \"list\",,] }", []rule{{"a", Read | List}}},
		{"names in quotes", `"path" "a" { "capabilities" = ["read"] }`, []rule{{"a", Read}}},
		{"path without quotes", `path a.b { policy = "read" }`, []rule{{"a.b", Read | List}}},
		{"comments everywhere", "path /* a */ \"a\" // b\n{ # c\ncapabilities = /**/ [ # d\n\"read\", // e\n] /* } */ }#", []rule{{"a", Read}}},
		{"empty block", `path "a" {}`, []rule{{"a", 0}}},
		{"both attributes", `path "a" { policy = "read" capabilities = ["sudo"] }`, []rule{{"a", Read | List | Sudo}}},
		{"both attributes, one denies", `path "a" { policy = "deny" capabilities = ["sudo"] }`, []rule{{"a", Deny}}},
		{"a name for the policy", `name = "web" path "a" { policy = "read" }`, []rule{{"a", Read | List}}},
		{"spaces of a web page", "path\u00a0\"a\" {\u00a0policy = \"read\" }", []rule{{"a", Read | List}}},
		{"json, lists of objects", `{"path": [{"a": [{"capabilities": ["read"]}, {"policy": "sudo"}]}, {"b": {}}]}`, []rule{{"a", grantable &^ Patch}, {"b", 0}}},
		{"json, both attributes, one denies", `{"name": "x", "path": {"a": {"comment": "", "policy": "deny", "capabilities": ["read"]}}}`, []rule{{"a", Deny}}},
		{"json", ` {"path": {"a/*": {"capabilities": ["read", "deny"]}, "/b": {"policy": "read"}}} ` + "\n",
			[]rule{{"a/*", Deny}, {"b", Read | List}}},
		{"json without paths", `{"path": {}}`, nil},
		{"empty json", `{}`, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			p, err := Parse("test", c.text)
			if err != nil {
				t.Fatal(err)
			}
			if !slices.Equal(p.rules, c.want) {
				t.Fatalf("got %v, want %v", p.rules, c.want)
			}
			again := mustParse(t, "test", p.String())
			if !slices.Equal(again.rules, c.want) {
				t.Fatalf("printed and parsed again: got %v, want %v", again.rules, c.want)
			}
		})
	}
}

// Parse must refuse these policies, because they could not be enforced as written.
func TestParseRefuses(t *testing.T) {
	t.Parallel()
	in := func(body string) string { return "path \"a\" {\n" + body + "\n}" }
	caps := func(value string) string { return in("capabilities = " + value) }
	for _, c := range []struct{ name, text, want string }{
		// Invalid block and attribute names.
		{"unknown block", `pth "a" { policy = "read" }`, "1:1: unknown name \"pth\"; allowed here: path"},
		{"unknown top attribute", "owner = \"x\"", "1:1: unknown name \"owner\""},
		{"path as attribute", `path = "a"`, "1:1: a block must be path \"…\" { … } with one path"},
		{"path with an equals sign", `path "a" = { policy = "read" }`, "1:1: a block must be path"},
		{"unknown attribute", in(`capability = ["read"]`), "2:1: unknown name \"capability\"; allowed here: capabilities, policy"},
		{"allowed_parameters", in(`allowed_parameters = { "x" = [] }`), "2:1: allowed_parameters is not supported"},
		{"denied_parameters block", in("denied_parameters {\n}"), "2:1: denied_parameters is not supported"},
		{"required_parameters", caps(`["read"]` + "\n  required_parameters = [\"x\"]"), "3:3: required_parameters is not supported"},
		{"control_group", in("control_group = {\n}"), "2:1: control_group is not supported"},
		{"mfa_methods", in(`mfa_methods = ["x"]`), "2:1: mfa_methods is not supported"},
		{"expiration", in(`expiration = "2030-01-01"`), "2:1: expiration is not supported"},
		{"block in a path", in("other \"x\" {\n}"), "2:1: unknown name \"other\""},
		// Invalid capabilities.
		{"unknown capability", caps(`["read", "wrtie"]`), "2:25: unknown capability \"wrtie\"; allowed: create, delete, deny"},
		{"upper case capability", caps(`["Read"]`), `unknown capability "Read"`},
		{"root as capability", caps(`["root"]`), `unknown capability "root"`},
		{"empty capability", caps(`[""]`), `2:17: `},
		{"capability without quotes", caps(`[read]`), "2:17: a capability must be a string in quotes"},
		{"true as capability", caps(`[true]`), "2:17: a capability must be a string in quotes"},
		{"null as capability", caps(`[null]`), "2:17: a capability must be a string in quotes"},
		{"capabilities as a string", caps(`"read"`), "2:16: capabilities must be a list of strings"},
		{"capabilities null", caps(`null`), "2:16: capabilities must be a list of strings"},
		{"nested list", caps(`[["read"]]`), "2:17: a capability must be a string in quotes"},
		{"unknown shorthand", in(`policy = "all"`), "2:10: unknown policy \"all\"; allowed: deny, read, sudo, write"},
		{"shorthand null", in(`policy = null`), "2:10: policy must be one string"},
		{"attribute twice", in("policy = \"deny\"\npolicy = \"sudo\""), "3:1: \"policy\" is written twice"},
		{"attribute twice, once in quotes", in("policy = \"deny\"\n\"policy\" = \"sudo\""), "3:1: \"policy\" is written twice"},
		{"restriction in quotes", in(`"allowed_parameters" = { }`), "2:1: allowed_parameters is not supported"},
		{"capabilities as a block", in(`capabilities { }`), "2:14: capabilities must be followed by ="},
		{"no comma in a list", caps(`["read" "list"]`), "2:24: a comma or ] must follow a capability"},
		{"two commas", in(`policy = "read",, comment = "x"`), "2:17: a path block can contain only"},
		// Invalid block labels.
		{"no label", `path { policy = "read" }`, "1:1: a block must be path"},
		{"two labels", `path "a" "b" { policy = "read" }`, "1:1: a block must be path"},
		// Values that are not string literals.
		{"interpolation", caps(`["${"read"}"]`), "2:18: don't support templates"},
		{"interpolated path", `path "a/${b}" { policy = "read" }`, "1:9: \"${\" is not allowed"},
		{"template control", caps(`["%{if true}read%{endif}"]`), `unknown capability "%{if true}r`},
		{"function", caps(`concat(["read"])`), "2:16: capabilities must be a list of strings"},
		{"namespaced function", caps(`a::b`), "2:16: capabilities must be a list of strings"},
		{"conditional", caps(`true ? ["read"] : []`), "2:16: capabilities must be a list of strings"},
		{"for", caps(`[for x in ["read"] : x]`), "2:17: a capability must be a string in quotes"},
		{"index", caps(`a[0]`), "2:16: capabilities must be a list of strings"},
		{"addition", caps(`["read"] + ["list"]`), "2:25: \"+\" is not allowed"},
		{"heredoc", in("policy = <<EOT\nread\nEOT"), "2:10: a heredoc is not allowed"},
		{"parentheses", caps(`(["read"])`), `"(" is not allowed`},
		{"huge number", caps("1e999999999"), "2:16: \"1\" is not allowed"},
		{"long number", caps(strings.Repeat("9", 5000)), "is not allowed"},
		{"escaped interpolation", `path "a/$${b}" { policy = "read" }`, `"${" is not allowed`},
		{"unknown escape", `path "a\q" { policy = "read" }`, "1:6: unknown escape"},
		// Malformed structure.
		{"unclosed block", `path "a" {`, "1:11: the text ends too early"},
		{"unclosed block before another", "path \"a\" {\n policy = \"read\"\npath \"b\" {}", "3:1: a rule begins here, but the previous one is not closed: } is missing"},
		{"a dash of an editor", `path "a–b" {}`, "1:6: path \"a\\u2013b\": a path must not contain the character \"\\u2013\""},
		{"unclosed list", `path "a" { capabilities = ["read"`, "1:34: the text ends too early: a comma or ]"},
		{"no block", `path "a"`, "1:9: ends too early: expected {"},
		{"a brace too many", `path "a" { policy = "read" } }`, "1:30: expected a rule: path \"…\" { … }"},
		{"unclosed string", `path "a`, "1:6: the string isn't closed:"},
		{"unclosed comment", "path \"a\" { policy = \"read\" }\n/* path", "2:1: the comment isn't closed"},
		{"half a comment", `/ path`, "1:1: \"/\" is not allowed"},
		{"deep braces", strings.Repeat("{", 30000), "1:2: the text is not JSON"},
		{"deep brackets", "path \"a\" {\ncapabilities = " + strings.Repeat("[", 30000), "2:17: a capability must be a string in quotes"},
		{"deep templates", `path "` + strings.Repeat(`${"`, 10000), `"${" is not allowed`},
		{"single quotes", `path 'a' { policy = "read" }`, "1:6: ' is not a valid quote: use a straight double quote"},
		{"curly quotes", "# typed in a chat\npath “a” { policy = “read” }", "2:6: “ is not a valid quote"},
		{"a curly quote at the end", "path \"a” {\n policy = \"read\" }", "1:8: ” is not a valid quote"},
		{"curly quotes on a value", `path "a" { capabilities = [“read”] }`, "1:28: “ is not a valid quote"},
		{"semicolon", `path "a" { policy = "read"; }`, `";" is not allowed`},
		{"newline in a string", "path \"a\nb\" { policy = \"read\" }", "1:6: isn't closed on this line"},
		// Forbidden characters.
		{"NUL", "path \"a\x00\" { policy = \"read\" }", "1:8: the character U+0000 is not allowed"},
		{"lone carriage return", "# a\rpath \"a\" { policy = \"read\" }", "1:4: a carriage return"},
		{"not UTF-8", "# \xff", "1:3: the text is not UTF-8"},
		{"bidirectional override", "# \u202e", "1:3: the character U+202E is not allowed"},
		{"zero width", "path \"a\u200b\" { policy = \"deny\" }", "1:8: the character U+200B"},
		{"line separator", "# a\u2028path \"a\" { policy = \"deny\" }", "1:4: the character U+2028"},
		{"next line", "# a\u0085path \"a\" { policy = \"deny\" }", "1:4: the character U+0085"},
		{"second byte order mark", "\ufeff\ufeff", "U+FEFF"},
		{"too long", "#" + strings.Repeat("x", MaxText), "1:1: the text is longer than 65536 bytes"},
		{"too many paths", strings.Repeat("path \"a\" { policy = \"read\" }\n", MaxRules+1), "1025:6: a policy must not have more than 1024 paths"},
	} {
		t.Run(c.name, func(t *testing.T) { checkRefused(t, c.text, c.want) })
	}
}

// checkRefused checks that Parse rejects text with the message want, which may follow a place such as "2:17: ".
func checkRefused(t *testing.T, text, want string) {
	t.Helper()
	p, err := Parse("test", text)
	if err == nil {
		t.Fatalf("accepted as %v", p.rules)
	}
	var se *SyntaxError
	if !errors.Is(err, ErrInvalid) || !errors.As(err, &se) {
		t.Fatalf("%v is not a SyntaxError that matches ErrInvalid", err)
	}
	if se.Line < 1 || se.Column < 1 || se.Policy != "test" {
		t.Fatalf("no place in %#v", se)
	}
	place := regexp.MustCompile(`^\d+:\d+: `).FindString(want)
	if !strings.Contains(err.Error(), "test:"+place) || !strings.Contains(se.Text, want[len(place):]) {
		t.Fatalf("got  %v\nwant …%s…", err, want)
	}
	if len(err.Error()) > 600 {
		t.Fatalf("the error is %d bytes long", len(err.Error()))
	}
}

func TestParseRefusesPaths(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ path, want string }{
		{"", "must not be empty"},
		{"/", "must not be empty"},
		{"//a", "character"}, // the parser strips only one leading slash, which leaves an empty first segment
		{"a//b", "empty segment"},
		{"a/./b", `"." or ".."`},
		{"a/../b", `"." or ".."`},
		{"..", `"." or ".."`},
		{"a/*/b", "'*' is a wildcard only as the last character"},
		{"a/**", "'*' is a wildcard only as the last character"},
		{"*a", "'*' is a wildcard only as the last character"},
		{"a/+*", "'+' must be a whole segment"},
		{"a/b+/c", "'+' must be a whole segment"},
		{"a/+b*", "'+' must be a whole segment"},
		{"++", "'+' must be a whole segment"},
		{"a b", `the character " "`},
		{"a%2fb", `the character "%"`},
		{"a?list=true", `the character "?"`},
		{"a#b", `the character "#"`},
		{`a\\b`, `the character "\\"`},
		{"аdmin", "the character"}, // begins with a Cyrillic letter
		{"secret/{{identity.entity.id}}/*", "templates are not supported"},
		{"v1/transit/keys", `must not begin with "v1/"`},
		{"/v1/transit/keys", `must not begin with "v1/"`},
		{strings.Repeat("a", MaxPattern+1), "longer than 512 bytes"},
	} {
		t.Run(c.path, func(t *testing.T) {
			want := c.want
			if c.path == "//a" {
				want = "empty segment"
			}
			checkRefused(t, fmt.Sprintf("path \"%s\" { policy = \"deny\" }", c.path), want)
			if !strings.Contains(c.path, `\`) {
				checkRefused(t, fmt.Sprintf(`{"path": {"%s": {"policy": "deny"}}}`, c.path), want)
			}
		})
	}
}

func TestParseRefusesJSON(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, text, want string }{
		{"unknown name", `{"pth": {}}`, "1:2: unknown name \"pth\""},
		{"name in another case", `{"Path": {}}`, `unknown name "Path"`},
		{"path twice", `{"path": {}, "path": {}}`, "1:14: \"path\" is written twice"},
		{"same path twice", `{"path": {"a": {"policy": "deny"}, "a": {"policy": "sudo"}}}`, "1:36: \"a\" is written twice"},
		{"attribute twice", `{"path": {"a": {"policy": "deny", "policy": "sudo"}}}`, `"policy" is written twice`},
		{"unsupported", `{"path": {"a": {"allowed_parameters": {"x": []}}}}`, "1:17: allowed_parameters is not supported"},
		{"unknown capability", "{\"path\": {\"a\": {\n\"capabilities\": [\"read\", \"all\"]}}}", "2:26: unknown capability \"all\""},
		{"unknown shorthand", `{"path": {"a": {"policy": "all"}}}`, `unknown policy "all"`},
		{"capability of another type", `{"path": {"a": {"capabilities": [null]}}}`, "a capability must be a string"},
		{"nested list", `{"path": {"a": {"capabilities": [["read"]]}}}`, "a capability must be a string"},
		{"capabilities as a string", `{"path": {"a": {"capabilities": "read"}}}`, "capabilities must be a list"},
		{"policy null", `{"path": {"a": {"policy": null}}}`, "policy must be a string; allowed: deny"},
		{"path as a string", `{"path": "a"}`, "1:10: path must be an object"},
		{"path as a list of strings", `{"path": ["a"]}`, "1:11: path must be an object"},
		{"deep", `{"path": ` + strings.Repeat("[", 60000), "1:11: path must be an object"},
		{"curly quotes", `{“path”: {}}`, "1:2: “ is not a valid quote"},
		{"more after it", `{"path": {}} {}`, "unexpected text after"},
		{"cut", `{"path": {"a": {"policy": "re`, "1:27: the text is not JSON"},
		{"cut between tokens", `{"path": {`, "the text ends too early"},
		{"no JSON", `{path: {}}`, "the text is not JSON"},
	} {
		t.Run(c.name, func(t *testing.T) { checkRefused(t, c.text, c.want) })
	}
}

// Maximum-length pathological inputs are rejected without deep recursion. Quadratic parsing would
// make this test very slow.
func TestParseSurvivesHostileShapes(t *testing.T) {
	t.Parallel()
	fill := func(unit string) string { return strings.Repeat(unit, MaxText/len(unit)) }
	for _, text := range []string{
		fill("{"), fill("["), fill("("), fill(`"`), fill("${"), fill(`path "`), fill("<<A\n"), fill("/*"),
		fill("a = "), fill("path \"a\" {\n"), fill("\\"), fill("-"), fill("9"), fill(`{"a":`),
		"path \"a\" {\ncapabilities = [" + fill(`"a",`)[:60000], "path \"" + fill("a/+/"),
	} {
		if _, err := Parse("test", text[:min(len(text), MaxText)]); err == nil {
			t.Errorf("%.20q… was accepted", text)
		}
	}
}

func TestErrorsCannotForgeLines(t *testing.T) {
	t.Parallel()
	_, err := Parse("test", `{"path": {"a": {"capabilities": ["x\n2026 granted\u001b[0m`+strings.Repeat("y", 9000)+`"]}}}`)
	if err == nil || strings.ContainsAny(err.Error(), "\n\x1b") || len(err.Error()) > 400 {
		t.Fatalf("%q", err)
	}
}

func TestDefaultPolicyGrantsOnlySelfManagement(t *testing.T) {
	t.Parallel()
	a := Compile(mustParse(t, DefaultName, DefaultPolicy))
	for path, need := range map[string]Capability{
		"auth/token/lookup-self": Read, "auth/token/renew-self": Update,
		"auth/token/revoke-self": Update, "sys/capabilities-self": Update, "sys/policies/check": Update,
		"sys/wrapping/wrap": Update, "sys/wrapping/unwrap": Update,
	} {
		if got := a.Capabilities(path); got != need {
			t.Errorf("%s: got %v, want %v", path, got, need)
		}
	}
	for _, path := range []string{"auth/token/create", "auth/token/lookup", "transit/sign/a", "sys/policies/acl/default", "auth/token/"} {
		if got := a.Capabilities(path); got != 0 {
			t.Errorf("%s: got %v, want nothing", path, got)
		}
	}
}
