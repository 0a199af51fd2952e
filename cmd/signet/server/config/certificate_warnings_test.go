//go:build linux || darwin

package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/testca"
)

func TestDamagedCABundleIsOnlyAWarning(t *testing.T) {
	dir := t.TempDir()
	ca := testca.Root(t, "ca").PEM()
	noErrors(t, os.WriteFile(filepath.Join(dir, "ca.pem"), []byte(ca+ca[1:]), 0o600))

	for _, block := range []string{
		`audit {;sink "syslog" {;address = "127.0.0.1:1";tls_ca_cert = "DIR/ca.pem";};}`,
		`seal "transit" {;address = "https://127.0.0.1:1";key_name = "k";token = "t";tls_ca_cert = "DIR/ca.pem";}`,
	} {
		warnings, rejections := check(t, dir, block)
		if rejections != "" {
			t.Errorf("%s: %s", block, rejections)
		}
		if !strings.Contains(warnings, "block 2 is damaged") {
			t.Errorf("%s: the warnings don't name the damaged block: %s", block, warnings)
		}
	}
}
