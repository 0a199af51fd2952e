package archtest

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func TestCodeFollowsArchitectureRules(t *testing.T) {
	t.Parallel()
	for _, problem := range check(load(t, os.DirFS("../.."))) {
		t.Error(problem)
	}
}

func TestViolationsAreReported(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ path, source, want string }{
		{"audit/a.go", `import _ "` + module + `api"`, "audit/a.go: may not import api"},
		{"other/a.go", "", "other: add the package"},
		{"client/a.go", "", "client: no file imports client/wire"},
		{"api/a.go", `import "crypto/rsa"; var k rsa.PrivateKey`, "api/a.go: uses crypto/rsa.PrivateKey"},
		{"api/a.go", `import x "crypto/x509"; var f = x.MarshalPKCS8PrivateKey`, "api/a.go: uses crypto/x509.Marshal"},
		{"api/a.go", `import _ "github.com/hashicorp/raft-boltdb/v2"`, "api/a.go: uses github.com/hashicorp/raft"},
		{"api/a.go", `import "math/rand/v2"; var f = rand.Int`, "api/a.go: uses math/rand/v2.Int"},
		{"kms/jwt/a.go", `import "` + module + `kms/internal/pass"; var f = pass.Mint`, "uses kms/internal/pass.Mint"},
		{"kms/state/a.go", `import "time"; var f = time.Now`, "kms/state/a.go: uses time.Now"},
		{"kms/policy/a.go", "func f() { go f() }", "kms/policy/a.go: uses go"},
		{"api/a.go", "", "client/retry.go: no longer needs its exception"},
	} {
		problems := check(load(t, fstest.MapFS{c.path: {Data: []byte("package p;" + c.source)}}))
		if !strings.Contains(strings.Join(problems, "\n"), c.want) {
			t.Errorf("not reported: %s", c.want)
		}
	}
}

type reporter func(format string, args ...any)

// check returns the files' violations of the rules in rules_test.go, sorted.
func check(files []file) (problems []string) {
	report := func(format string, args ...any) { problems = append(problems, fmt.Sprintf(format, args...)) }
	checkImports(files, report)
	checkRestricted(files, report)
	checkPure(files, report)
	slices.Sort(problems)
	return slices.Compact(problems)
}

func checkImports(files []file, report reporter) {
	used := map[[2]string]bool{}
	for _, f := range files {
		list, listed := allowedImports[f.pkg]
		if !listed {
			report("%s: add the package to allowedImports in scripts/archtest/rules_test.go", f.pkg)
		}
		for _, target := range f.imports {
			used[[2]string{f.pkg, target}] = true
			if !slices.Contains(strings.Fields(os.Expand(list, func(g string) string { return groups[g] })), target) {
				report("%s: may not import %s: see scripts/archtest/rules_test.go", f.path, target)
			}
		}
	}
	for pkg, list := range allowedImports {
		for target := range strings.FieldsSeq(list) {
			if target[0] != '$' && !used[[2]string{pkg, target}] {
				report("%s: no file imports %s: remove it from allowedImports", pkg, target)
			}
		}
	}
}

func checkRestricted(files []file, report reporter) {
	for _, rule := range restricted {
		pattern, needed := regexp.MustCompile(rule.uses), map[int]bool{}
		for _, f := range files {
			exception := slices.IndexFunc(rule.only, f.under)
			for _, use := range f.uses {
				if !pattern.MatchString(use) {
					continue
				}
				if needed[exception] = true; exception < 0 {
					report("%s: uses %s, but %s", f.path, use, rule.reason)
				}
			}
		}
		for i, prefix := range rule.only {
			if !needed[i] {
				report("%s: no longer needs its exception from %q", prefix, rule.reason)
			}
		}
	}
}

func checkPure(files []file, report reporter) {
	for _, f := range files {
		for _, use := range f.uses {
			if slices.ContainsFunc(pure, f.under) && impure.MatchString(use) {
				report("%s: uses %s, but a pure package has no I/O, clock, randomness or goroutines", f.path, use)
			}
		}
	}
}

func (f file) under(prefix string) bool { return strings.HasPrefix(f.path, prefix) }
