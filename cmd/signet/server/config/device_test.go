//go:build linux || darwin

package config

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/kms"
)

// The program is missing, which must not keep a node from starting.
const deviceHCL = `device "hsm" {
  command    = ["/no/such/program", "serve"]
  key_prefix = "signet-"
}`

func decodeDevices(t *testing.T, text string) *Config {
	t.Helper()
	c := &Config{file: "signet.hcl"}
	noErrors(t, c.decode([]byte(text)))
	return c
}

func TestDeviceDefaults(t *testing.T) {
	t.Parallel()
	const deviceJSON = `{"device": {"hsm": {"command": ["/no/such/program", "serve"], "key_prefix": "signet-"}}}`
	want := []kms.Device{{
		Name:        "hsm",
		Command:     []string{"/no/such/program", "serve"},
		KeyPrefix:   "signet-",
		Timeout:     5 * time.Second,
		MaxParallel: 8,
		DataDir:     "/var/lib/signet",
	}}

	for _, text := range []string{deviceHCL, deviceJSON} {
		if diff := cmp.Diff(want, decodeDevices(t, text).devices); diff != "" {
			t.Errorf("devices of %s (-want +got):\n%s", text, diff)
		}
	}
}

func TestRenamedDeviceNeedsRestart(t *testing.T) {
	t.Parallel()
	renamed := decodeDevices(t, strings.Replace(deviceHCL, "hsm", "other", 1))
	if got := decodeDevices(t, deviceHCL).needsRestart(renamed); !slices.Contains(got, "device") {
		t.Errorf("the settings that need a restart are %q, want device", got)
	}
}

func TestDeviceMistakes(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ text, want string }{
		{deviceHCL, ":2: command: stat /no/such/program"},
		{deviceHCL + ";" + deviceHCL, "two devices"},
		{strings.Repeat(deviceHCL+";", maxDevices+1), "the limit is 16"},
		{`device {}`, "give it a name"},
		{`device "../a" {}`, "1 to 64 letters"},
		{`device "a" {}`, "needs a prefix"},
		{`device "a" {}`, "needs a list"},
		{`device "a" { command = ["signet-seal-pkcs11"] }`, ":1: command: the device"},
		{`device "a" { command = "/bin/program serve --token a" }`, "needs a list"},
		{`device "a" { key_prefix = "signet-*" }`, "wildcard"},
		{`device "a" { key_prefix = "a\n" }`, "control characters"},
		{`device "a" { timeout = "10ms" }`, "from 1s to 30s"},
		{`device "a" { timeout = "1m" }`, "from 1s to 30s"},
		{`device "a" { max_parallel = 0 }`, "between 1 and 64"},
		{`device "a" { max_parallel = 65 }`, "between 1 and 64"},
		{`device "a" { pin = "1234" }`, "--pin-file"},
		{`kms_library "pkcs11" {}`, "add a device block"},
	} {
		if _, got := check(t, t.TempDir(), c.text); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.text, got, c.want)
		}
	}
}
