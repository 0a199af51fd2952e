package main

import (
	"encoding/json"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// stream returns the events of a package with one test, which logs a line and ends in action.
func stream(logged, action, packageAction, lastLine string) string {
	var b strings.Builder
	for _, e := range []event{
		{"start", "p", "", ""},
		{"output", "p", "TestA", "=== RUN   TestA\n"},
		{"output", "p", "TestA", "    a_test.go:7: " + logged + "\n"},
		{action, "p", "TestA", ""},
		{"output", "p", "", lastLine + "\n"},
		{packageAction, "p", "", ""},
	} {
		_ = json.NewEncoder(&b).Encode(e)
	}
	return b.String()
}

func TestVerdicts(t *testing.T) {
	t.Parallel()
	passing := stream("chatter", "pass", "pass", "ok  \tp")
	for _, c := range []struct {
		name, in, want string
		ok             bool
	}{
		{"pass", passing, "ok  \tp\n\ntests passed: 1, skipped: 0, packages: 1\n", true},
		{"failure", stream("wrong", "fail", "fail", "FAIL\tp"), "--- FAIL: TestA\n    a_test.go:7: wrong\nFAIL\tp\n", false},
		{"timeout", stream("stuck", "cont", "fail", "FAIL\tp"), "a_test.go:7: stuck\nFAIL\tp\n", false},
		{"missing tool", stream("no nginx", "skip", "pass", "ok"), "--no-skips: skipped: TestA: no nginx\n", false},
		{"opt-in", stream("SIGNET_TEST_LONG=1 runs it", "skip", "pass", "ok"), "skipped: TestA: SIGNET_TEST_LONG", true},
		{"no package", "go: no such module\n", "go: no such module\n", false},
		{"cut off", passing + `{"Action":"start","Package":"q"}`, "packages: 1", false},
	} {
		var out strings.Builder
		ok := summarize(strings.NewReader(c.in), &out, options{listSkips: true, noSkips: true})
		if ok != c.ok || !strings.Contains(out.String(), c.want) || strings.Contains(out.String(), "chatter") {
			t.Errorf("%s: ok is %v, with\n%s", c.name, ok, &out)
		}
	}
}

func TestRatesOfFailures(t *testing.T) {
	t.Parallel()
	passing, failing := stream("", "pass", "pass", "ok"), stream("wrong", "fail", "fail", "FAIL")
	var out strings.Builder
	ok := summarize(strings.NewReader(passing+failing+passing), &out, options{rates: true})
	if want := "failed in 1 of 3 runs: p\nfailed in 1 of 3 runs: p TestA\ntests passed: 2,"; ok || !strings.Contains(out.String(), want) {
		t.Errorf("ok is %v, with\n%s", ok, &out)
	}
}

func TestProgressWhileAllIsQuiet(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r, w := io.Pipe()
		go func() {
			time.Sleep(quiet + time.Second)
			_, _ = io.WriteString(w, `{"Action":"start","Package":"`+module+`api"}`+"\n")
			time.Sleep(quiet)
			_ = w.Close()
		}()
		var out strings.Builder
		summarize(r, &out, options{})
		if want := "... 15s, 0 passed, compiling\n... 30s, 0 passed, testing api\n"; !strings.HasPrefix(out.String(), want) {
			t.Errorf("got\n%s", &out)
		}
	})
}
