package transit

import (
	"fmt"
	"reflect"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/approval"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// loginSettings decide who can log in as an approver.
type loginSettings struct {
	config *authstate.JWTConfig
	role   *authstate.JWTRule
}

func (l *loginSettings) trust() string { return authstate.LoginTrust(l.config, l.role) }

// currentLogin returns the settings that a login to the role would use now. m may be nil.
func currentLogin(st *state.State, m *mounts.Mount, roleName string) (*loginSettings, error) {
	if m == nil || st.ExternalConfig(m) == nil || st.ExternalConfig(m).JWT == nil {
		return nil, errs.Invalid("auth_mount", "must be the path of an oidc or jwt auth method that is configured")
	}
	config, role := st.ExternalConfig(m).JWT, st.ExternalRole(m.RoleName(roleName))
	switch issuers := config.PairIssuers(); {
	case role == nil:
		return nil, errs.Invalid("role", "must be the exact name of a role at %s", m.Name())
	case role.YieldsBatch(m):
		return nil, errs.Invalid("role", "issues batch tokens, which can't approve; set its token_type to service")
	case len(issuers) > 1:
		return nil, errs.Invalid("auth_mount", "trusts several issuers, whose users could have the same name; "+
			"use an auth method with one issuer")
	case len(issuers) == 1:
		config = config.For(issuers[0])
	}
	return &loginSettings{config, role.JWT}, nil
}

// trustedLogin returns the settings that r trusts. It returns nil if r is nil, or if the settings have changed.
func trustedLogin(st *state.State, r *approval.Rule) *loginSettings {
	if r != nil {
		if l, err := currentLogin(st, st.Mounts().Live(r.AuthMount), r.Role); err == nil && l.trust() == r.Trust {
			return l
		}
	}
	return nil
}

// describe returns every setting that is part of the hash, has an effect, and is set.
func (l *loginSettings) describe() map[string]string {
	c, r := l.config, l.role
	all := map[string]any{
		"bound_issuer": c.Issuer, "oidc_discovery_url": c.DiscoveryURL, "oidc_discovery_ca_pem": c.DiscoveryCA,
		"jwt_validation_pubkeys": c.Keys, "jwt_supported_algs": c.Algs, "oidc_client_id": c.ClientID,
		"role_type": "jwt", "user_claim": r.UserClaim, "user_claim_json_pointer": r.UserClaimPointer,
		"bound_audiences": r.Audiences, "audience_claim": r.AudienceClaim, "bound_subject": r.Subject,
		"bound_claims": string(r.Claims), "claim_mappings": r.Mappings, "groups_claim": r.GroupsClaim,
		"clock_skew_leeway": r.ClockSkew, "expiration_leeway": r.ExpirationLeeway, "not_before_leeway": r.NotBeforeLeeway,
		"allowed_redirect_uris": r.RedirectURIs, "oidc_scopes": r.Scopes, "max_age": r.MaxAge,
	}
	if r.OIDC {
		all["role_type"] = "oidc"
	}
	if r.Glob {
		all["bound_claims_type"] = "glob"
	}
	for i, set := range c.JWKS {
		prefix := ""
		if c.Pairs {
			prefix = fmt.Sprintf("jwks_pairs.%d.", i)
		}
		all[prefix+"jwks_url"], all[prefix+"jwks_ca_pem"] = set.URL, set.CA
	}
	out := map[string]string{}
	for name, value := range all {
		if reflect.ValueOf(value).IsZero() {
			continue
		}
		text, ok := value.(string)
		if !ok {
			encoded, _ := json.Marshal(value, json.Deterministic(true)) // the values came from JSON
			text = string(encoded)
		}
		out[name] = text
	}
	return out
}
