//go:build linux || darwin

package config

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestBooleansAndListsAreReadAsInRequests(t *testing.T) {
	t.Parallel()
	read := func(text string) (*Config, error) {
		c := &Config{file: filepath.Join(t.TempDir(), "signet.hcl")}
		if err := os.WriteFile(c.file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return c, c.read()
	}
	c, err := read(`ui = "False"
enable_unauthenticated_access = "rekey, generate-root,"
listener "tcp" { tls_disable = 1 }
`)
	if err != nil || *c.UI || !c.Listener.TLSDisable || !slices.Equal(c.OpenCeremonies, []string{"rekey", "generate-root"}) {
		t.Errorf("got %+v, %v", c, err)
	}
	for _, value := range []string{`"no"`, `""`, "2"} {
		if _, err := read("ui = " + value); err == nil || !strings.Contains(err.Error(), "ui") {
			t.Errorf("ui = %s: %v", value, err)
		}
	}
}
