package ship

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

func fileKind() kind {
	return kind{
		name: File, settings: commonSettings + "path confirm_after", exclusive: true,
		configure: (*Settings).configureFile, checkTarget: checkSinkPath,
		transport: func(w *worker) transport { return &fileTransport{Sink: w.Sink, log: w.shipper.o.Audit} },
	}
}

// configureFile keeps a file sink away from the node's own files, which it would corrupt.
func (c *Settings) configureFile(s *Sink) error {
	if c.Path == "" || strings.HasSuffix(c.Path, "/") {
		return settingErrorf("path", "must be the path of a file, such as /var/log/signet-export/audit.jsonl")
	}
	if c.Path == "stdout" || c.Path == "-" || c.Path == "/dev/stdout" {
		return settingErrorf("path", `use sink "stdout" instead`)
	}
	s.Target = resolvePath(c.Path)
	for _, own := range c.host.OwnPaths {
		if rest, err := filepath.Rel(resolvePath(own), s.Target); err == nil && filepath.IsLocal(rest) {
			return settingErrorf("path", "must be outside of %s, because the node keeps its own files there", own)
		}
	}
	return nil
}

// resolvePath makes a path absolute and follows the symbolic links in the part that exists.
func resolvePath(path string) string {
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}
	if resolved, err := filepath.EvalSymlinks(path); err == nil || path == filepath.Dir(path) {
		return cmp.Or(resolved, path)
	}
	return filepath.Join(resolvePath(filepath.Dir(path)), filepath.Base(path))
}

func checkSinkPath(path string) error {
	if info, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		path = filepath.Dir(path)
	} else if err == nil && !info.Mode().IsRegular() {
		return settingErrorf("path", "%s is not a regular file", path)
	}
	if err := unix.Access(path, unix.R_OK|unix.W_OK); err != nil {
		return settingErrorf("path", "%s: %w; the server's user must be able to write there", path, err)
	}
	return nil
}
