package client

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

// ErrNoKeyInventory means that the server is too old for [Sys.KeyInventory].
var ErrNoKeyInventory = errors.New("the server is older than 0.7.0, so it has no key inventory")

// InventoryQuery selects the keys of an inventory. The zero value selects all keys, without their usage.
type InventoryQuery struct {
	Mount string // path of a transit engine
	Key   string // name of a key or an issuer, or MOUNT/NAME
	Find  string // part of a name or description, in any case
	Owner string
	Tag   string // NAME=VALUE, or NAME for any value
	Only  string // a group, such as "unused", "never-rotated", or "not-quantum-safe"
	Sort  string // a column, such as "last-used"; a leading "-" reverses the order

	Offset, Limit int  // a Limit of 0 means all keys
	KeysOnly      bool // omit late rotations, root tokens, shared keys, and credentials that never expire

	// Usage is "keys" to count the uses of each key, "operations" to also count them by operation, or "versions" to
	// also count them by key version, which requires Key. The remaining fields require Usage.
	Usage       string
	From, To    time.Time // by default, the last 90 days
	Nodes       []string  // ask only these nodes
	SkipRemoved bool      // don't report removed nodes as missing

	Progress func(percent int) // if set, it is called between the requests of a long count
}

// KeyInventory is like [Sys.AuditInventory], but describes each key and can say whether it is used. It makes as many
// calls as the count needs. A missing log isn't an error, but makes the usage of a key [wire.UsageUnknown].
//
// It requires read and sudo on sys/audit/inventory, and with Usage also on sys/audit/count. An older server causes
// [ErrNoKeyInventory].
func (s Sys) KeyInventory(ctx context.Context, q InventoryQuery) (wire.AuditInventory, error) {
	scope := AuditFilter{Mount: q.Mount, Key: q.Key, From: q.From, To: q.To, Nodes: q.Nodes, SkipRemoved: q.SkipRemoved}
	values := scope.query(map[string]string{
		"find":      q.Find,
		"owner":     q.Owner,
		"tag":       q.Tag,
		"only":      q.Only,
		"sort":      q.Sort,
		"offset":    textUnlessZero(q.Offset),
		"limit":     textUnlessZero(q.Limit),
		"keys_only": textUnlessZero(q.KeysOnly),
		"usage":     q.Usage,
	})
	if q.Sort == "" {
		values.Set("sort", "name") // a request without parameters would get no details
	}

	for {
		request := call{method: http.MethodGet, path: "sys/audit/inventory", query: values}
		out, err := fetch[wire.AuditInventory](ctx, s.c, request)
		if rejectsAllParameters(err) {
			return out, ErrNoKeyInventory
		}
		if err != nil || out.Usage.Next == "" {
			return out, err
		}

		if q.Progress != nil {
			q.Progress(out.Usage.Percent)
		}
		values.Set("after", out.Usage.Next)
	}
}

// rejectsAllParameters recognizes the response of a release before 0.7.0, which has no subcode.
func rejectsAllParameters(err error) bool {
	var response *Error
	return errors.As(err, &response) && slices.ContainsFunc(response.Errors, func(text string) bool {
		return strings.Contains(text, "this path takes no parameters")
	})
}
