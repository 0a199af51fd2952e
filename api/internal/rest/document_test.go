package rest

import (
	"strings"
	"testing"
)

func TestIfNoneMatch(t *testing.T) {
	t.Parallel()
	const tag = `"abc"`
	for line, want := range map[string]bool{
		`"abc"`: true, `W/"abc"`: true, `*`: true, `"x", "abc"`: true, `"x",,W/"abc"`: true, `"a,b","abc"`: true,
		``: false, `abc`: false, `"ab"`: false, `"abcd"`: false, `"abc`: false, `w/"abc"`: false, `"x" "abc"`: false, `x, "abc"`: false, `*, "x"`: false, `""`: false,
	} {
		if matchesETag([]string{line}, tag) != want {
			t.Errorf("%q: want %v", line, want)
		}
	}
	if !matchesETag([]string{`"x"`, tag}, tag) || matchesETag(nil, tag) {
		t.Error("several lines, or none")
	}
}

func FuzzIfNoneMatch(f *testing.F) {
	for _, seed := range []string{`"abc"`, `W/"abc"`, `*`, `"x", "abc"`, `"x",,W/"abc"`, `"abc`, ``} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, line string) {
		const tag = `"abc"`
		if matchesETag([]string{line}, tag) && strings.Trim(line, " \t") != "*" && !strings.Contains(line, tag) {
			t.Errorf("%q names the tag", line)
		}
		if !strings.Contains(line, `"`) && !matchesETag([]string{line + `, "abc"`}, tag) && strings.Trim(line, " \t,") == "" {
			t.Errorf("%q hides the tag", line)
		}
	})
}
