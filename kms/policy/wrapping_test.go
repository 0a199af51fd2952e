package policy

import (
	"strings"
	"testing"
	"time"
)

func TestParseWrappingLimits(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]Wrapping{
		`path "a" { min_wrapping_ttl = 10 max_wrapping_ttl = "1m30s", policy = "read" }`: {10 * time.Second, 90 * time.Second},
		`path "a" { max_wrapping_ttl = /**/ "2d"}`:                                       {0, 48 * time.Hour},
		`path "a" { min_wrapping_ttl = "5" } path "/a" { min_wrapping_ttl = 3}`:          {3 * time.Second, 0},
		`path "a" { min_wrapping_ttl = 0 }`:                                              {},
		`{"path": {"a": {"min_wrapping_ttl": 10, "max_wrapping_ttl": "1h"}}}`:            {10 * time.Second, time.Hour},
	} {
		p := mustParse(t, "p", text)
		if again := mustParse(t, "p", p.String()); !p.UsesWrapping() || p.wrapping["a"] != want || again.wrapping["a"] != want {
			t.Errorf("%s: %v, printed as %s", text, p.wrapping, p)
		}
	}
	if mustParse(t, "p", DefaultPolicy).UsesWrapping() {
		t.Error("older nodes must be able to parse the default policy")
	}
	for _, value := range []string{`-1`, `1.5`, `010`, `90s`, `"soon"`, `"-1s"`, `""`, `["1"]`, `"999999999999d"`, `null`, `}`} {
		for _, text := range []string{`path "a" { min_wrapping_ttl = ` + value + ` }`, `{"path": {"a": {"max_wrapping_ttl": ` + value + `}}}`} {
			if _, err := Parse("p", text); err == nil {
				t.Errorf("%s was accepted", text)
			}
		}
	}
	if _, err := Parse("p", `path "a" { max_wrapping_ttl = 1 min_wrapping_ttl = 2 }`); err == nil || !strings.Contains(err.Error(), "cannot be less than") {
		t.Errorf("limits that exclude each other: %v", err)
	}
}

func TestWrappingLimitsOfTheDecidingRule(t *testing.T) {
	t.Parallel()
	c := Caller{ACL: Compile(
		mustParse(t, "p", `path "a/*" { min_wrapping_ttl = 10 max_wrapping_ttl = 90 } path "a/free" {} path "max" { max_wrapping_ttl = 9 }
			path "sys/policies/acl/*" { min_wrapping_ttl = 1 }`),
		mustParse(t, "q", `path "a/*" { min_wrapping_ttl = 20 max_wrapping_ttl = 200 }`),
		mustParse(t, "r", `path "a/*" { policy = "read" } path "sys/*" { policy = "read" }`),
	)}
	for _, r := range []struct {
		path    string
		need    Capability
		seconds time.Duration
		unmet   bool
	}{
		{"a/b", Read, 0, true}, {"a/b", Read, 9, true}, {"a/b", Read, 10, false}, {"a/b", Read, 90, false}, {"a/b", Read, 91, true},
		{"a/free", Read, 0, false}, {"max", Read, 0, true}, {"max", Read, 1, false}, {"a", List, 0, true},
		{"sys/policy/x", Read, 0, true}, {"sys/policy/x", Read, 1, false},
	} {
		if _, unmet := c.UnmetWrapping(r.path, r.need, r.seconds*time.Second); unmet != r.unmet {
			t.Errorf("%+v: got %v", r, unmet)
		}
	}
}
