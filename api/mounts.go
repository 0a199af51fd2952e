package api

import (
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/sys"
	"github.com/signet-kms/signet/kms/transit"
)

// mountKind is the list that a path below sys/ is about: mounts, auth or audit.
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
	m, err := rq.s.kms.Sys.Mount(rq.call, rq.mountKind(), rq.vars.get("name"))
	if err != nil {
		return nil, err
	}
	return mountData(m), nil
}

func enableMount(rq *request, _ *wire.MountRequest) (nothing, error) {
	return nothing{}, rq.s.kms.Sys.Enable(rq.call, rq.mountKind(), rq.vars.get("name"))
}

func disableMount(rq *request, _ *nothing) (nothing, error) {
	return nothing{}, rq.s.kms.Sys.Disable(rq.call, rq.mountKind(), rq.vars.get("name"))
}

func readMountTune(rq *request, _ *nothing) (*wire.MountTune, error) {
	m, err := rq.s.kms.Sys.Mount(rq.call, rq.mountKind(), rq.vars.get("name"))
	if err != nil {
		return nil, err
	}
	longest := int64(auth.MaxTTL.Seconds())
	return &wire.MountTune{Description: m.Description, MountConfig: wire.MountConfig{DefaultLeaseTTL: longest, MaxLeaseTTL: longest}}, nil
}

func tuneMount(rq *request, in *wire.MountTuneRequest) (nothing, error) {
	return nothing{}, rq.s.kms.Sys.Tune(rq.call, rq.mountKind(), rq.vars.get("name"), sys.TuneRequest{
		Description: given(in.Description.Set, in.Description.Value), TTL: in.DefaultLeaseTTL.Value, MaxTTL: in.MaxLeaseTTL.Value,
	})
}

func readKeysConfig(rq *request, _ *nothing) (*wire.KeysConfig, error) {
	grace, err := rq.s.kms.Transit.KeysConfig(rq.call, rq.vars.get("mount"))
	return &wire.KeysConfig{DisableUpsert: true, DeletionGracePeriod: int64(grace.Seconds())}, err
}

func writeKeysConfig(rq *request, in *wire.KeysConfigRequest) (*wire.KeysConfig, error) {
	ctx, cancel := rq.context()
	defer cancel()
	grace, err := rq.s.kms.Transit.ConfigKeys(ctx, rq.call, rq.vars.get("mount"), transit.KeysConfigRequest{
		Upsert: in.DisableUpsert.Set && !in.DisableUpsert.Value, Grace: given(in.DeletionGracePeriod.Set, in.DeletionGracePeriod.Value),
	})
	return &wire.KeysConfig{DisableUpsert: true, DeletionGracePeriod: int64(grace.Seconds())}, err
}
