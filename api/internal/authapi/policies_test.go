package authapi

import (
	"encoding/base64"
	"strings"
	"testing"

	"github.com/go-json-experiment/json"
)

func TestPolicyText(t *testing.T) {
	t.Parallel()
	const text = "# web\npath \"transit/sign/web\"\n{\n\tcapabilities = [\"update\"]\n}\n"
	quoted, err := json.Marshal(text)
	if err != nil {
		t.Fatal(err)
	}
	escaped := strings.Trim(string(quoted), `"`)
	for label, sent := range map[string]string{
		"as it is": text, "base64": base64.StdEncoding.EncodeToString([]byte(text)),
		"base64 in lines":              base64.StdEncoding.EncodeToString([]byte(text))[:76] + "\n" + base64.StdEncoding.EncodeToString([]byte(text))[76:] + "\n",
		"a string of JSON":             string(quoted) + "\n",
		"the body of a request":        `{"policy": ` + string(quoted) + `}`,
		"output of policy read":        `{"name": "web", "policy": ` + string(quoted) + `}`,
		"an API response":              `{"request_id": "x", "data": {"name": "web", "policy": ` + string(quoted) + `}, "warnings": null}`,
		"line ends of old Macs":        strings.ReplaceAll(text, "\n", "\r"),
		"escaped line breaks":          strings.ReplaceAll(strings.ReplaceAll(text, "\n", `\n`), "\t", `\t`) + "\r\n",
		"escaped line breaks, CRLF":    strings.ReplaceAll(text, "\n", `\r\n`),
		"escaped quotes and line ends": escaped,
	} {
		if got := policyText(sent); got != text {
			t.Errorf("%s: %q", label, got)
		}
	}
	for _, sent := range []string{
		"", " ", "web", "abcd", "//ab", `{"path": {"a": {"policy": "read"}}}`, `{"path": {}}`, "{", `"path" "a" { policy = "read" }`, `"a" "b"`,
		"path \"a\" { policy = \"read\" }\n# \\n stands for a line break\n", `path "a" { policy = "read" }`,
		`{"path": {"a": {"policy": "deny"}}, "policy": "# of the web"}`,
	} {
		if got := policyText(sent); got != sent {
			t.Errorf("%q became %q", sent, got)
		}
	}
}
