package alarm_test

import (
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/internal/device"
)

func readyAfter(cause device.Cause, failures uint64) device.Status {
	return device.Status{Name: "hsm", State: device.Ready, Failures: map[device.Cause]uint64{cause: failures}}
}

func TestDeviceUnavailable(t *testing.T) {
	n := watch(t)
	n.Alarms.SetDevice(device.Status{Name: "hsm", State: device.Starting})
	n.after(quiet)

	n.Alarms.SetDevice(device.Status{Name: "hsm", State: device.Unavailable, Cause: device.WrongPIN})
	n.after(time.Second, "raised device_unavailable hsm")
	if got := n.fields["cause"]; got != "wrong_pin" {
		t.Errorf("cause = %q, want wrong_pin", got)
	}

	// Sealing the node doesn't fix the device.
	n.Alarms.SetDevice(device.Status{Name: "hsm", State: device.Stopped})
	n.after(quiet)

	// A caller's unsupported options aren't a failure of the device.
	n.Alarms.SetDevice(readyAfter(device.Unsupported, 1))
	n.after(time.Second, "cleared device_unavailable hsm")
}

func TestDeviceThatFailsBetweenRounds(t *testing.T) {
	n := watch(t)
	status := device.Status{Name: "hsm", State: device.Ready, Outages: 1, LastOutage: device.Timeout}
	n.Alarms.SetDevice(status)
	n.after(40*time.Second, "raised device_unavailable hsm")

	status.Outages++
	n.Alarms.SetDevice(status)
	n.after(40 * time.Second)
	n.after(40*time.Second, "cleared device_unavailable hsm")
}

func TestFailingKeyIsNotAFailingDevice(t *testing.T) {
	n := watch(t)
	status := readyAfter(device.Unreachable, 5)
	status.State = device.Degraded
	status.Cause = device.Unreachable
	n.Alarms.SetDevice(status)
	n.after(time.Second, "raised device_key_failing hsm")

	status.AllKeys = true
	n.Alarms.SetDevice(status)
	n.after(time.Second, "raised device_unavailable hsm")
	n.after(2*time.Minute, "cleared device_key_failing hsm")

	n.Alarms.SetDevice(readyAfter(device.Unreachable, 5))
	n.after(2*time.Minute, "cleared device_unavailable hsm")
}

func TestDeviceWrongSignature(t *testing.T) {
	n := watch(t)
	n.Alarms.SetDevice(readyAfter(device.WrongSignature, 1))
	n.after(time.Second, "raised device_wrong_signature hsm")
	n.after(2 * time.Minute)
	n.after(quiet, "cleared device_wrong_signature hsm")
}
