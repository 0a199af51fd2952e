package client

import (
	"errors"
	"net/http"
	"strconv"

	"github.com/signet-kms/signet/client/wire"
)

// Index returns the highest state index this client has seen in a response, or 0 if it has seen
// none. A state index is a position in the cluster's raft log.
//
// To let another client see this client's acknowledged writes on any node, pass the index to that
// client's [Client.AtLeast]. The index can travel in a queue message, for example.
func (c *Client) Index() uint64 { return c.index.Load() }

// AtLeast requires later calls to be served from state at or after index. It has no effect if the
// client has already seen a higher index, or if [Config.NoIndex] is set.
//
// A cluster that was recovered after losing its quorum, or restored from a backup, may have lost
// the state at index. When the server reports this, the client drops its index and resends the call
// without it, so later calls see the cluster's current state.
func (c *Client) AtLeast(index uint64) {
	for {
		seen := c.index.Load()
		if index <= seen || c.index.CompareAndSwap(seen, index) {
			return
		}
	}
}

// setIndexHeader adds the client's state index to a request.
func (c *Client) setIndexHeader(cl call, h http.Header) {
	if index := c.index.Load(); index > 0 && !c.noIndex && !cl.pinned {
		h.Set(wire.HeaderIndex, strconv.FormatUint(index, 10))
	}
}

// forgetIndex is called after the cluster rejected the demanded index as unknown. It resets the
// client's index to 0, unless that is already below the rejected index.
func (c *Client) forgetIndex(demanded uint64) {
	for {
		seen := c.index.Load()
		if seen < demanded || c.index.CompareAndSwap(seen, 0) {
			return
		}
	}
}

func unknownIndex(err error) bool {
	serverErr := (*Error)(nil)
	return errors.As(err, &serverErr) && serverErr.Code == wire.IndexUnknown
}

// noteIndex records the state index in a response. It ignores a missing or malformed header.
func (c *Client) noteIndex(h http.Header) {
	if index, err := strconv.ParseUint(h.Get(wire.HeaderIndex), 10, 64); err == nil {
		c.AtLeast(index)
	}
}
