package alarm

import (
	"strconv"
	"time"

	"github.com/signet-kms/signet/kms/internal/device"
	"github.com/signet-kms/signet/kms/internal/gate"
)

// deviceRecovery is how long a device must work before an alarm about it clears. A device that hangs on every
// signature is ready again after each restart, and would otherwise raise a new alarm every few seconds.
const deviceRecovery = time.Minute

// deviceHistory is what the previous rounds saw of one device.
type deviceHistory struct {
	status             device.Status
	lastFailure        time.Time
	lastKeyFailure     time.Time
	lastWrongSignature time.Time
}

// WatchDevices sets the source of the alarms about devices. Call it before Run.
func (s *Service) WatchDevices(status func() []device.Status) {
	s.deviceStatus = status
	s.devices = map[string]*deviceHistory{}
}

func (s *Service) checkDevices(now time.Time, found map[key]finding) {
	for _, status := range s.deviceStatus() {
		h := s.devices[status.Name]
		if h == nil { // restarting the node doesn't show that a problem is over
			h = &deviceHistory{lastFailure: s.started, lastKeyFailure: s.started, lastWrongSignature: s.started}
			s.devices[status.Name] = h
		}

		running := status.State == device.Ready || status.State == device.Degraded

		unavailable := key{deviceUnavailable, status.Name}
		if cause := h.failureCause(status); cause != "" {
			h.lastFailure = now
			found[unavailable] = deviceFinding(cause, status)
		} else if !running || now.Sub(h.lastFailure) < deviceRecovery {
			found[unavailable] = finding{}
		}

		keyFailing := key{deviceKeyFailing, status.Name}
		if status.State == device.Degraded && !status.AllKeys {
			h.lastKeyFailure = now
			found[keyFailing] = deviceFinding(status.Cause, status)
		} else if now.Sub(h.lastKeyFailure) < deviceRecovery {
			found[keyFailing] = finding{}
		}

		wrong := key{deviceWrongSignature, status.Name}
		if count := h.newFailures(status, device.WrongSignature); count > 0 {
			h.lastWrongSignature = now
			found[wrong] = finding{raise: true, fields: map[string]string{"count": strconv.FormatUint(count, 10)}}
		} else if now.Sub(h.lastWrongSignature) < window {
			found[wrong] = finding{}
		}

		h.status = status
	}
}

func deviceFinding(cause device.Cause, status device.Status) finding {
	return finding{raise: true, fields: map[string]string{"cause": string(cause), "reason": gate.Scrub(status.Message)}}
}

// failureCause returns why the whole device is failing or has failed since the previous round, or "".
func (h *deviceHistory) failureCause(status device.Status) device.Cause {
	switch {
	case status.State == device.Unavailable, status.AllKeys:
		return status.Cause
	case status.Outages > h.status.Outages:
		return status.LastOutage
	}
	return ""
}

func (h *deviceHistory) newFailures(status device.Status, cause device.Cause) uint64 {
	return status.Failures[cause] - h.status.Failures[cause]
}
