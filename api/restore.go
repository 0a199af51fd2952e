package api

import (
	"net/http"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/snapshot"
)

var errDryRun = errs.New(http.StatusBadRequest, wire.BadRequest, "the query knows dry_run=true and dry_run=false, once, and nothing else")

// restoreSnapshot restores the backup in the body. force is that of its path.
func restoreSnapshot(force bool) func(rq *request) error {
	return func(rq *request) error {
		// The answer may come long after the request began.
		control := http.NewResponseController(rq.w)
		_ = control.SetWriteDeadline(time.Now().Add(rq.route.timeout + streamPatience))
		out, err := restoreBackup(rq, force)
		_ = control.SetWriteDeadline(time.Now().Add(streamPatience))
		if err != nil {
			rq.leaveBody()
			return err
		}
		rq.reply(out)
		return nil
	}
}

func restoreBackup(rq *request, force bool) (*wire.SnapshotRestore, error) {
	o, wrong := restoreOptions(rq, force)
	o.Wrong = wrong
	ctx, cancel := rq.context()
	defer cancel()
	r, err := rq.s.kms.Snapshot.RestoreBackup(ctx, rq.call, rq.streamedBody(), o)
	if err != nil {
		return nil, err
	}
	if r.Changes == nil {
		rq.call.Warnings = append(rq.call.Warnings, "the restore was carried out by an earlier attempt; what changed is not known any more")
	}
	return r, nil
}

// restoreOptions reads how the backup is to be restored.
func restoreOptions(rq *request, force bool) (snapshot.Restore, error) {
	o := snapshot.Restore{Force: force}
	query := rq.r.URL.Query()
	if given, ok := query["dry_run"]; ok {
		delete(query, "dry_run")
		if len(given) != 1 || given[0] != "true" && given[0] != "false" {
			return o, errDryRun
		}
		o.DryRun = given[0] == "true"
	}
	if len(query) != 0 {
		return o, errDryRun
	}
	switch keys := rq.r.Header[wire.HeaderIdempotencyKey]; {
	case len(keys) > 1:
		return o, errTwoKeys
	case len(keys) == 1 && keys[0] == "":
		return o, errs.New(http.StatusBadRequest, wire.BadRequest, "an idempotency key has at least one character")
	case len(keys) == 1:
		o.IdempotencyKey = keys[0]
	}
	return o, nil
}
