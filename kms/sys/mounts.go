package sys

import (
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/stored"
)

// MountKind names one of Vault's mount tables by its path below sys/.
type MountKind string

// The kinds of mount.
const (
	Engines      MountKind = "mounts"
	AuthMethods  MountKind = "auth"
	AuditDevices MountKind = "audit"
)

// MountInfo describes a mount.
type MountInfo struct{ *stored.Mount }

// mountsOf returns the built-in mounts of the given kind. For Engines, it adds the mounts stored in
// the replicated state. Mounts cannot be added or removed yet.
func mountsOf(c *node.Call, kind MountKind) []MountInfo {
	switch kind {
	case AuthMethods:
		return []MountInfo{
			{&stored.Mount{Path: "approle/", Type: "approle", Description: "logins of machines", Accessor: "auth_approle_0"}},
			{&stored.Mount{Path: "token/", Type: "token", Description: "tokens", Accessor: "auth_token_0"}},
		}
	case AuditDevices:
		return []MountInfo{{&stored.Mount{Path: "file/", Type: "file", Description: "the audit log, which the configuration places"}}}
	}
	mounts := []MountInfo{{&stored.Mount{Path: "sys/", Type: "system", Description: "the server itself", Accessor: "system_0"}}}
	c.View.Mounts(func(m *stored.Mount) { mounts = append(mounts, MountInfo{m}) })
	return mounts
}

// Mounts lists the mounts of a kind. It requires the read capability, and sudo for audit devices.
func (s *Service) Mounts(c *node.Call, kind MountKind) ([]MountInfo, error) {
	var mounts []MountInfo
	need := policy.Read
	if kind == AuditDevices {
		need |= policy.Sudo
	}
	err := s.node.Read(c, node.Operation{Name: "sys/mounts", Need: need}, func(*gate.Admission) error {
		mounts = mountsOf(c, kind)
		return nil
	})
	return mounts, err
}

// Mount describes the mount at a path such as "transit", or returns errs.NoMount. It requires the
// read capability.
func (s *Service) Mount(c *node.Call, kind MountKind, path string) (MountInfo, error) {
	var found MountInfo
	err := s.node.Read(c, node.Operation{Name: "sys/mounts", Need: policy.Read}, func(*gate.Admission) error {
		m, exists := mountAt(c, kind, path)
		if found = m; !exists {
			return noMountError(kind, path)
		}
		return nil
	})
	return found, err
}

// noMountError returns errs.NoMount with Vault's wording.
func noMountError(kind MountKind, path string) error {
	noun := map[MountKind]string{Engines: "secret engine mount", AuthMethods: "auth engine", AuditDevices: "audit device"}[kind]
	return errs.Errorf(errs.NoMount, "No %s at %s/", noun, gate.Scrub(path))
}

func mountAt(c *node.Call, kind MountKind, path string) (m MountInfo, exists bool) {
	mounts := mountsOf(c, kind)
	if i := slices.IndexFunc(mounts, func(m MountInfo) bool { return m.Path == path+"/" }); i >= 0 {
		return mounts[i], true
	}
	return MountInfo{}, false
}

// Enable requires the update capability, and always fails because mounts are fixed. For an existing
// mount it returns Vault's "already in use" message, which setup scripts treat as success.
//
// Errors: errs.BadRequest, errs.Unsupported.
func (s *Service) Enable(c *node.Call, kind MountKind, path string) error {
	return s.node.Read(c, node.Operation{Name: "sys/mounts/write", Need: policy.Update}, func(*gate.Admission) error {
		switch _, exists := mountAt(c, kind, path); {
		case exists && kind == AuditDevices:
			return errs.Errorf(errs.BadRequest, "path already in use: %s/ is the audit log, which is always on", path)
		case exists:
			return errs.Errorf(errs.BadRequest, "path is already in use at %s/", path)
		}
		var paths []string
		for _, m := range mountsOf(c, kind) {
			paths = append(paths, m.Path)
		}
		return errs.Errorf(errs.Unsupported, "new mounts cannot be enabled yet; the existing mounts are %s", strings.Join(paths, ", "))
	})
}

// Disable returns errs.Unsupported for an existing mount, and succeeds if nothing is mounted at
// path. It requires the delete capability.
func (s *Service) Disable(c *node.Call, kind MountKind, path string) error {
	return s.node.Read(c, node.Operation{Name: "sys/mounts/delete", Need: policy.Delete}, func(*gate.Admission) error {
		builtIn := kind == Engines && (path == "jwt" || path == "identity" || path == "auth") // these paths are served although the mount table omits them
		if _, exists := mountAt(c, kind, path); exists || builtIn {
			return errs.Errorf(errs.Unsupported, "%s/ is built in and cannot be disabled", path)
		}
		return nil
	})
}

// Tune changes nothing, because mount settings are fixed. It succeeds only if req matches the
// current settings. It requires the update capability.
//
// Errors: errs.NoMount, errs.Unsupported.
func (s *Service) Tune(c *node.Call, kind MountKind, path string, req wire.MountTuneRequest) error {
	return s.node.Read(c, node.Operation{Name: "sys/mounts/write", Need: policy.Update}, func(*gate.Admission) error {
		switch m, exists := mountAt(c, kind, path); {
		case !exists:
			return noMountError(kind, path)
		case req.Description.Set && req.Description.Value != m.Description,
			req.DefaultLeaseTTL.Value != 0 && req.DefaultLeaseTTL.Value != auth.DefaultTTL,
			req.MaxLeaseTTL.Value != 0 && req.MaxLeaseTTL.Value != auth.MaxTTL:
			return errs.Errorf(errs.Unsupported, "mounts cannot be tuned yet; set token lifetimes on roles")
		}
		return nil
	})
}
