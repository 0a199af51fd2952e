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

// MountKind is one of Vault's lists of what is mounted, by its path below sys/.
type MountKind string

// The kinds of mount.
const (
	Engines      MountKind = "mounts"
	AuthMethods  MountKind = "auth"
	AuditDevices MountKind = "audit"
)

// MountInfo describes a mount.
type MountInfo struct{ *stored.Mount }

// mountsOf are those that every cluster has, and the engines in the state. Nobody can add or
// remove any yet.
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

// Mounts lists the mounts of a kind. It needs read, and sudo for the audit devices.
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

// Mount describes the mount at a path such as "transit". It needs read. Error: errs.NoMount.
func (s *Service) Mount(c *node.Call, kind MountKind, path string) (MountInfo, error) {
	var found MountInfo
	err := s.node.Read(c, node.Operation{Name: "sys/mounts", Need: policy.Read}, func(*gate.Admission) error {
		m, there := mountAt(c, kind, path)
		if found = m; !there {
			return noMount(kind, path)
		}
		return nil
	})
	return found, err
}

// noMount is in Vault's words.
func noMount(kind MountKind, path string) error {
	what := map[MountKind]string{Engines: "secret engine mount", AuthMethods: "auth engine", AuditDevices: "audit device"}[kind]
	return errs.Errorf(errs.NoMount, "No %s at %s/", what, gate.Scrub(path))
}

func mountAt(c *node.Call, kind MountKind, path string) (m MountInfo, there bool) {
	mounts := mountsOf(c, kind)
	if i := slices.IndexFunc(mounts, func(m MountInfo) bool { return m.Path == path+"/" }); i >= 0 {
		return mounts[i], true
	}
	return MountInfo{}, false
}

// Enable refuses to mount anything. Set-up scripts mount first, and take from the words that
// it was done before. It needs update. Errors: errs.BadRequest, errs.Unsupported.
func (s *Service) Enable(c *node.Call, kind MountKind, path string) error {
	return s.node.Read(c, node.Operation{Name: "sys/mounts/write", Need: policy.Update}, func(*gate.Admission) error {
		switch _, there := mountAt(c, kind, path); {
		case there && kind == AuditDevices:
			return errs.Errorf(errs.BadRequest, "path already in use: %s/ is the audit log, which is always on", path)
		case there:
			return errs.Errorf(errs.BadRequest, "path is already in use at %s/", path)
		}
		var there []string
		for _, m := range mountsOf(c, kind) {
			there = append(there, m.Path)
		}
		return errs.Errorf(errs.Unsupported, "nothing more can be enabled yet; there is %s", strings.Join(there, ", "))
	})
}

// Disable refuses to remove what is mounted, and is done where nothing is. It needs delete.
// Error: errs.Unsupported.
func (s *Service) Disable(c *node.Call, kind MountKind, path string) error {
	return s.node.Read(c, node.Operation{Name: "sys/mounts/delete", Need: policy.Delete}, func(*gate.Admission) error {
		builtIn := kind == Engines && (path == "jwt" || path == "identity" || path == "auth") // served, and not listed
		if _, there := mountAt(c, kind, path); there || builtIn {
			return errs.Errorf(errs.Unsupported, "%s/ is always there and cannot be disabled", path)
		}
		return nil
	})
}

// Tune takes what is so already, and refuses to change a mount. It needs update. Errors:
// errs.NoMount, errs.Unsupported.
func (s *Service) Tune(c *node.Call, kind MountKind, path string, req wire.MountTuneRequest) error {
	return s.node.Read(c, node.Operation{Name: "sys/mounts/write", Need: policy.Update}, func(*gate.Admission) error {
		switch m, there := mountAt(c, kind, path); {
		case !there:
			return noMount(kind, path)
		case req.Description.Set && req.Description.Value != m.Description, req.DefaultLeaseTTL.Value != 0 && req.DefaultLeaseTTL.Value != auth.MaxTTL, req.MaxLeaseTTL.Value != 0 && req.MaxLeaseTTL.Value != auth.MaxTTL:
			return errs.Errorf(errs.Unsupported, "mounts cannot be tuned yet; lifetimes of tokens are settings of roles")
		}
		return nil
	})
}
