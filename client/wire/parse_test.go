package wire

import (
	"errors"
	"slices"
	"testing"
	"time"
)

func TestParseBool(t *testing.T) {
	t.Parallel()
	for want, texts := range map[bool][]string{true: {"true", "True", "TRUE", "t", "1", " true\r\n"}, false: {"false", "fAlse", "F", "0"}} {
		for _, text := range texts {
			if got, err := ParseBool(text); err != nil || got != want {
				t.Errorf("%q: %v, %v", text, got, err)
			}
		}
	}
	for _, text := range []string{"", " ", "yes", "no", "2", "01", "truee", "null"} {
		if _, err := ParseBool(text); !errors.Is(err, ErrWantBool) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestSpaceAroundNumbers(t *testing.T) {
	t.Parallel()
	if n, err := ParseInt(" 7\r\n"); n != 7 || err != nil {
		t.Errorf("got %d, %v", n, err)
	}
	for _, text := range []string{"24h ", " 86400\n", "1d\r"} {
		if d, err := ParseDuration(text); d != 24*time.Hour || err != nil {
			t.Errorf("%q: %v, %v", text, d, err)
		}
	}
}

func TestParseList(t *testing.T) {
	t.Parallel()
	const armor = "-----BEGIN X-----\nAAAA\n-----END X-----"
	for text, want := range map[string]StringList{
		"": {}, " , ": {}, "[]": {}, `""`: {}, "a b": {"a b"}, `a"b`: {`a"b`}, `"a`: {`"a`}, "[::1],b": {"[::1]", "b"},
		"a,b": {"a", "b"}, " a ,, b,": {"a", "b"}, "a,\u00a0b": {"a", "b"}, "\ufeffa\r\nb\r\n": {"a", "b"},
		`"a", "b"`: {"a", "b"}, `["a", "b,c"]`: {"a", "b,c"}, `a,"b,""c"""`: {"a", `b,"c"`},
		armor + "\n," + armor: {armor, armor},
	} {
		if got := ParseList(text); got == nil || !slices.Equal(got, want) {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestMayBeOneValue(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]bool{
		"a,b": false, "api://a,b": false, "https://a/x, https://b/y": false, "https://a/x,": false, `"https://a/x",b`: false,
		"https://a/x,y": true, "https://a?ids=1,2": true, "CN=a, O=b": true, `CN=Doe\, John,O=b`: true, "https://a?x=1,y:2": true,
		"com.example:/cb,x": true, "tag:example.com,2026:api": true, "Acme, Inc.": true, "Orders API, staging": true,
		"tag:read,tag:write": false, "https://a/x,urn:b": false, "role, dept": false,
	} {
		if got := MayBeOneValue(text); got != want {
			t.Errorf("%q: %v", text, got)
		}
	}
}
