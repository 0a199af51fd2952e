package client

import (
	"context"
	"net/http"

	"github.com/signet-kms/signet/client/wire"
)

// RestoredKeys lists the keys that a disaster-recovery restore suspended and that have not been
// re-enabled yet. It requires read and sudo on sys/storage/raft/restored.
func (r Raft) RestoredKeys(ctx context.Context) ([]wire.RestoredKey, error) {
	out, err := fetch[wire.RestoredKeys](ctx, r.c, call{method: http.MethodGet, path: raftPath + "restored"})
	return out.Keys, err
}

// EnableRestored re-enables a key after a disaster-recovery restore and returns the number of key
// versions affected. Each version that the restore suspended goes back to its previous state. An
// empty mount means "transit". The call requires update and sudo on
// sys/storage/raft/restored/enable.
func (r Raft) EnableRestored(ctx context.Context, mount, name string) (int, error) {
	out, err := fetch[wire.RestoredKey](ctx, r.c, call{
		method: http.MethodPost, path: raftPath + "restored/enable", mutates: true, body: wire.RestoredKey{Mount: mount, Name: name},
	})
	return out.Versions, err
}
