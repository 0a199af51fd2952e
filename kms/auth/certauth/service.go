package certauth

import (
	"context"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/external"
	"github.com/signet-kms/signet/kms/auth/internal/derived"
	"github.com/signet-kms/signet/kms/auth/internal/field"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// Service implements auth.Method and auth.Renewer. It is safe for concurrent use.
type Service struct {
	*external.Method

	anchors derived.Cache[authstate.CertRule, anchors]
	revoked derived.Cache[authstate.CertConfig, revocations]
}

// New returns the method for a node.
func New(n *node.Node, logins *auth.Service) *Service {
	return &Service{Method: external.New(n, logins, mounts.CertMount, "certs", history{})}
}

// settingsOf returns a copy of a mount's settings, or the defaults if none were written.
func settingsOf(config *authstate.ExternalConfig) authstate.CertConfig {
	if config == nil || config.Cert == nil {
		return authstate.CertConfig{}
	}
	return *config.Cert
}

// ReadConfig returns the mount's settings. The caller needs the read capability.
func (s *Service) ReadConfig(c *node.Call) (out wire.CertConfigData, err error) {
	err = s.Method.ReadConfig(c, "config", "config/read", policy.Read, func(config *authstate.ExternalConfig) error {
		out = describeConfig(config)
		return nil
	})
	return out, err
}

// WriteConfig changes the mount's settings. The caller needs the update capability.
func (s *Service) WriteConfig(ctx context.Context, c *node.Call, req wire.CertConfigRequest) error {
	return s.Method.WriteConfig(ctx, c, "config", "config/write", policy.Update, func(_ *gate.Admission, config *authstate.ExternalConfig) error {
		settings := settingsOf(config)
		field.SetBool(&settings.NoBinding, req.DisableBinding, true)
		config.Cert = &settings
		return nil
	})
}

func describeConfig(config *authstate.ExternalConfig) wire.CertConfigData {
	return wire.CertConfigData{DisableBinding: settingsOf(config).NoBinding}
}
