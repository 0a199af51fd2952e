package apitest_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// unpack extracts a .tar.gz archive into dir.
func unpack(t *testing.T, archive, dir string) {
	t.Helper()
	f, err := os.Open(archive)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	for r := tar.NewReader(z); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		if err != nil || !filepath.IsLocal(h.Name) {
			t.Fatalf("%s: entry %v: %v", archive, h, err)
		}
		path := filepath.Join(dir, h.Name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if h.Typeflag == tar.TypeDir {
			err = os.MkdirAll(path, fs.FileMode(h.Mode))
		} else {
			var content []byte
			content, err = io.ReadAll(r)
			err = errors.Join(err, os.WriteFile(path, content, fs.FileMode(h.Mode)))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// auditFiles returns the files of an audit log in order, uncompressed.
func auditFiles(t *testing.T, dir string) (text []byte) {
	t.Helper()
	segments, _ := filepath.Glob(filepath.Join(dir, "audit*.log*"))
	for _, name := range segments {
		content := readFile(t, name)
		if z, err := gzip.NewReader(bytes.NewReader(content)); err == nil {
			content, err = io.ReadAll(z)
			must(t, err)
		}
		text = append(text, content...)
	}
	return text
}
