package sysapi

import "github.com/signet-kms/signet/api/internal/rest"

// auditInventoryQuery describes the inventory's parameters in the OpenAPI document. Package auditquery parses them.
type auditInventoryQuery struct {
	Mount rest.Param `json:"mount"` // Select the keys of this transit engine.
	Key   rest.Param `json:"key"`   // The name of a key or an issuer, or `MOUNT/NAME`.
	Find  rest.Param `json:"find"`  // Select keys whose name or description contains this text, ignoring case.
	Owner rest.Param `json:"owner"` // Select the keys of this owner, ignoring case.
	Tag   rest.Param `json:"tag"`   // Select keys with this tag: `NAME=VALUE`, or `NAME` for any value.
	// Select one group of keys: `signing`, `encryption`, `hmac`, `never-rotated`, or `not-quantum-safe`. With `usage`,
	// you can also select `unused` or `unknown`.
	Only rest.Param `json:"only"`
	// Sort by `name` (the default), `type`, `owner`, `created`, `last-rotation`, or `next-rotation`. With `usage`, you
	// can also sort by `last-used` or `requests`. A leading `-` reverses the order.
	Sort rest.Param `json:"sort"`

	Offset rest.Param `json:"offset" type:"integer"` // The number of keys to skip.
	Limit  rest.Param `json:"limit" type:"integer"`  // The most keys to return. The default is all keys.
	// Leave `late_rotations`, `root_tokens`, and `shared_keys` empty, which is faster.
	KeysOnly rest.Param `json:"keys_only" type:"boolean"`

	// Count successful uses by `keys`, also by `operations`, or also by the `versions` of one `key`. This requires
	// `read` and `sudo` on `sys/audit/count`.
	Usage rest.Param `json:"usage"`
	From  rest.Param `json:"from"` // Count from this time, in RFC 3339 format. The default is 90 days before `to`.
	To    rest.Param `json:"to"`   // Count up to this time, in RFC 3339 format. The default is now.
	Node  rest.Param `json:"node"` // The nodes to ask, separated by commas. The default is all nodes.
	// Don't report the logs of removed nodes as missing. The usage of a key without records is still `unknown`.
	SkipRemoved rest.Param `json:"skip_removed" type:"boolean"`
	// The `usage.next` of the previous response, to continue a long count. Only the last response contains keys.
	After rest.Param `json:"after"`
}
