package api

import (
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/mount"
)

// mountRef returns the mount that a path below sys/mounts, sys/auth or sys/audit refers to.
func (rq *request) mountRef() mount.Ref {
	kind, _, _ := strings.Cut(strings.TrimPrefix(rq.origin.Path, "sys/"), "/")
	return mount.Ref{Kind: mount.Kind(kind), Path: rq.vars["name"]}
}

func listMounts(rq *request, _ *nothing) (wire.Mounts, error) {
	return rq.s.kms.Mounts.List(rq.call, rq.mountRef().Kind)
}

func disableMount(rq *request, q *GraceQuery, _ *nothing) (nothing, error) {
	grace, err := q.Period()
	if err != nil {
		return nothing{}, err
	}
	return nothing{}, rq.s.kms.Mounts.Disable(rq.context(), rq.call, rq.mountRef(), grace)
}
