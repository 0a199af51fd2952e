package wire

// DeviceKeyList is the response data for GET sys/devices/NAME/keys.
type DeviceKeyList struct {
	// One page of the keys whose labels begin with the device's `key_prefix`, sorted by label.
	Keys []DeviceKey `json:"keys"`
	Node string      `json:"node"`          // The ID of the node that asked its device.
	Next string      `json:"next,omitzero"` // If more keys follow, the value of `after` for the next page.
}

// DeviceKey is a key in a device, such as an HSM.
type DeviceKey struct {
	Label string          `json:"label"`          // The label, which is the value of `device_key` in an adoption.
	Type  string          `json:"type,omitzero"`  // The type of the key, such as `rsa-3072`, if Signet supports it.
	Owner *DeviceKeyOwner `json:"owner,omitzero"` // The key version that adopted this key, under any label.
	// Why a key without an owner can't be adopted. Only an adoption's dry run tests whether the key can sign.
	Problem string `json:"problem,omitzero"`
}

// DeviceKeyOwner is the version of a transit key or an issuer that a device key belongs to.
type DeviceKeyOwner struct {
	// The name of the transit key. It begins with the mount's path, unless that is `transit`.
	Key     string `json:"key,omitzero"`
	Issuer  string `json:"issuer,omitzero"` // The name of the issuer.
	Version int    `json:"version"`         // The number of the version.
	// The state of the version, such as `active`. It is `deleted` if the key or issuer awaits destruction, and `lost`
	// if disaster recovery lost the version, which you can then adopt again.
	State string `json:"state"`
}
