package hclfile

import "testing"

func TestCommentsAreRemovedOnlyBeforeJSON(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"# a\r\n{}", "\n// a\n\n/* b\n*/ {}", "```json\n// a\n{}\n```\n"} {
		if got := Pasted([]byte(text)); !IsJSON(got) {
			t.Errorf("%q became %q, which isn't JSON", text, got)
		}
	}

	for _, text := range []string{"# {\na = 1", "/* a */ audit /* b */ {}", "/* open\n{}", "// {}", `{"a": "//b"}`} {
		if got := Pasted([]byte(text)); string(got) != text {
			t.Errorf("%q was changed to %q", text, got)
		}
	}
}
