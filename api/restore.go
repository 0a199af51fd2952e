package api

import (
	"net/http"
	"reflect"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/snapshot"
)

var errDryRun = errs.New(http.StatusBadRequest, wire.BadRequest, "the query may contain only a single dry_run=true or dry_run=false")

type restoreQuery struct {
	DryRun Param `json:"dry_run" type:"boolean"` // Report the changes without making them.
}

// restoreSnapshot returns a handler that restores the backup in the body. force is true for the
// snapshot-force route.
func restoreSnapshot(force bool) handler {
	return direct(func(rq *request) error {
		// Extend the write deadline, because a restore can outlast the server's usual write
		// timeout.
		control := http.NewResponseController(rq.w)
		_ = control.SetWriteDeadline(time.Now().Add(rq.route.timeout + streamIdleTimeout))
		out, err := restoreBackup(rq, force)
		_ = control.SetWriteDeadline(time.Now().Add(streamIdleTimeout))
		if err != nil {
			rq.abandonBody()
			return err
		}
		rq.reply(out)
		return nil
	}, responseOf[wire.SnapshotRestore]()).withBody(mediaBackup, nil).withQuery(reflect.TypeFor[restoreQuery]())
}

func restoreBackup(rq *request, force bool) (*wire.SnapshotRestore, error) {
	o, wrong := restoreOptions(rq, force)
	o.ParseError = wrong
	r, err := rq.s.kms.Snapshot.RestoreBackup(rq.context(), rq.call, rq.streamedBody(), o)
	if err != nil {
		return nil, err
	}
	if r.Changes == nil {
		rq.call.Warn("an earlier attempt completed the restore; the list of changes is no longer available")
	}
	return r, nil
}

// restoreOptions parses the query and headers of a restore request.
func restoreOptions(rq *request, force bool) (snapshot.RestoreOptions, error) {
	o := snapshot.RestoreOptions{Force: force}
	q := queryOf[restoreQuery](rq)
	var err error
	if o.DryRun, err = q.DryRun.Explicit(); err != nil || !q.DryRun.Alone() {
		return o, errDryRun
	}
	switch keys := rq.r.Header[wire.HeaderIdempotencyKey]; {
	case len(keys) > 1:
		return o, errDuplicateIdempotencyKey
	case len(keys) == 1 && keys[0] == "":
		return o, errs.New(http.StatusBadRequest, wire.BadRequest, "the idempotency key must not be empty")
	case len(keys) == 1:
		o.IdempotencyKey = keys[0]
	}
	return o, nil
}
