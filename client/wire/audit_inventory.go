package wire

import "time"

// AuditKeyDetails describes a key in the inventory. The server omits these fields if the request has no parameters.
type AuditKeyDetails struct {
	Mount     string `json:"mount,omitzero"`     // The path of the key's mount.
	Type      string `json:"type,omitzero"`      // The key type of the current version, such as `ml-dsa-65`.
	Algorithm string `json:"algorithm,omitzero"` // The JOSE algorithm of an issuer's current version, such as `ES256`.
	// Whether the key is symmetric or ML-DSA. It is false while an issuer still has a usable version of another type.
	QuantumSafe Bool              `json:"quantum_safe,omitzero"`
	Description string            `json:"description,omitzero"` // The description of a transit key.
	Tags        map[string]string `json:"tags,omitzero"`        // The tags of a transit key.

	Version int `json:"version,omitzero"` // The current version, which signs and encrypts.
	// The state of the current version. If it is active but restricted, this is `exhausted` or `public key only`.
	State    string `json:"state,omitzero"`
	Rotating bool   `json:"rotating,omitzero"` // Whether a newer version is pending.
	// Whether the current version has reached half of its encryption limit.
	RotationDue bool `json:"rotation_due,omitzero"`

	// When the current version took over. It is absent if the key was never rotated.
	LastRotation time.Time `json:"last_rotation,omitzero"`
	// When the next version is due to take over. It is absent if no rotation is scheduled.
	NextRotation time.Time `json:"next_rotation,omitzero"`
	// The seconds between automatic rotations. For an issuer's key, this is the issuer's period.
	RotationPeriod int64 `json:"rotation_period,omitzero"`

	// When a version was last imported, restored from a key backup, or adopted from a device. Signet knows nothing
	// about that version's earlier use, and the key may be older than `created`.
	Imported time.Time `json:"imported,omitzero"`
	// When the key was added to Signet, if `created` is an earlier date from a key backup.
	Added time.Time `json:"added,omitzero"`

	Usage KeyUsage `json:"usage,omitzero"` // How the key was used, if the request has the `usage` parameter.
	// With `usage=versions`, the key's versions that haven't been trimmed, oldest first.
	Versions []AuditKeyVersion `json:"versions,omitzero"`

	Device    string `json:"device,omitzero"`     // The device that stores the current version, if Signet doesn't.
	DeviceKey string `json:"device_key,omitzero"` // The label of the key in the device.
}

// AuditKeyVersion is one version of a key in the inventory.
type AuditKeyVersion struct {
	Version int       `json:"version"` // The version's number.
	State   string    `json:"state"`   // The version's state.
	Created time.Time `json:"created"` // When the version was created.
	Usage   KeyUsage  `json:"usage"`   // How the version was used.

	// `decryption` if the version is below the key's `min_decryption_version`, so that it rejects every request, or
	// `encryption` if it is only below `min_encryption_version`. Otherwise, the field is absent.
	BelowMinimum string `json:"below_minimum,omitzero"`

	// When the version was imported, restored from a key backup, or adopted. It is absent if Signet generated it.
	Imported time.Time `json:"imported,omitzero"`

	Device    string `json:"device,omitzero"`     // The device that stores the private key, if Signet doesn't.
	DeviceKey string `json:"device_key,omitzero"` // The label of the key in the device.
}

// KeyUsage says whether clients needed a key or a key version in a period. Its own tally counts successful requests.
// Stored data and backups may need a version even if no request did.
type KeyUsage struct {
	// `used` (it has successful or `rejected` requests), `unused` (not in the period), `never_used` (not since its
	// creation), or `unknown` (no use was found, but records may be missing, or the key was imported during the
	// period).
	Status string `json:"status"`
	// Why records may be missing. If a used key has a reason, it may have been used later or more often than shown.
	Reason string `json:"reason,omitzero"`
	AuditTally

	// The requests that were rejected because of their version's state or the key's minimum versions.
	Rejected AuditTally `json:"rejected,omitzero"`
	// For a version, the key's rejected requests that may have needed it. Releases up to 0.8.0 don't record which
	// version a rejected request asked for.
	PossiblyRejected AuditTally `json:"possibly_rejected,omitzero"`
}

// Values of KeyUsage.Status.
const (
	UsageUsed    = "used"
	UsageUnused  = "unused"
	UsageNever   = "never_used"
	UsageUnknown = "unknown"
)

// AuditUsage describes the count that the usage in an inventory is based on.
type AuditUsage struct {
	From time.Time `json:"from"` // The start of the period.
	To   time.Time `json:"to"`   // The end of the period.
	// While `next` is set, the percentage of the logs that has been counted.
	Percent int `json:"percent,omitzero"`
	// With `usage=operations`, the keys that were used, including deleted ones, with the most items first.
	Uses []AuditKeyUse `json:"uses,omitzero"`
	// Whether the usage includes rejected requests. It is absent in releases up to 0.8.0.
	CountsRejections bool `json:"counts_rejections,omitzero"`
	AuditCoverage
}

// AuditKeyUse counts the successful cryptographic operations with one key.
type AuditKeyUse struct {
	Name       string           `json:"name"`       // The name of the key, with its mount unless that is `transit/`.
	Operations map[string]int64 `json:"operations"` // The number of items, by operation.
	AuditTally
}

// AuditKeyTotals summarizes the keys that match the filters of an inventory, on all of its pages.
type AuditKeyTotals struct {
	Matching int `json:"matching"` // The number of keys that match all filters.
	// The number of keys that each value of `only` would select, and under `all`, the number without `only`.
	Groups map[string]int `json:"groups"`
	Mounts []string       `json:"mounts"` // Up to 200 mounts that contain keys, regardless of the filters.
	Owners []string       `json:"owners"` // Up to 200 owners, regardless of the filters.
	Tags   []string       `json:"tags"`   // Up to 200 tags, as `NAME=VALUE` or `NAME`, regardless of the filters.
}

// GrantedKey is a transit key that one of the caller's policies names without a wildcard.
type GrantedKey struct {
	Mount string `json:"mount"` // The path of the key's mount.
	Name  string `json:"name"`  // The name of the key.
	// What the caller may do: `read`, `sign`, `verify`, `encrypt`, `decrypt`, `rewrap`, or `hmac`.
	Operations []string `json:"operations"`
}
