package kmstest

import (
	"testing"
	"time"

	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/internal/device"
	"github.com/signet-kms/signet/kms/internal/device/devicetest"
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
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(time.Millisecond) {
		status := n.Core.Devices.Status()[0]
		switch {
		case status.State == device.Ready, status.State == device.Degraded:
			return
		case time.Now().After(deadline):
			n.T.Fatalf("the device is still %s: %s", status.State, status.Message)
		case status.State == device.Unavailable:
			n.Core.Devices.Retry()
		}
	}
}
