package kubeauth

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth/internal/field"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keysource"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/stored"
)

// ReadConfig returns the mount's settings, without the reviewer's token. The caller needs the read
// capability. Error: errs.NotFound.
func (s *Service) ReadConfig(c *node.Call) (out *wire.KubernetesConfigData, err error) {
	err = s.Method.ReadConfig(c, "config", "config/read", policy.Read, func(config *authstate.ExternalConfig) error {
		if config == nil {
			return errs.NotFound
		}
		out = describeConfig(config.Kubernetes)
		return nil
	})
	return out, err
}

func describeConfig(k *authstate.KubernetesConfig) *wire.KubernetesConfigData {
	return &wire.KubernetesConfigData{
		KubernetesHost: k.Host, KubernetesCACert: k.CA, TokenReviewerJWTSet: len(k.Reviewer) != 0, PEMKeys: k.Keys,
		Issuer: k.Issuer, DisableIssValidation: !k.CheckIssuer, DisableLocalCAJWT: k.NoLocal,
	}
}

// WriteConfig replaces the mount's settings, so a stored reviewer's token never follows a new host. It does
// not ask the API server. The caller needs the update capability. Errors: errs.BadRequest, errs.Unsupported.
func (s *Service) WriteConfig(ctx context.Context, c *node.Call, req wire.KubernetesConfigRequest) error {
	return s.Method.WriteConfig(ctx, c, "config", "config/write", policy.Update, func(a *gate.Admission, config *authstate.ExternalConfig) error {
		if req.UseAnnotationsAsAliasMetadata.Value {
			return errs.InField("use_annotations_as_alias_metadata", errs.Errorf(errs.Unsupported, "Signet has no entity aliases: leave use_annotations_as_alias_metadata false"))
		}
		k := &authstate.KubernetesConfig{
			Host: strings.TrimSpace(req.KubernetesHost.Value), CA: req.KubernetesCACert.Value, Keys: req.PEMKeys, Issuer: strings.TrimSpace(req.Issuer.Value),
			CheckIssuer: req.DisableIssValidation.Set && !req.DisableIssValidation.Value, NoLocal: req.DisableLocalCAJWT.Value,
		}
		if reviewer := savedtext.JWT(req.TokenReviewerJWT.Reveal()); reviewer != "" {
			k.Reviewer = stored.Secret(reviewer)
		}
		if err := cmp.Or(s.checkConfig(c, k), checkReviewer(c, string(k.Reviewer))); err != nil {
			return err
		}
		k.CA = savedtext.Storable(k.CA)
		k.Keys = keysource.StorableKeys(k.Keys)
		a.Note("host", k.Host)
		s.warnOfConfig(c, config.Kubernetes, k)
		config.Kubernetes = k
		return nil
	})
}

func (s *Service) checkConfig(c *node.Call, k *authstate.KubernetesConfig) error {
	if k.Host == "" {
		return field.Errorf("kubernetes_host", "no host provided: set kubernetes_host to the URL of the API server, "+
			"such as https://kubernetes.default.svc from inside the cluster")
	}
	if err := s.policy.CheckURL(k.Host); err != nil {
		return field.Errorf("kubernetes_host", "kubernetes_host: %v", err)
	}
	switch {
	case strings.ContainsAny(k.Host, "?#"):
		return field.Errorf("kubernetes_host", "kubernetes_host: the URL must not have a query or a fragment")
	case gate.LooksSecret(k.Host) || gate.LooksSecret(k.Issuer):
		return errs.Errorf(errs.BadRequest, "kubernetes_host or issuer looks like a token, and would be visible to anyone who can read the settings")
	}
	cl := s.newCluster(k)
	if cl.err != nil {
		return field.Errorf("pem_keys", "%v", cl.err)
	}
	if _, err := cl.client(k.CA); err != nil {
		return field.Errorf("kubernetes_ca_cert", "kubernetes_ca_cert: %v; the certificate-authority-data of a kubeconfig must be decoded from base64", err)
	}
	return cmp.Or(
		keysource.CheckPEM(c, "pem_keys", k.Keys...),
		keysource.CheckPEM(c, "kubernetes_ca_cert", k.CA),
	)
}

// warnOfConfig warns of settings with which logins are likely to fail. old may be nil.
func (s *Service) warnOfConfig(c *node.Call, old, k *authstate.KubernetesConfig) {
	if k.Issuer != "" && !k.CheckIssuer {
		c.WarnMinor("issuer has no effect unless disable_iss_validation is false")
	}
	if k.Issuer == "" && k.CheckIssuer { // as Terraform sends it by default
		c.WarnMinor("disable_iss_validation = false has no effect without issuer; the API server accepts only its own issuers")
	}
	if _, by := s.credentials(k, c.OutsideNow()); by.kind == byCaller {
		severity := errs.Minor
		if old != nil && len(old.Reviewer) != 0 { // a write that was meant to change one field
			severity = errs.Normal
		}
		c.WarnAs(severity, "the mount now has no token_reviewer_jwt, and this node has no Pod token for that host, so "+callerNeeds)
	}
}

func formatDate(d jose.Date) string { return time.Unix(d.Unix(), 0).UTC().Format(time.RFC3339) }
