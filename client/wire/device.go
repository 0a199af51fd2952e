package wire

import "time"

// DeviceAdoption describes a key in a device, such as an HSM, that Signet adopted or would adopt.
type DeviceAdoption struct {
	// Whether this was a dry run. A dry run stores nothing, so the rest of the response lacks the new version.
	DryRun    bool   `json:"dry_run"`
	Device    string `json:"device"`     // The name of the device in the nodes' configuration.
	DeviceKey string `json:"device_key"` // The label of the key in the device.
	Type      string `json:"type"`       // The type of the key, such as `rsa-3072`.
	KID       string `json:"kid"`        // The key ID of the new version.
	PublicKey string `json:"public_key"` // The public key in PEM.
	Version   int    `json:"version"`    // The number of the new version.
	// What the device says about the key, such as whether it was ever extractable. Signet can't verify it.
	Reported map[string]string `json:"reported,omitempty"`
}

// DeviceList is the response data for GET sys/devices.
type DeviceList struct {
	// The devices that a key needs or that are configured on any node that responded, sorted by name.
	Devices []DeviceStatus `json:"devices"`
}

// DeviceStatus is the state of one device throughout the cluster.
type DeviceStatus struct {
	Name  string       `json:"name"`  // The name of the device.
	Nodes []DeviceNode `json:"nodes"` // The device's state on every node, sorted by node ID.
}

// DeviceNode is the state of a device on one node.
type DeviceNode struct {
	Node string `json:"node"` // The ID of the node.
	// The state: `ready`, `degraded`, `starting`, `unavailable`, `pin_rejected`, `not_configured`, or `unknown`. The
	// node signs with the device only if it is `ready` or `degraded`.
	State string    `json:"state"`
	Cause string    `json:"cause,omitzero"` // Why the device isn't ready.
	Since time.Time `json:"since,omitzero"` // When the device entered this state, if the node knows.
}

// Values of DeviceNode.State.
const (
	DeviceStateReady         = "ready"
	DeviceStateDegraded      = "degraded"       // the device responds, but one of its keys recently failed to sign
	DeviceStateStarting      = "starting"       // the device's program hasn't responded yet
	DeviceStateUnavailable   = "unavailable"    // the device failed, and the node keeps trying
	DeviceStatePINRejected   = "pin_rejected"   // the node doesn't log in again until it receives SIGHUP
	DeviceStateNotConfigured = "not_configured" // the node's configuration has no such device
	DeviceStateUnknown       = "unknown"        // the node is sealed, unreachable, or too old to respond
)

// The names of the audit record fields for signatures and adoptions that involve a device.
const (
	AuditDevice               = "device"
	AuditDeviceKey            = "device.key"
	AuditDeviceReportedPrefix = "device.reported." // followed by a name from DeviceAdoption.Reported
)
