package kms

import (
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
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
type MountInfo struct{ *state.Mount }

// mounts are those that every cluster has, and the engines in the state. Nobody can add or
// remove any yet.
func (c *Call) mounts(kind MountKind) []MountInfo {
	switch kind {
	case AuthMethods:
		return []MountInfo{
			{&state.Mount{Path: "approle/", Type: "approle", Description: "logins of machines", Accessor: "auth_approle_0"}},
			{&state.Mount{Path: "token/", Type: "token", Description: "tokens", Accessor: "auth_token_0"}},
		}
	case AuditDevices:
		return []MountInfo{{&state.Mount{Path: "file/", Type: "file", Description: "the audit log, which the configuration places"}}}
	}
	mounts := []MountInfo{{&state.Mount{Path: "sys/", Type: "system", Description: "the server itself", Accessor: "system_0"}}}
	c.view.Mounts(func(m *state.Mount) { mounts = append(mounts, MountInfo{m}) })
	return mounts
}

// Mounts lists the mounts of a kind. It needs read, and sudo for the audit devices.
func (s *Service) Mounts(c *Call, kind MountKind) ([]MountInfo, error) {
	var mounts []MountInfo
	need := policy.Read
	if kind == AuditDevices {
		need |= policy.Sudo
	}
	err := s.act(c, verb{operation: "sys/mounts", need: need}, func(*gate.Admission) error {
		mounts = c.mounts(kind)
		return nil
	})
	return mounts, err
}

// Mount describes the mount at a path such as "transit". It needs read. Error: ErrNoMount.
func (s *Service) Mount(c *Call, kind MountKind, path string) (MountInfo, error) {
	var found MountInfo
	err := s.act(c, verb{operation: "sys/mounts", need: policy.Read}, func(*gate.Admission) error {
		m, there := c.mountAt(kind, path)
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
	return saying(ErrNoMount, "No %s at %s/", what, gate.Scrub(path))
}

func (c *Call) mountAt(kind MountKind, path string) (m MountInfo, there bool) {
	mounts := c.mounts(kind)
	if i := slices.IndexFunc(mounts, func(m MountInfo) bool { return m.Path == path+"/" }); i >= 0 {
		return mounts[i], true
	}
	return MountInfo{}, false
}

// Enable refuses to mount anything. Set-up scripts mount first, and take from the words that
// it was done before. It needs update. Errors: ErrBadRequest, ErrUnsupported.
func (s *Service) Enable(c *Call, kind MountKind, path string) error {
	return s.act(c, verb{operation: "sys/mounts/write", need: policy.Update}, func(*gate.Admission) error {
		switch _, there := c.mountAt(kind, path); {
		case there && kind == AuditDevices:
			return saying(ErrBadRequest, "path already in use: %s/ is the audit log, which is always on", path)
		case there:
			return saying(ErrBadRequest, "path is already in use at %s/", path)
		}
		var there []string
		for _, m := range c.mounts(kind) {
			there = append(there, m.Path)
		}
		return saying(ErrUnsupported, "nothing more can be enabled yet; there is %s", strings.Join(there, ", "))
	})
}

// Disable refuses to remove what is mounted, and is done where nothing is. It needs delete.
// Error: ErrUnsupported.
func (s *Service) Disable(c *Call, kind MountKind, path string) error {
	return s.act(c, verb{operation: "sys/mounts/delete", need: policy.Delete}, func(*gate.Admission) error {
		builtIn := kind == Engines && (path == "jwt" || path == "identity" || path == "auth") // served, and not listed
		if _, there := c.mountAt(kind, path); there || builtIn {
			return saying(ErrUnsupported, "%s/ is always there and cannot be disabled", path)
		}
		return nil
	})
}

// TuneRequest asks for settings of a mount.
type TuneRequest struct {
	Description *string
	TTL, MaxTTL time.Duration // 0 is the default
}

// Tune takes what is so already, and refuses to change a mount. It needs update. Errors:
// ErrNoMount, ErrUnsupported.
func (s *Service) Tune(c *Call, kind MountKind, path string, req TuneRequest) error {
	return s.act(c, verb{operation: "sys/mounts/write", need: policy.Update}, func(*gate.Admission) error {
		switch m, there := c.mountAt(kind, path); {
		case !there:
			return noMount(kind, path)
		case req.Description != nil && *req.Description != m.Description, req.TTL != 0 && req.TTL != MaxTTL, req.MaxTTL != 0 && req.MaxTTL != MaxTTL:
			return saying(ErrUnsupported, "mounts cannot be tuned yet; lifetimes of tokens are settings of roles")
		}
		return nil
	})
}
