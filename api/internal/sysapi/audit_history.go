package sysapi

import (
	"github.com/signet-kms/signet/api/internal/rest"
)

// auditHistoryQuery documents the parameters of sys/audit/history, which package auditquery parses.
type auditHistoryQuery struct {
	// The kind of object, which is required.
	Kind rest.Param `json:"kind" enum:"policy role auth auth-config application client profile approval-rule"`
	// The object's name, which is required. It can start with a mount or an issuer, as in `jwt/ci` or `acme/access`.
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
