package linktest

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

const index = "docs/README.md"

var (
	skippedDir  = regexp.MustCompile(`^(dist|test/repo/linktest)$|(^|/)(\.git|\.venv|node_modules|vendor)$`)
	skippedFile = regexp.MustCompile(`(^|/)signet$|\.(png|gz|test|out|prof|patch)$`)

	fencedCode = regexp.MustCompile("(?ms)^[ \t]*```.*?^[ \t]*```")
	inlineCode = regexp.MustCompile("`[^`\n]*`")
	heading    = regexp.MustCompile(`(?m)^#{1,6} +(.*\S)`)
	link       = regexp.MustCompile(`\]\(([^()\s]+)\)`)
	notInSlug  = regexp.MustCompile(`[^\pL\pN_ -]`)
	// mention matches docs/page.md#anchor and "Heading" in docs/page.md. Either may have a part that a program fills in.
	mention = regexp.MustCompile(`(?:"([^"\\]+)\\?"\s+in\s+|[^\w/-]|/doc/signet/|\.\./)` +
		`(docs/[\w/%${}.-]+\.md(?:#[\w%${}-]*)?)`)
	// pageLink matches a Markdown link in the source of a generated page. It is relative to docs/, or to the
	// folder in generatedInto.
	pageLink = regexp.MustCompile(`\]\(([\w/-]+\.md(?:#[\w-]+)?)\)`)
	// exampleMention matches a relative path in an example's comment.
	exampleMention = regexp.MustCompile(` (\.\./[\w./-]+\.md(?:#[\w-]+)?)`)
	alarmName      = regexp.MustCompile(`\{alarm="(\w+)"\}`)
)

// generatedInto maps a source file to the folder of the page that its text is copied to.
var generatedInto = map[string]string{
	"kms/state/feature/levels.go":         "upgrade",
	"scripts/support/benchmark/page.tmpl": "operate",
}

// slug returns the anchor that GitHub gives a heading.
func slug(title string) string {
	return strings.ReplaceAll(notInSlug.ReplaceAllString(strings.ToLower(link.ReplaceAllString(title, "")), ""), " ", "-")
}

// load returns the content of each file that people write or read, and the set of all paths and anchors.
func load(t *testing.T, root fs.FS) (files map[string]string, exists map[string]bool) {
	files, exists = map[string]string{}, map[string]bool{}
	err := fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		exists[name] = true
		if err != nil || !entry.Type().IsRegular() {
			if err == nil && entry.IsDir() && skippedDir.MatchString(name) {
				return fs.SkipDir
			}
			return err
		}
		if skippedFile.MatchString(name) {
			return nil
		}
		content, err := fs.ReadFile(root, name)
		files[name] = string(content)
		if path.Ext(name) == ".md" {
			for _, title := range heading.FindAllStringSubmatch(fencedCode.ReplaceAllString(files[name], ""), -1) {
				anchor := name + "#" + slug(title[1])
				for n := 1; exists[anchor]; n++ {
					anchor = fmt.Sprintf("%s#%s-%d", name, slug(title[1]), n)
				}
				exists[anchor] = true
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files, exists
}

// problems describes each broken link, and each page that the index lacks.
func problems(t *testing.T, root fs.FS) (found []string) {
	files, exists := load(t, root)
	indexed := map[string]bool{index: true}
	for name, text := range files {
		if path.Ext(name) != ".md" && !strings.Contains(text, ".md") {
			continue
		}
		check := func(target string) {
			if !exists[target] {
				found = append(found, fmt.Sprintf("%s: %s does not exist", name, target))
			}
		}
		for _, m := range mention.FindAllStringSubmatch(text, -1) {
			switch page, isAlarm := strings.CutSuffix(m[2], "${alarm}"); {
			case isAlarm: // another test makes sure that each alarm has a rule
				for _, alarm := range alarmName.FindAllStringSubmatch(files["docs/monitoring/rules.yml"], -1) {
					check(page + alarm[1])
				}
			case m[1] != "":
				check(page + "#" + slug(strings.Join(strings.Fields(m[1]), " ")))
			default:
				check(page)
			}
		}
		switch {
		case path.Ext(name) == ".md":
			prose := inlineCode.ReplaceAllString(fencedCode.ReplaceAllString(text, ""), "")
			for _, m := range link.FindAllStringSubmatch(prose, -1) {
				if strings.Contains(m[1], ":") {
					continue
				}
				target := path.Join(path.Dir(name), m[1])
				if m[1][0] == '#' {
					target = name + m[1]
				}
				check(target)
				if strings.HasPrefix(name, "docs/") && !strings.HasPrefix(target, "docs/") {
					found = append(found, fmt.Sprintf("%s: %s is outside docs/, so the site lacks it", name, target))
				}
				if page, _, _ := strings.Cut(target, "#"); name == index {
					indexed[page] = true
				}
			}
		case strings.HasPrefix(name, "docs/"):
			for _, m := range exampleMention.FindAllStringSubmatch(text, -1) {
				check(path.Join(path.Dir(name), m[1]))
			}
		case !strings.HasSuffix(name, "_test.go"):
			for _, m := range pageLink.FindAllStringSubmatch(text, -1) {
				check(path.Join("docs", generatedInto[name], m[1]))
			}
		}
	}
	for name := range files {
		// The pages in docs/api and docs/cli have their own indexes, which their generators check.
		hasOwnIndex := path.Dir(name) == "docs/api" || path.Dir(name) == "docs/cli"
		if strings.HasPrefix(name, "docs/") && path.Ext(name) == ".md" && !hasOwnIndex && !indexed[name] {
			found = append(found, fmt.Sprintf("%s: %s is not listed", index, name))
		}
	}
	slices.Sort(found)
	return slices.Compact(found)
}

func TestLinks(t *testing.T) {
	for _, problem := range problems(t, os.DirFS("../../..")) {
		t.Error(problem)
	}
}

func TestEachKindOfBrokenLinkIsFound(t *testing.T) {
	for _, c := range []struct{ file, text, want string }{
		{"README.md", "[a](docs/a.md#the-a_b-flag) [b](docs/a.md#twice-1) [c](docs) [d](https://x.example) `[e](e)`", ""},
		{"README.md", "![a](docs/a.png)", "docs/a.png does not exist"},
		{"README.md", "[a](#top)", "README.md#top does not exist"},
		{"README.md", "[a](docs/a.md#comment)", "docs/a.md#comment does not exist"},
		{"docs/api/b.md", "[a](../../LICENSE)", "LICENSE is outside docs/"},
		{"docs/b.md", "# B", "docs/b.md is not listed"},
		{"a.go", `"see docs/to-0.1.0.md"`, "docs/to-0.1.0.md does not exist"},
		{"a.go", `"see docs/b.md"`, "docs/b.md does not exist"},
		{"a.go", `"see \"Once\" in docs/a.md"`, "docs/a.md#once does not exist"},
		{"a.go", `"see [a](a.md#once)"`, "docs/a.md#once does not exist"},
		{"a.go", `"see docs/a.md#" + name`, "docs/a.md# does not exist"},
		{"a.js", "`docs/${page}.md`", "docs/${page}.md does not exist"},
		{"a.js", "`docs/a.md#${alarm}`", "docs/a.md#disk_low does not exist"},
		{"a.go", `"see docs/cli/key.md#gone"`, "docs/cli/key.md#gone does not exist"},
		{"docs/monitoring/rules.yml", "runbook: docs/a.md#once", "docs/a.md#once does not exist"},
		{"a.service", "Documentation=file:///usr/share/doc/signet/docs/b.md", "docs/b.md does not exist"},
		{"docs/examples/a.yaml", "# See ../b.md.", "docs/b.md does not exist"},
	} {
		found := problems(t, fstest.MapFS{
			"LICENSE":                   {},
			index:                       {Data: []byte("[A](a.md)")},
			"docs/a.md":                 {Data: []byte("# The `a_b` flag\n## Twice\n## Twice\n```sh\n# comment\n```\n")},
			"docs/monitoring/rules.yml": {Data: []byte(`expr: signet_alarm{alarm="disk_low"}`)},
			c.file:                      {Data: []byte(c.text)},
		})
		if c.want == "" && len(found) > 0 || c.want != "" && (len(found) != 1 || !strings.Contains(found[0], c.want)) {
			t.Errorf("%s: found %q, want %q", c.text, found, c.want)
		}
	}
}
