package sysapi

import "github.com/signet-kms/signet/api/internal/rest"

// These types describe the parameters of audit queries in the OpenAPI document. Package auditquery parses them.
type (
	auditFilter struct {
		From rest.Param `json:"from"` // Select records from this time on, in RFC 3339 format.
		To   rest.Param `json:"to"`   // Select records before this time, in RFC 3339 format.
		// An accessor, an application, an OAuth client, a token's display name, or a role whose logins to select.
		Who         rest.Param `json:"who"`
		Accessor    rest.Param `json:"accessor"`    // The accessor of the caller's token.
		Application rest.Param `json:"application"` // The caller's application.
		Address     rest.Param `json:"address"`     // The caller's IP address, or a CIDR block.
		RequestID   rest.Param `json:"request_id"`  // The ID of one request.
		Operation   rest.Param `json:"operation"`   // An operation such as `transit/sign`, or a prefix such as `jwt/*`.
		Code        rest.Param `json:"code"`        // An error code.
		Mount       rest.Param `json:"mount"`       // The path of a transit engine or an auth method.
		Key         rest.Param `json:"key"`         // The name of a key or an issuer, or `MOUNT/NAME`.
		KID         rest.Param `json:"kid"`         // The key ID of one key version.
		JTI         rest.Param `json:"jti"`         // The ID of one JWT.
		Hash        rest.Param `json:"hash"`        // Up to 64 HMACs from records or `sys/audit-hash`, separated by commas.
		Node        rest.Param `json:"node"`        // The nodes to ask, separated by commas. The default is all nodes.
		After       rest.Param `json:"after"`       // The cursor from the previous response, to continue after it.

		// The caller's role, as `MOUNT/NAME`, or as `NAME` on any mount. It also selects the role's logins.
		Role rest.Param `json:"role"`
		// With `accessor`, also select the token's console sessions, the tokens that it created, and theirs in turn.
		Descendants rest.Param `json:"descendants" type:"boolean"`

		// The trace ID that the caller sent in `traceparent`, or the whole value of that header.
		TraceID rest.Param `json:"trace_id"`
		// The ID that the caller sent in `X-Correlation-Id`.
		CorrelationID rest.Param `json:"correlation_id"`

		KeyVersion rest.Param `json:"key_version" type:"integer"` // The number of one key version.
		// The kind of request.
		Kind rest.Param `json:"kind" enum:"use login read change node"`
		// The type of record.
		Type rest.Param `json:"type" enum:"request intent outcome chunk summary node"`
		// How the request ended.
		Outcome rest.Param `json:"outcome" enum:"ok refused failed unknown withheld"`
		// Text that one of the record's values must contain, in any case. You can repeat this parameter.
		Text rest.Param `json:"text" type:"array"`
		// `NAME:VALUE` leaves out the records that the parameter `NAME=VALUE` selects. You can repeat this parameter.
		Exclude rest.Param `json:"exclude" type:"array"`
		FromSeq rest.Param `json:"from_seq" type:"integer"` // The first sequence number to select. Needs exactly one `node`.
		ToSeq   rest.Param `json:"to_seq" type:"integer"`   // The last sequence number to select. Needs exactly one `node`.
		// Leave out successful reads other than backups, and the renewals of console sessions.
		SkipReads rest.Param `json:"skip_reads" type:"boolean"`
		// Treat the result as complete without the logs of nodes that were removed from the cluster.
		SkipRemoved rest.Param `json:"skip_removed" type:"boolean"`
	}
	auditSearchQuery struct {
		auditFilter
		// Which records come first. The default is `newest`, or `oldest` with `follow`.
		Order rest.Param `json:"order" enum:"newest oldest"`
		Limit rest.Param `json:"limit" type:"integer" default:"100"` // The size of a page, at most 1,000 records.
		// Return new records, oldest first. Send the previous response's `tail` as `after`. You can't combine this with
		// `order=newest`, `to`, `from_seq`, or `to_seq`.
		Follow rest.Param `json:"follow" type:"boolean"`
		Wait   rest.Param `json:"wait"` // With `follow`, how long to wait for a new record, at most `30s`.
	}
	auditCountQuery struct {
		auditFilter
		By    rest.Param `json:"by"`    // Up to six fields to group the requests by, separated by commas.
		Every rest.Param `json:"every"` // Group the requests into periods of this length, such as `1h`.
	}
)

// auditHistoryQuery documents the parameters of sys/audit/history, which package auditquery parses.
type auditHistoryQuery struct {
	// The kind of object, which is required. Use `all` for every change except routine operations, including those to
	// keys, issuers, and the cluster.
	Kind rest.Param `json:"kind" enum:"policy role auth auth-config application client profile foreign-issuer approval-rule all"`
	// The object's name, which is required unless `kind` is `all`. It can start with a mount or an issuer, as in
	// `jwt/ci` or `acme/access`.
	Name rest.Param `json:"name"`

	From  rest.Param `json:"from"`  // The earliest time to include, in RFC 3339 format.
	To    rest.Param `json:"to"`    // The time before which to stop, in RFC 3339 format.
	Node  rest.Param `json:"node"`  // The nodes to search, separated by commas. The default is all nodes.
	After rest.Param `json:"after"` // The cursor from the previous response, to continue after it.

	// The number of records to read for a page, at most 1,000. A change normally has two records.
	Limit rest.Param `json:"limit" type:"integer" default:"100"`
	// Treat the result as complete without the logs of nodes that were removed from the cluster.
	SkipRemoved rest.Param `json:"skip_removed" type:"boolean"`
}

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
	// Leave out `never_expiring`, and leave `late_rotations`, `root_tokens`, and `shared_keys` empty, which is faster.
	KeysOnly rest.Param `json:"keys_only" type:"boolean"`

	// Count successful uses by `keys`, also by `operations`, or also by the `versions` of one `key`. This requires
	// `read` and `sudo` on `sys/audit/count`.
	Usage rest.Param `json:"usage"`
	From  rest.Param `json:"from"` // Count from this time, in RFC 3339 format. The default is 90 days before `to`.
	To    rest.Param `json:"to"`   // Count up to this time, in RFC 3339 format. The default is now.
	Node  rest.Param `json:"node"` // The nodes to ask, separated by commas. The default is all nodes.
	// Don't report the logs of removed nodes as missing. If such a node may have used a key, the key's usage is still
	// `unknown`.
	SkipRemoved rest.Param `json:"skip_removed" type:"boolean"`
	// The `usage.next` of the previous response, to continue a long count. Only the last response contains keys.
	After rest.Param `json:"after"`
}
