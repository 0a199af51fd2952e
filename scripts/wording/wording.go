package wording

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
)

const (
	goldenFile = "testdata/wording.txt"
	header     = "# The messages that this package's tests expect. To update them, run ./scripts/test --update.\n"
)

var keyPattern = regexp.MustCompile(`@[a-z0-9][a-z0-9-]*`)

// packageDir is read at startup, because a test may change the working directory.
var packageDir, _ = os.Getwd()

var current = sync.OnceValues(func() (*golden, error) {
	return open(packageDir, os.Getenv("SIGNET_TEST_UPDATE") != "")
})

// Says reports whether text contains the message that the key want names, and logs the reason if it doesn't.
// If want is not a key, Says is the same as strings.Contains. The caller must fail the test if the result is false.
// Don't call Says to poll or to check that a message is absent, because an update would record the wrong text.
func Says(t interface{ Logf(string, ...any) }, text, want string) bool {
	if want == "" || keyPattern.FindString(want) != want {
		return strings.Contains(text, want)
	}
	g, err := current()
	if err == nil {
		err = g.check(text, want)
	}
	if err != nil {
		t.Logf("%v", err)
	}
	return err == nil
}

// golden is the golden file of one package.
type golden struct {
	dir     string
	update  bool
	entries map[string][]*regexp.Regexp // key → the expressions that the file had when it was opened

	mu      sync.Mutex
	matched map[*regexp.Regexp]bool // the expressions that have matched during this update
	fresh   map[string][]string     // key → the masked messages that matched none of its expressions
}

// open reads the golden file of the package in dir. For an update, it also removes the unused keys.
func open(dir string, update bool) (*golden, error) {
	g := &golden{
		dir: dir, update: update, entries: map[string][]*regexp.Regexp{},
		matched: map[*regexp.Regexp]bool{}, fresh: map[string][]string{},
	}
	data, err := os.ReadFile(filepath.Join(dir, goldenFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for line := range strings.Lines(strings.TrimPrefix(string(data), header)) {
		key, source, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		expression, err := regexp.Compile("(?m)" + source)
		if err != nil || keyPattern.FindString(key) != key || expression.MatchString("") {
			return nil, fmt.Errorf("%s: want a key and a regular expression that requires some text, got %q", goldenFile, line)
		}
		g.entries[key] = append(g.entries[key], expression)
	}
	if !update {
		return g, nil
	}
	unused, err := g.unused()
	if err != nil || len(unused) == 0 {
		return g, err
	}
	for _, key := range unused {
		delete(g.entries, key)
	}
	return g, g.save()
}

// check returns an error unless text matches an expression of key, or this is an update and text can be recorded.
func (g *golden) check(text, key string) error {
	expressions := g.entries[key]
	i := slices.IndexFunc(expressions, func(e *regexp.Regexp) bool { return e.MatchString(text) })
	if !g.update && i >= 0 {
		return nil
	}
	var sources []string
	for _, e := range expressions {
		sources = append(sources, source(e))
	}
	previous := strings.Join(sources, " or ")
	if !g.update && previous == "" {
		return fmt.Errorf("%s has no entry for %s. To add it, run ./scripts/test --update", goldenFile, key)
	} else if !g.update {
		return fmt.Errorf("the message doesn't match %s, which %s defines as:\n\t%s\n"+
			"If you reworded the message, run ./scripts/test --update and review the diff", key, goldenFile, previous)
	}

	g.mu.Lock()
	defer g.mu.Unlock()
	if i >= 0 {
		g.matched[expressions[i]] = true
	} else if message := record(text, key, previous); message != "" {
		g.fresh[key] = append(g.fresh[key], message)
	} else {
		return fmt.Errorf("no line of the text resembles %s. If the message is there, edit %s by hand", key, goldenFile)
	}
	if g.fresh[key] == nil {
		return nil
	}
	return g.save() // now, because nothing tells this package when the last test has ended
}

// save writes the file. A key that got a new message keeps only those of its old expressions that have matched.
func (g *golden) save() error {
	var lines []string
	for key, expressions := range g.entries {
		for _, e := range expressions {
			if g.fresh[key] == nil || g.matched[e] {
				lines = append(lines, key+" "+source(e)+"\n")
			}
		}
	}
	for key, messages := range g.fresh {
		for _, message := range merge(messages) {
			lines = append(lines, key+" "+message+"\n")
		}
	}
	slices.Sort(lines)
	path := filepath.Join(g.dir, goldenFile)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return os.WriteFile(path, []byte(header+strings.Join(lines, "")), 0o644)
}

// unused returns the keys that none of the package's test files and scripts mentions. It reads the sources, so the
// result doesn't depend on which tests run.
func (g *golden) unused() ([]string, error) {
	keys := maps.Clone(g.entries)
	dir := os.DirFS(g.dir)
	for _, pattern := range []string{"*_test.go", "testdata/*/*.txtar"} {
		names, _ := fs.Glob(dir, pattern) // fails only if the pattern is malformed
		for _, name := range names {
			data, err := fs.ReadFile(dir, name)
			if err != nil {
				return nil, err
			}
			for _, key := range keyPattern.FindAllString(string(data), -1) {
				delete(keys, key)
			}
		}
	}
	return slices.Sorted(maps.Keys(keys)), nil
}

func source(e *regexp.Regexp) string { return strings.TrimPrefix(e.String(), "(?m)") }
