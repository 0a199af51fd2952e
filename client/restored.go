package client

import (
	"context"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
)

// RestoredKeys lists the keys that wait to be enabled after a restore into an empty
// directory. It needs read and sudo on sys/storage/raft/restored.
func (r Raft) RestoredKeys(ctx context.Context) ([]wire.RestoredKey, error) {
	out, err := fetch[wire.RestoredKeys](ctx, r.c, call{method: http.MethodGet, path: raftPath + "restored"})
	return out.Keys, err
}

// EnableRestored returns key versions that a disaster-recovery restore suspended to their previous
// states, and reports how many there were. An empty mount means "transit". It requires update and
// sudo on sys/storage/raft/restored/enable.
func (r Raft) EnableRestored(ctx context.Context, mount, name string) (int, error) {
	out, err := fetch[wire.RestoredKey](ctx, r.c, call{
		method: http.MethodPost, path: raftPath + "restored/enable", mutates: true, body: wire.RestoredKey{Mount: mount, Name: name},
	})
	return out.Versions, err
}
