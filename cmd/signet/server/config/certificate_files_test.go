//go:build linux || darwin

package config

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/cmd/signet/server/certificate"
	"github.com/signet-kms/signet/test/harness/testca"
)

func TestDamagedCertificatesAreReported(t *testing.T) {
	t.Parallel()
	pair := testca.WriteSelfSigned(t, -oneDay, oneDay)
	served, err := certificate.Load(pair.CertFile, pair.KeyFile)
	noErrors(t, err)
	content, err := os.ReadFile(pair.CertFile)
	noErrors(t, err)
	block := string(content)

	for name, row := range map[string]struct {
		second  string
		damaged bool
	}{
		"intact":          {"subject=CA\n" + block, false},
		"commented out":   {"# " + block, false},
		"lost dash":       {block[1:], true},
		"lost first line": {block[28:], true},
		"truncated":       {block[:100], true},
		"lost character":  {block[:50] + block[51:], true},
	} {
		noErrors(t, os.WriteFile(pair.CertFile, []byte(block+row.second), 0o600))

		warnings, _ := check(t, t.TempDir(), pair.Listener())
		if strings.Contains(warnings, "PEM block 2 is damaged") != row.damaged {
			t.Errorf("%s: --check warns: %q", name, warnings)
		}

		err := served.Replace(hclog.NewNullLogger(), pair.CertFile, pair.KeyFile, time.Now())
		if (err != nil) != row.damaged {
			t.Errorf("%s: a reload returns %v", name, err)
		}
	}
}
