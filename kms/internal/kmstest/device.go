package kmstest

import (
	"fmt"
	"testing"

	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/internal/device"
	"github.com/signet-kms/signet/kms/internal/device/devicetest"
	"github.com/signet-kms/signet/test/harness/poll"
)

// NewNodeWithDevice is like NewNode, with a simulated device named "hsm" whose key prefix is "signet-".
func NewNodeWithDevice(t testing.TB) (*Node, *devicetest.HSM) {
	t.Helper()
	hsm := devicetest.New(t)
	n := newNode(t, []kms.Device{hsm.Config()})
	n.AwaitDevice()
	return n, hsm
}

// AwaitDevice skips any backoff, and waits until the node sends requests to its device.
func (n *Node) AwaitDevice() {
	n.T.Helper()
	poll.Succeeds(n.T, func() error {
		status := n.Core.Devices.Status()[0]
		if status.State == device.Ready || status.State == device.Degraded {
			return nil
		}
		if status.State == device.Unavailable {
			n.Core.Devices.Retry()
		}
		return fmt.Errorf("the device is still %s: %s", status.State, status.Message)
	})
}
