package wording

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestGoldenFilesHaveNoUnusedKeys(t *testing.T) {
	if os.Getenv("SIGNET_TEST_UPDATE") != "" {
		t.Skip("other packages are rewriting their files")
	}
	err := filepath.WalkDir("../..", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.Name() == ".git" || entry.Name() == "node_modules" {
			return fs.SkipDir
		}
		dir, ok := strings.CutSuffix(filepath.ToSlash(path), "/"+goldenFile)
		if !ok {
			return nil
		}
		g, err := open(dir, false)
		if err != nil {
			return err
		}
		unused, err := g.unused()
		if len(unused) == len(g.entries) {
			t.Errorf("No test uses %s. Delete it.", path)
		} else if len(unused) > 0 {
			t.Errorf("No test uses %v in %s. To remove them, run ./scripts/test --update", unused, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// newPackage returns the directory of a package whose test mentions the keys @a and @b, and whose script mentions @c.
func newPackage(t *testing.T, entries string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.MkdirAll(filepath.Join(dir, "testdata/script"), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"a_test.go": `"@a", "@b"`, "testdata/script/c.txtar": "says stderr @c\n", goldenFile: header + entries,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func mustOpen(t *testing.T, dir string, update bool) *golden {
	t.Helper()
	g, err := open(dir, update)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func TestTextThatIsNotAKeyIsComparedLiterally(t *testing.T) {
	if !Says(t, "permission denied", "denied") || !Says(t, "", "") || !Says(t, "a@b", "a@b") || Says(t, "abc", "a.c") {
		t.Error("Says differs from strings.Contains")
	}
}

func TestWrongMessageOrMissingEntryFails(t *testing.T) {
	g := mustOpen(t, newPackage(t, "@a ^too long$\n"), false)
	if err := g.check("first line\ntoo long\n", "@a"); err != nil {
		t.Error(err)
	}
	for _, key := range []string{"@a", "@b"} {
		if err := g.check("too short", key); err == nil || !strings.Contains(err.Error(), "./scripts/test --update") {
			t.Errorf("%s: got %v, want the command to run", key, err)
		}
	}
}

func TestMalformedEntryFails(t *testing.T) {
	for _, entry := range []string{"@a\n", "@a .*\n", "@a (\n", "a text\n", "\n"} {
		if _, err := open(newPackage(t, entry), false); err == nil {
			t.Errorf("%q was accepted", entry)
		}
	}
}

func TestUpdate(t *testing.T) {
	for _, c := range []struct {
		name, before string
		texts        []string // the texts that are checked against @a
		after        string
	}{
		{"a match changes nothing", "@a too long\n", []string{"ttl is too long"}, "@a too long\n"},
		{"a new key", "", []string{"ttl is too long (see max_ttl)"}, `@a ttl is too long \(see max_ttl\)` + "\n"},
		{"only unused keys are removed", "@a x\n@b y\n@c z\n@d w\n", []string{"x"}, "@a x\n@b y\n@c z\n"},
		{
			"the closest line, with the same anchors", "@a ^hint: lower the limit$\n",
			[]string{"signet: the key is full\nhint: reduce the limit\n"}, "@a ^hint: reduce the limit$\n",
		},
		{
			"numbers stay only if they were expected", "@a 1 of 2 done\n",
			[]string{"finished 1 of 2 in 35ms"}, `@a finished 1 of 2 in \S+` + "\n",
		},
		{"padding", "@a state +on\n", []string{"state     enabled"}, "@a state +enabled\n"},
		{
			"one message with different names", "@a no key\n",
			[]string{"the key web is missing", "the key box is missing"}, `@a the key \S+ is missing` + "\n",
		},
		{
			"one of two messages is reworded", "@a at most\n",
			[]string{"at most five", "the name is too long"}, "@a at most\n@a the name is too long\n",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			for range 2 {
				dir := newPackage(t, c.before)
				for _, update := range []bool{true, false} {
					g := mustOpen(t, dir, update)
					for _, text := range c.texts {
						if err := g.check(text, "@a"); err != nil {
							t.Errorf("with update %v: %v", update, err)
						}
					}
				}
				if got, err := os.ReadFile(filepath.Join(dir, goldenFile)); string(got) != header+c.after {
					t.Errorf("got %q (%v), want %q", got, err, c.after)
				}
				slices.Reverse(c.texts)
			}
		})
	}
}

func TestUpdateFailsWithoutAMessage(t *testing.T) {
	g := mustOpen(t, newPackage(t, "@a too long\n"), true)
	for _, text := range []string{"", "\n", "12345", "one thing\nanother thing\n"} {
		if g.check(text, "@a") == nil {
			t.Errorf("%q was recorded", text)
		}
	}
}

func TestSecretsAndVariableWordsAreMasked(t *testing.T) {
	for _, word := range []string{
		"sgt.kQzXwPbnRtYvLmAsDfGh", "abcdefabcdefabcdefabcdef", "ABCDEFGHIJKLMNOPQRSTUVWXYZ", "aGVsbG8+d29y/bGQ=",
		"eyJhbGciOiJub25lIn0.e30.abc", "hunter2", "https://user:password@example.com/?a=b", "127.0.0.1:8200",
		"2026-01-02T03:04:05Z", "1m30s", "/tmp/TestX123/001/file", "0b5e7c1a-aaaa-bbbb-cccc-ddddeeeeffff", "\xff",
	} {
		if got, want := record(`cannot use "`+word+`".`, "@a", ""), `cannot use "\S+"\.`; got != want {
			t.Errorf("%q: got %s, want %s", word, got, want)
		}
	}
}
