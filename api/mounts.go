package api

import (
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/sys"
)

// mountKind returns the mount table that the path refers to: mounts, auth or audit.
func (rq *request) mountKind() sys.MountKind {
	kind, _, _ := strings.Cut(strings.TrimPrefix(rq.origin.Path, "sys/"), "/")
	return sys.MountKind(kind)
}

func listMounts(rq *request, _ *nothing) (wire.Mounts, error) {
	list, err := rq.s.kms.Sys.Mounts(rq.call, rq.mountKind())
	out := wire.Mounts{}
	for _, m := range list {
		out[m.Path] = *mountData(m)
	}
	return out, err
}

func mountData(m sys.MountInfo) *wire.Mount {
	return &wire.Mount{Type: m.Type, Description: m.Description, Accessor: m.Accessor, UUID: m.UUID, Options: map[string]string{}}
}

func readMount(rq *request, _ *nothing) (*wire.Mount, error) {
	m, err := rq.s.kms.Sys.Mount(rq.call, rq.mountKind(), rq.vars["name"])
	if err != nil {
		return nil, err
	}
	return mountData(m), nil
}

func enableMount(rq *request, _ *wire.MountRequest) (nothing, error) {
	return nothing{}, rq.s.kms.Sys.Enable(rq.call, rq.mountKind(), rq.vars["name"])
}

func disableMount(rq *request, _ *nothing) (nothing, error) {
	return nothing{}, rq.s.kms.Sys.Disable(rq.call, rq.mountKind(), rq.vars["name"])
}

func readMountTune(rq *request, _ *nothing) (*wire.MountTune, error) {
	m, err := rq.s.kms.Sys.Mount(rq.call, rq.mountKind(), rq.vars["name"])
	if err != nil {
		return nil, err
	}
	return &wire.MountTune{Description: m.Description, MountConfig: wire.MountConfig{DefaultLeaseTTL: int64(auth.DefaultTTL.Seconds()), MaxLeaseTTL: int64(auth.MaxTTL.Seconds())}}, nil
}

func tuneMount(rq *request, in *wire.MountTuneRequest) (nothing, error) {
	return nothing{}, rq.s.kms.Sys.Tune(rq.call, rq.mountKind(), rq.vars["name"], *in)
}
