//go:build linux || darwin

package config

import (
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/audit/alarm"
)

func TestTheAlarmsBlock(t *testing.T) {
	t.Parallel()
	read := func(line string) (alarm.Options, error) {
		c := &Config{file: filepath.Join(t.TempDir(), "signet.hcl")}
		if err := os.WriteFile(c.file, []byte("alarms {\n"+line+"\n}\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		err := c.read()
		return c.Alarms.parsed, err
	}
	for line, want := range map[string]alarm.Options{
		`auth_failures = 5`:      {AuthFailures: 5},
		`policy_refusals = "6"`:  {PolicyRefusals: 6},
		`tokens_issued = 7`:      {TokensIssued: 7},
		`refresh_reuses = 8`:     {RefreshReuses: 8},
		`shared_turns = 100`:     {SharedTurns: 100},
		`min_free = "5 GiB"`:     {MinFree: 5 << 30},
		`learn_for = "1w"`:       {LearnFor: 7 * 24 * time.Hour},
		`disable = ["disk_low"]`: {Disable: []string{"disk_low"}},

		`known_networks = ["10.0.0.0/8", " ::1"]`: {KnownNetworks: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8"), netip.MustParsePrefix("::1/128")}},

		`known_networks = ["::ffff:10.0.0.0/104", "::ffff:192.0.2.1"]`: {KnownNetworks: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8"), netip.MustParsePrefix("192.0.2.1/32")}},
	} {
		if got, err := read(line); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, %v", line, got, err)
		}
	}
	for line, want := range map[string]string{
		`auth_failures = 0`:         "to the disable list",
		`tokens_issued = -1`:        "at least 1",
		`shared_turns = 101`:        "at most 100",
		`min_free = "10%"`:          "not a size",
		`min_free = 5`:              "add a unit",
		`learn_for = "soon"`:        "not a duration",
		`known_networks = ["10.*"]`: "not a network",
		`disable = ["disk"]`:        "disk_low",
	} {
		if _, err := read(line); err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), ".hcl:2:") {
			t.Errorf("%s: %v", line, err)
		}
	}
}
