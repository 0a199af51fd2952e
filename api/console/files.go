package console

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
)

//go:embed static
var static embed.FS

// file is one response, ready to send.
type file struct {
	mediaType      string
	policy         string // Content-Security-Policy of a document; empty for other files
	plain, gzipped []byte
}

// documents lists the pages. Each is static/NAME.html, and runs static/NAME.js.
var documents = []struct{ name, path, connect string }{
	{"tokens", "/ui/tokens", "'none'"},
	{"receipts", "/ui/receipts", "'none'"},
	{"app", "/ui/", "'self'"},
}

var mediaTypes = map[string]string{".html": "text/html", ".js": "text/javascript", ".css": "text/css", ".txt": "text/plain"}

// load returns all files by URL path. Scripts and styles lie below a hash of all files, so they can be
// cached permanently, and a page never runs a mix of two releases.
func load() map[string]*file {
	sources, hash := map[string]string{operationsFile: operationsModule()}, sha256.New()
	fmt.Fprint(hash, sources[operationsFile])
	_ = fs.WalkDir(static, "static", func(name string, entry fs.DirEntry, _ error) error { // embedded files cannot fail
		if !entry.IsDir() {
			text, _ := static.ReadFile(name)
			sources[strings.TrimPrefix(name, "static/")] = string(text)
			fmt.Fprintf(hash, "%s %d\n%s", name, len(text), text)
		}
		return nil
	})
	dir := fmt.Sprintf("%x", hash.Sum(nil)[:6])
	files := map[string]*file{}
	for name, text := range sources {
		if path.Ext(name) != ".html" {
			files["/ui/"+dir+"/"+name] = newFile(name, text, "")
		}
	}
	for _, d := range documents {
		var links strings.Builder
		for _, module := range appendImports(nil, d.name+".js", sources) {
			// At their normal priority, the modules delay the first paint.
			fmt.Fprintf(&links, "<link rel=\"modulepreload\" fetchpriority=\"low\" href=\"%s/%s\">\n", dir, module)
		}
		text := strings.NewReplacer("{{files}}", dir, "{{preload}}\n", links.String()).Replace(sources[d.name+".html"])
		files[d.path] = newFile(d.name+".html", text, fmt.Sprintf(basePolicy, d.connect))
	}
	return files
}

func newFile(name, text, policy string) *file {
	var gzipped bytes.Buffer
	w, _ := gzip.NewWriterLevel(&gzipped, gzip.BestCompression) // neither the level nor the buffer can fail
	_, _ = w.Write([]byte(text))
	_ = w.Close()
	return &file{mediaTypes[path.Ext(name)] + "; charset=utf-8", policy, []byte(text), gzipped.Bytes()}
}

var staticImport = regexp.MustCompile(`from ?"(\.[^"]+\.js)"`)

// appendImports adds a module and all that it imports statically. A document announces them, because
// the browser would otherwise need one round trip for each level of imports.
func appendImports(found []string, module string, sources map[string]string) []string {
	if slices.Contains(found, module) {
		return found
	}
	found = append(found, module)
	for _, match := range staticImport.FindAllStringSubmatch(sources[module], -1) {
		found = appendImports(found, path.Join(path.Dir(module), match[1]), sources)
	}
	return found
}
