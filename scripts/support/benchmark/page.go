package main

import (
	_ "embed"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"text/template"
)

//go:embed page.tmpl
var pageText string

var page = template.Must(template.New("page").Funcs(template.FuncMap{"n": number}).Parse(pageText))

// updatePage replaces one section of an existing page, after a run that measured only that part. The
// new section begins by saying how it was measured, since the page's introduction describes another run.
// If the page doesn't have the section yet, it goes before the method.
func (b *bench) updatePage(file string) error {
	const heading = "\n## "
	var fresh, origin strings.Builder
	if err := page.ExecuteTemplate(&fresh, "page", b); err != nil {
		return err
	}
	if err := page.ExecuteTemplate(&origin, "separate run", b); err != nil {
		return err
	}
	title, body, _ := strings.Cut(strings.Split(fresh.String(), heading)[1], "\n")

	old, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	sections := strings.Split(string(old), heading)
	find := func(title string) int {
		return slices.IndexFunc(sections, func(s string) bool { return strings.HasPrefix(s, title+"\n") })
	}

	i := find(title)
	if i < 0 {
		i = find("Method")
		if i < 0 {
			return fmt.Errorf("%s has no section %q; run the whole benchmark to write the page again", file, title)
		}
		sections = slices.Insert(sections, i, "")
	}
	sections[i] = title + "\n" + origin.String() + body
	return os.WriteFile(file, []byte(strings.Join(sections, heading)), 0o644)
}

// number rounds an int or a float64 for the page. Zero stands for a figure that was not measured.
func number(value any) string {
	x, ok := value.(float64)
	if !ok {
		x = float64(value.(int))
	}
	switch {
	case x == 0:
		return "–"
	case ok && x < 10:
		return strconv.FormatFloat(x, 'f', 1, 64)
	}
	s := strconv.FormatFloat(x, 'f', 0, 64)
	for i := len(s) - 3; i > 0; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}
