package mount

import (
	"cmp"
	"strings"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// List describes the mounts of a kind. It requires the read capability, and sudo for audit devices.
func (s *Service) List(c *node.Call, kind Kind) (wire.Mounts, error) {
	out, need := wire.Mounts{}, policy.Read
	if kind == AuditDevices {
		need |= policy.Sudo
	}
	err := s.node.Read(c, node.Operation{Name: "sys/mounts", Need: need}, func(*gate.Admission) error {
		if kind == AuditDevices {
			log := describe(auditLog)
			log.Path = auditLog.Path
			out[log.Path] = log
			s.devices.describe(out)
			return nil
		}
		for _, m := range append(c.View.Mounts().All(), system) {
			if path, isAuth := strings.CutPrefix(m.Path, "auth/"); m.Deleted == 0 && isAuth == (kind == AuthMethods) {
				out[path] = describe(m)
			}
		}
		return nil
	})
	return out, err
}

// ConsoleLogins lists the auth methods that have an OpenID client and whose operator has set
// listing_visibility to unauth. It needs no token, and is only counted in the audit log.
func (s *Service) ConsoleLogins(c *node.Call) (*wire.ConsoleLogins, error) {
	s.node.Count("sys/console/logins")
	out := &wire.ConsoleLogins{}
	for _, m := range c.View.Mounts().All() {
		config := c.View.ExternalConfig(m)
		if m.Deleted == 0 && config != nil && config.JWT != nil && config.JWT.ClientID != "" && reportedOf(m).Config.ListingVisibility == "unauth" {
			out.Methods = append(out.Methods, wire.ConsoleLogin{
				Mount: strings.TrimPrefix(m.Name(), "auth/"), Description: m.Description, NeedsRole: config.JWT.DefaultRole == "",
			})
		}
	}
	return out, s.node.Confirm(c)
}

// Read describes a mount. It requires the read capability. Error: errs.NoMount.
func (s *Service) Read(c *node.Call, r Ref) (out wire.Mount, err error) {
	err = s.node.Read(c, node.Operation{Name: "sys/mounts", Need: policy.Read}, func(*gate.Admission) error {
		m := find(c, r)
		if m == nil {
			return missing(c, r)
		}
		out = describe(m)
		return nil
	})
	return out, err
}

// Tuning is the response to a read of a mount's settings.
//
// The options are not in wire.MountTune, which programs compare with ==.
//
//settings:describe
type Tuning struct {
	wire.MountTune
	Options map[string]string `json:"options,omitempty"` // The options that were set, which have no effect.
}

// ReadTune is like Read, but returns only the settings, with the lifetimes that are in effect.
func (s *Service) ReadTune(c *node.Call, r Ref) (Tuning, error) {
	m, err := s.Read(c, r)
	out := Tuning{wire.MountTune{Description: m.Description, MountConfig: m.Config}, m.Options}
	out.DefaultLeaseTTL = cmp.Or(out.DefaultLeaseTTL, int64(auth.DefaultTTL.Seconds()))
	out.MaxLeaseTTL = cmp.Or(out.MaxLeaseTTL, int64(auth.MaxTTL.Seconds()))
	return out, err
}

func describe(m *mounts.Mount) wire.Mount {
	out := reportedOf(m)
	out.Type, out.Description, out.Accessor = m.Type, m.Description, m.Accessor
	if m.UUID != m.Type {
		out.UUID = m.UUID
	}
	out.Config.DefaultLeaseTTL, out.Config.MaxLeaseTTL = m.DefaultTTL, m.MaxTTL
	if strings.HasPrefix(m.Path, "auth/") {
		out.Config.TokenType = cmp.Or(m.TokenType, authstate.DefaultService)
	}
	return out
}

// reportedOf returns the settings that m stores only to report them.
func reportedOf(m *mounts.Mount) (out wire.Mount) {
	if len(m.Reported) != 0 {
		_ = json.Unmarshal(m.Reported, &out) // cannot fail: applySettings wrote it
	}
	return out
}
