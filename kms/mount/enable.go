package mount

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/mountpath"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Enable creates a transit engine or an auth method. A built-in mount that is still unused counts
// as a free path. Any other existing mount gets Vault's "already in use", which set-up scripts expect.
// A development node also enables audit devices. Enable requires the update capability, and sudo for
// an auth method or an audit device.
//
// Errors: errs.BadRequest, errs.Unsupported, errs.ClusterLevel.
func (s *Service) Enable(ctx context.Context, c *node.Call, r Ref, req wire.EnableMountRequest) error {
	if r.Kind == AuditDevices && s.node.Config.Dev {
		return s.enableDevice(c, r.Path, &req)
	}
	return s.write(ctx, c, "sys/mounts/write", policy.Update, r, func(a *gate.Admission) (state.Command, error) {
		old := find(c, r)
		switch {
		case r.Kind == AuditDevices && old != nil:
			return nil, errs.Errorf(errs.BadRequest, "path already in use: %s is the audit log, which is always on; for a copy elsewhere, add a sink to the server's configuration", old.Path)
		case r.Kind == AuditDevices:
			return nil, errs.Errorf(errs.Unsupported, "only a development node can enable audit devices: the audit "+
				"log is always on, and you can add sinks in the server's configuration")
		case r.Kind == Engines && r.isAuth():
			return nil, errs.Errorf(errs.BadRequest, "auth/ is reserved; enable an auth method at sys/auth/PATH")
		case old != nil && !mayClaim(c, r, old, req.Type.Value):
			return nil, inUse(old)
		}
		m := newMount(r.full()+"/", req.Type.Value)
		if old != nil {
			m = new(*old)
		} else if err := cmp.Or(errs.InField("type", s.checkType(r, m.Type)), checkFree(c, r.full(), nil)); err != nil {
			return nil, err
		}
		a.Note("mount_type", m.Type)
		settings := req.Config
		if settings.Description.Value != "" && settings.Description.Value != req.Description.Value || len(settings.Options) != 0 && !maps.Equal(settings.Options, req.Options) {
			c.WarnMinor("Endpoint ignored description and options inside config: move them to the top level of the request")
		}
		settings.Description, settings.Options = wire.String{Value: req.Description.Value, Set: true}, req.Options
		if err := applySettings(c, a, m, &settings, &req); err != nil {
			return nil, err
		}
		return &state.PutMount{Mount: *m, Enable: true, Basis: stored.BasedOn(old)}, nil
	})
}

// mayClaim reports whether a request to enable a mount of the given type succeeds although m is there.
func mayClaim(c *node.Call, r Ref, m *mounts.Mount, typ string) bool {
	return m != system && m.Type == typ && !c.View.MountUsed(m) &&
		c.View.Membership.Level >= feature.Mounts && (r.Kind != AuthMethods || maySudo(c))
}

func inUse(m *mounts.Mount) error {
	return errs.Errorf(errs.BadRequest, "path is already in use at %s", strings.TrimPrefix(m.Path, "auth/"))
}

func (s *Service) checkType(r Ref, typ string) error {
	types, noun := []string{mounts.TransitMount}, "secrets engine"
	if r.isAuth() {
		types, noun = s.auth.Types(), "auth method"
	}
	want := types[len(types)-1]
	if len(types) > 1 {
		want = strings.Join(types[:len(types)-1], ", ") + " or " + want
	}
	switch {
	case slices.Contains(types, typ):
		return nil
	case r.isAuth() && typ == mounts.TransitMount:
		return errs.Errorf(errs.Unsupported, "transit is a secrets engine, not an auth method: enable it at sys/mounts/PATH")
	case slices.Contains(s.auth.Types(), typ):
		return errs.Errorf(errs.Unsupported, "%s is an auth method, not a secrets engine: enable it at sys/auth/PATH", typ)
	case typ == "" && strings.HasPrefix(r.Path, "tune/"):
		return errs.Errorf(errs.BadRequest, "backend type must be specified as a string; to tune a mount, put its path first: sys/%s/PATH/tune", r.Kind)
	case typ == "":
		return errs.Errorf(errs.BadRequest, "backend type must be specified as a string: use %s", want)
	}
	return errs.Errorf(errs.Unsupported, "the %s %s is not supported: only %s can be enabled", noun, stateerr.Quote(gate.Scrub(typ)), want)
}

// checkFree checks that a mount can be put at path. moving is that mount, or nil for a new one.
func checkFree(c *node.Call, path string, moving *mounts.Mount) error {
	if gate.LooksSecret(path + "/") {
		return errs.Errorf(errs.BadRequest, "the mount's path looks like a token or a share, and would be visible to anyone who can list mounts")
	}
	if err := mountpath.Check(path); err != nil {
		if at := strings.IndexFunc(path, func(r rune) bool { return r <= ' ' || r > '~' }); at >= 0 {
			return errs.Errorf(errs.BadRequest, "%v; character %d is %U", err, at+1, []rune(path[at:])[0])
		}
		return errs.Errorf(errs.BadRequest, "%v", err)
	}
	except := ""
	if moving != nil {
		except = moving.UUID
	}
	there := c.View.Mounts().InTheWay(path+"/", except)
	if there != nil && (moving == nil || !c.View.MountGivesWay(there, path+"/")) {
		if there.Path != path+"/" {
			return fmt.Errorf("%w: one mount can't be inside another, so choose a different path", inUse(there))
		}
		return inUse(there)
	}
	return nil
}

// Tune changes a mount's settings. It requires the update capability, and sudo for a change below sys/auth.
//
// Errors: errs.NoMount, errs.BadRequest, errs.Unsupported, errs.ClusterLevel.
func (s *Service) Tune(ctx context.Context, c *node.Call, r Ref, req wire.MountSettings) error {
	return s.write(ctx, c, "sys/mounts/write", policy.Update, r, func(a *gate.Admission) (state.Command, error) {
		old := find(c, r)
		if old == nil {
			return nil, missing(c, r)
		}
		m := *old
		switch err := applySettings(c, a, &m, &req, &wire.EnableMountRequest{}); {
		case err != nil || sameSettings(old, &m):
			return nil, err
		case old == system:
			return nil, errs.Errorf(errs.Unsupported, "sys/ is built in and cannot be tuned")
		}
		return &state.PutMount{Mount: m, Basis: stored.BasedOn(old)}, nil
	})
}
