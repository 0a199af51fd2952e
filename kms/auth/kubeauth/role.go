package kubeauth

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth/external"
	"github.com/signet-kms/signet/kms/auth/internal/field"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// maxText limits a role's audience and its selector, in bytes.
const maxText = 4 << 10

// Values of alias_name_source. Signet has no aliases, and keeps the setting only to read it back.
const (
	aliasByUID  = "serviceaccount_uid"
	aliasByName = "serviceaccount_name"
)

// ReadRole describes a role. The caller needs the read capability. Error: errs.NotFound.
func (s *Service) ReadRole(c *node.Call, name string) (*wire.KubernetesRoleData, error) {
	role, err := s.Method.ReadRole(c, name)
	if err != nil {
		return nil, err
	}
	return describe(role), nil
}

func describe(role *authstate.ExternalRole) *wire.KubernetesRoleData {
	r := role.Kubernetes
	return &wire.KubernetesRoleData{
		TokenSettingsData: external.Describe(role), BoundServiceAccountNames: r.Names, BoundServiceAccountNamespaces: r.Namespaces,
		BoundServiceAccountNamespaceSelector: r.NamespaceSelector, Audience: r.Audience, AliasNameSource: cmp.Or(r.AliasNameSource, aliasByUID),
	}
}

// WriteRole creates or updates a role; see [external.Method.WriteRole]. Error: errs.BadRequest.
func (s *Service) WriteRole(ctx context.Context, c *node.Call, name string, req wire.KubernetesRoleRequest) error {
	return s.Method.WriteRole(ctx, c, name, req.TokenSettings, bindings, func(_ *gate.Admission, _ *mounts.Mount, role *authstate.ExternalRole) error {
		var r authstate.KubernetesRule
		if role.Kubernetes != nil {
			r = *role.Kubernetes
		}
		if req.Audience.Set {
			r.Audience = strings.TrimSpace(req.Audience.Value)
		}
		if req.BoundServiceAccountNamespaceSelector.Set {
			r.NamespaceSelector = req.BoundServiceAccountNamespaceSelector.Value
		}
		r.AliasNameSource = cmp.Or(strings.TrimSpace(req.AliasNameSource.Value), r.AliasNameSource)
		if err := cmp.Or(
			field.SetPatterns(&r.Names, "bound_service_account_names", req.BoundServiceAccountNames),
			field.SetPatterns(&r.Namespaces, "bound_service_account_namespaces", req.BoundServiceAccountNamespaces),
		); err != nil {
			return err
		}
		if slices.ContainsFunc(slices.Concat(r.Names, r.Namespaces), func(name string) bool { return strings.ContainsAny(name, ":/ ") }) {
			c.Warn("an entry with a colon, a slash or a space matches nothing: put service account names and " +
				"namespaces in their separate lists")
		}
		role.Kubernetes = &r
		return checkRule(&r)
	})
}

// bindings implements external.Bindings. A selector admits further namespaces, so it counts as one of them.
func bindings(role *authstate.ExternalRole) []external.Binding {
	data := describe(role)
	if selector := role.Kubernetes.NamespaceSelector; selector != "" {
		data.BoundServiceAccountNamespaces = append(slices.Clone(data.BoundServiceAccountNamespaces), selector)
	}
	audience := external.Binding{Name: "audience", Values: []string{data.Audience}}
	return append([]external.Binding{audience}, external.Declared[wire.KubernetesRoleRequest](data, true)...)
}

func checkRule(r *authstate.KubernetesRule) error {
	switch {
	case len(r.Names) == 0:
		return field.Errorf("bound_service_account_names", `"bound_service_account_names" can not be empty`)
	case len(r.Namespaces) == 0 && r.NamespaceSelector == "":
		return field.Errorf("bound_service_account_namespaces", `"bound_service_account_namespaces" can not be empty if "bound_service_account_namespace_selector" is not set`)
	case len(r.Names) > 1 && slices.Contains(r.Names, "*"), len(r.Namespaces) > 1 && slices.Contains(r.Namespaces, "*"):
		return errs.Errorf(errs.BadRequest, `can not mix "*" with values`)
	case r.Audience == "":
		return field.Errorf("audience", "audience is required, or any service that gets a Pod's token could log in with it. "+
			"Set audience=signet, and give the Pod a projected serviceAccountToken with that audience (for Vault Agent, name its file in token_path). "+
			"To accept a Pod's default token, set the API server's own audience: the issuer in kubectl get --raw /.well-known/openid-configuration")
	case len(r.Audience) > maxText || len(r.NamespaceSelector) > maxText:
		return errs.Errorf(errs.BadRequest, "audience and bound_service_account_namespace_selector are limited to %d bytes each", maxText)
	case gate.LooksSecret(r.Audience) || gate.LooksSecret(r.NamespaceSelector):
		return errs.Errorf(errs.BadRequest, "audience or the selector looks like a token, and would be visible to anyone who can read the role")
	case !slices.Contains([]string{"", aliasByUID, aliasByName}, r.AliasNameSource):
		return field.Errorf("alias_name_source", "invalid alias_name_source, must be one of: %s, %s", aliasByUID, aliasByName)
	case r.NamespaceSelector == "":
		return nil
	}
	if _, err := parseSelector(r.NamespaceSelector); err != nil {
		return field.Errorf("bound_service_account_namespace_selector", `invalid "bound_service_account_namespace_selector" configured: %v`, err)
	}
	return nil
}
