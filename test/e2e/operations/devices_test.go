//go:build slow

package operations_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
	"github.com/signet-kms/signet/test/harness/softhsm"
)

// brokenDevice configures the device "hsm" with a program that doesn't exist.
func brokenDevice(t *testing.T) apitest.Option {
	const block = `device "hsm" {
		command    = [%q, "--private-argument"]
		key_prefix = "signet-"
	}`
	return apitest.Settings(fmt.Sprintf(block, t.TempDir()+"/private-program"))
}

// awaitDevice waits until n reports the wanted text as a part of a line with a node's ID, state, and cause.
func awaitDevice(t *testing.T, n *apitest.Node, token, want string) {
	t.Helper()
	poll.Eventually(t, "sys/devices shows "+want, func() bool {
		r := n.Get("sys/devices", token)
		for _, secret := range []string{"private-", softhsm.PIN} {
			if strings.Contains(string(r.Body), secret) {
				t.Fatalf("the response reveals the configuration: %s", r)
			}
		}

		var response struct {
			Data wire.DeviceList `json:"data"`
		}
		apitest.NoError(t, json.Unmarshal(r.Body, &response))
		for _, device := range response.Data.Devices {
			for _, node := range device.Nodes {
				if strings.Contains(node.Node+" "+node.State+" "+node.Cause, want) {
					return true
				}
			}
		}
		return false
	})
}

func TestDeviceStatusOfEveryNode(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 1, brokenDevice(t))
	n1 := c.Leader()
	n2 := c.Add("n2")
	c.Join(n2, true)
	c.Settle()
	reader := n1.Allow("devices", "sys/devices", "read")

	awaitDevice(t, n2, reader, "n1 unavailable start_failed")
	awaitDevice(t, n1, reader, "n2 not_configured")
	fixture.AwaitAlarm(t, "raised device_unavailable hsm", n1)
	apitest.WantStatus(t, n1.Get("sys/health", ""), 200)

	n2.Stop()
	awaitDevice(t, n1, reader, "n2 unknown the node didn't respond")
	n2.Start()
	awaitDevice(t, n1, reader, "n2 unknown the node is sealed")
	c.Unseal(n2)
	c.Settle()
}

func TestDeviceKeyThatAnotherNodeLacks(t *testing.T) {
	t.Parallel()
	programs := softhsm.Build(t)
	token := programs.NewToken(t)
	token.Generate("signet-1", "EC:prime256v1")
	token.Generate("signet-2", "EC:prime256v1")
	otherToken := programs.NewToken(t)
	otherToken.Generate("signet-1", "EC:prime256v1")

	c := apitest.NewCluster(t, 1, apitest.Settings(token.Block()))
	n := c.Leader()
	other := c.Add("other", apitest.Settings(otherToken.Block()))
	bare := c.Add("bare")
	c.Join(c.Add("same", apitest.Settings(token.Block())), true)
	c.Join(other, true)
	c.Join(bare, true)
	c.Settle()
	for _, id := range []string{"n1", "same", "other"} {
		awaitDevice(t, n, n.Root(), id+" ready")
	}

	// On a busy machine, a node may miss the time limit of a lookup.
	const path = "transit/keys/release/import"
	awaitWarning := func(label, want string) {
		t.Helper()
		poll.Eventually(t, "a dry run warns "+want+", and not about the nodes with the key", func() bool {
			r := n.Post(path, n.Root(), object{"device": "hsm", "device_key": label, "dry_run": true})
			warnings := fmt.Sprint(r.At("warnings"))
			falseAlarm := strings.Contains(warnings, "node same") || strings.Contains(warnings, "node n1")
			return strings.Contains(warnings, want) && !falseAlarm
		})
	}
	awaitWarning("signet-1", "node other, which reports: the label belongs to a different key")
	awaitWarning("signet-2", `can't use the key "signet-2"`)
	awaitWarning("signet-1", "has no device named")

	// A node that is down doesn't prevent the adoption.
	bare.Stop()
	adopted := n.Must(path, object{"device": "hsm", "device_key": "signet-1"})
	apitest.WantWarning(t, adopted, "couldn't check whether node bare")
	bare.Start()
	c.Unseal(bare)
	c.Settle()
	awaitDevice(t, n, n.Root(), "bare not_configured keys need")
	fixture.AwaitAlarm(t, "raised device_unavailable hsm", bare)

	signed := other.Post("transit/sign/release", n.Root(), object{"input": "aGk="})
	apitest.WantError(t, signed, 503, "device_unavailable")
	awaitDevice(t, n, n.Root(), "other degraded wrong_signature")
	fixture.AwaitAlarm(t, "raised device_wrong_signature hsm", other)

	const failures = `signet_device_failures_total{cause="wrong_signature",device="hsm"}`
	if got := fixture.SumOf(t, fixture.Scrape(t, other, ""), failures); got != 1 {
		t.Errorf("%s = %v, want 1", failures, got)
	}
}

func TestDevicePolicyWarnings(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	for _, tc := range []struct{ path, capability, want string }{
		{"sys/devices", "read", ""},
		{"sys/devices/hsm", "sudo", ""},
		{"sys/devices/+", "sudo", ""},
		{"sys/devices/*", "sudo", ""},
		{"sys/devices/hsm", "deny", ""},
		{"sys/devices", "update", "need read"},
		{"sys/devices/hsm", "update", "need sudo"},
		{"sys/devices/hsm/signet-1", "sudo", "nothing is served"},
	} {
		rule := fmt.Sprintf("path %q { capabilities = [%q] }", tc.path, tc.capability)
		r := n.Must("sys/policies/check", object{"policy": rule})
		if tc.want != "" {
			apitest.WantWarning(t, r, tc.want)
		} else if warnings := apitest.Strings(r, "warnings"); len(warnings) > 0 {
			t.Errorf("%s: unexpected warnings: %q", rule, warnings)
		}
	}
}
