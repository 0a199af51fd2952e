package sys

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"
	"weak"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/device"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// deviceReportTimeout is how long another node may take to report its devices. It responds from memory.
const deviceReportTimeout = 3 * time.Second

// deviceReport maps the names of one node's devices to their states. Its JSON is part of the peer protocol.
type deviceReport = map[string]wire.DeviceNode

// Devices returns the state of each device on every node. It needs the read capability. It never contacts a device, so
// it also works while one hangs.
func (s *Service) Devices(ctx context.Context, c *node.Call) (wire.DeviceList, error) {
	var list wire.DeviceList
	op := node.Operation{Name: "sys/devices", Need: policy.Read}
	err := s.node.Read(c, op, func(*gate.Admission) error {
		ctx, cancel := context.WithTimeout(ctx, deviceReportTimeout)
		defer cancel()
		answers, err := s.deviceReports.AskAll(ctx, struct{}{})
		if err != nil {
			return err
		}

		answers = slices.DeleteFunc(answers, func(a node.Answer[deviceReport]) bool { return a.Member.Removed })
		slices.SortFunc(answers, func(a, b node.Answer[deviceReport]) int {
			return cmp.Compare(a.Member.NodeID, b.Member.NodeID)
		})
		list = mergeDeviceReports(answers)

		for _, answer := range answers {
			if answer.Why != "" && len(list.Devices) == 0 { // otherwise, the list shows the node as unknown
				c.Warnf("the devices of node %s aren't listed, because %s", answer.Member.NodeID, answer.Failure())
			}
		}
		return nil
	})
	if err != nil {
		return wire.DeviceList{}, err
	}
	return list, nil
}

// mergeDeviceReports gives each device that any node reports an entry for every node.
func mergeDeviceReports(answers []node.Answer[deviceReport]) wire.DeviceList {
	var names []string
	for _, answer := range answers {
		for name := range answer.Value {
			names = append(names, name)
		}
	}
	slices.Sort(names)

	list := wire.DeviceList{Devices: []wire.DeviceStatus{}}
	for _, name := range slices.Compact(names) {
		status := wire.DeviceStatus{Name: name}
		for _, answer := range answers {
			entry, reported := answer.Value[name]
			switch {
			case answer.Why != "":
				entry.State = wire.DeviceStateUnknown
				entry.Cause = answer.Failure()
			case !reported:
				entry.State = wire.DeviceStateNotConfigured
				entry.Cause = "the node's configuration has no such device"
			}
			entry.Node = answer.Member.NodeID
			status.Nodes = append(status.Nodes, entry)
		}
		list.Devices = append(list.Devices, status)
	}
	return list
}

func (s *Service) reportDevices(context.Context, struct{}) (deviceReport, error) {
	report := deviceReport{}
	for _, status := range s.LocalDevices() {
		report[status.Name] = describeDevice(status)
	}
	return report, nil
}

func describeDevice(status device.Status) wire.DeviceNode {
	entry := wire.DeviceNode{Since: status.Since.UTC()}
	if status.Cause != "" {
		entry.Cause = string(status.Cause) + ": " + status.Message
	}

	switch {
	case status.State == device.Ready:
		entry.State = wire.DeviceStateReady
	case status.State == device.Degraded:
		entry.State = wire.DeviceStateDegraded
	case status.State == device.Starting, status.State == device.Stopped: // a sealed node sends no report
		entry.State = wire.DeviceStateStarting
	case status.Cause == causeNotConfigured:
		entry.State = wire.DeviceStateNotConfigured
		entry.Cause = status.Message
	case status.Cause == device.WrongPIN:
		entry.State = wire.DeviceStatePINRejected
	default:
		entry.State = wire.DeviceStateUnavailable
	}
	return entry
}

// causeNotConfigured is the cause for a device that a key needs, but that isn't in this node's configuration.
const causeNotConfigured device.Cause = wire.DeviceStateNotConfigured

// LocalDevices returns the status of this node's devices, for reports, metrics, and alarms. A device that a key needs
// is included as unavailable if the node isn't configured for it.
func (s *Service) LocalDevices() []device.Status {
	all := s.node.Devices.Status()
	v := s.replica.View()
	if v == nil {
		return all
	}

	for _, name := range s.neededDevices.in(&v.KeyTable) {
		configured := slices.ContainsFunc(all, func(status device.Status) bool { return status.Name == name })
		if !configured {
			all = append(all, device.Status{
				Name:    name,
				State:   device.Unavailable,
				Cause:   causeNotConfigured,
				Message: "keys need this device, but it isn't in the node's configuration",
			})
		}
	}
	return all
}

// neededDevices caches a scan of all key versions, because the alarms ask for its result every two seconds.
type neededDevices struct {
	mu    sync.Mutex
	names []string

	// The trees that were scanned. The pointers are weak, so that a sealed node doesn't keep its state in memory.
	keys     weak.Pointer[btree.Node[*keystate.Key]]
	versions weak.Pointer[btree.Node[*keystate.KeyVersion]]
}

// in returns the names of the devices that the keys in table need. The caller must not modify the result.
func (d *neededDevices) in(table *keystate.Table) []string {
	d.mu.Lock()
	defer d.mu.Unlock()

	keys := table.KeyTree.Root()
	versions := table.VersionTree.Root()
	if d.keys.Value() == keys && d.versions.Value() == versions {
		return d.names
	}

	d.keys = weak.Make(keys)
	d.versions = weak.Make(versions)
	d.names = nil
	btree.Walk(versions, func(_ []byte, v *keystate.KeyVersion) (stop bool) {
		if needsDevice(table, v) && !slices.Contains(d.names, v.Device.Name) {
			d.names = append(d.names, v.Device.Name)
		}
		return false
	})
	return d.names
}

// needsDevice reports whether v is in a device, and is its key's current or next signing version. Older versions don't
// count, so that an operator can remove a device after rotating its keys to another one.
func needsDevice(table *keystate.Table, v *keystate.KeyVersion) bool {
	if v.Device == nil {
		return false
	}

	key := table.Key(v.Mount, v.Name)
	if key == nil || key.Deleted != 0 {
		return false
	}

	signs := v.State.Produces() && v.Number == key.SignerNumber()
	return signs || v.State == keystate.Pending
}
