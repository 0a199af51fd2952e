package jwtauth

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth/external"
	"github.com/signet-kms/signet/kms/auth/internal/field"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// maxBoundClaims limits bound_claims, in bytes of JSON, and with it the work of a login.
const maxBoundClaims = 64 << 10

// ReadRole describes a role. Error: errs.NotFound.
func (s *Service) ReadRole(c *node.Call, name string) (*wire.JWTRoleData, error) {
	role, err := s.Method.ReadRole(c, name)
	if err != nil {
		return nil, err
	}
	out := describe(role)
	if len(role.JWT.Claims) != 0 {
		err = out.BoundClaims.UnmarshalJSON(role.JWT.Claims)
	}
	return out, err
}

// describe returns a role's response data without bound_claims.
func describe(role *authstate.ExternalRole) *wire.JWTRoleData {
	r := role.JWT
	out := &wire.JWTRoleData{
		TokenSettingsData: external.Describe(role), RoleType: roleType(r), UserClaim: r.UserClaim, UserClaimJSONPointer: r.UserClaimPointer,
		BoundAudiences: r.Audiences, BoundSubject: r.Subject, BoundClaimsType: "string", ClaimMappings: r.Mappings, GroupsClaim: r.GroupsClaim,
		ClockSkewLeeway: r.ClockSkew, ExpirationLeeway: r.ExpirationLeeway, NotBeforeLeeway: r.NotBeforeLeeway,
		AllowedRedirectURIs: r.RedirectURIs, OIDCScopes: r.Scopes, MaxAge: r.MaxAge, AudienceClaim: r.AudienceClaim,
	}
	if r.Glob {
		out.BoundClaimsType = "glob"
	}
	return out
}

func roleType(r *authstate.JWTRule) string {
	if r.OIDC {
		return "oidc"
	}
	return "jwt"
}

// WriteRole creates or updates a role. As in Vault, a new role's type is oidc unless the request names one.
func (s *Service) WriteRole(ctx context.Context, c *node.Call, name string, req wire.JWTRoleRequest) error {
	return s.Method.WriteRole(ctx, c, name, req.TokenSettings, bindings, func(a *gate.Admission, m *mounts.Mount, role *authstate.ExternalRole) error {
		r := authstate.JWTRule{OIDC: true}
		if role.JWT != nil {
			r = *role.JWT
		}
		if err := change(&r, &req); err != nil {
			return err
		}
		compiled := compile(&r)
		if err := cmp.Or(compiled.err, checkRule(&r, compiled), checkMappings(r.Mappings), checkRedirectURIs(r.RedirectURIs)); err != nil {
			return err
		}
		c.Warn(warningsOf(&r, compiled)...)
		a.Note("role_type", roleType(&r))
		if role.JWT != nil {
			field.WarnOfEmptied(c, timeLimits(role.JWT), timeLimits(&r))
		}
		role.JWT = &r
		if config := c.View.ExternalConfig(m); config != nil {
			warnOfIssuers(c, config.JWT, role)
			s.warnOfSharedRedirectURI(c, config.JWT, &r)
		}
		return nil
	})
}

// bindings implements external.Bindings.
func bindings(role *authstate.ExternalRole) []external.Binding {
	r := role.JWT
	all := []external.Binding{{Name: "role_type", Values: []string{roleType(r)}}}
	all = append(all, external.Binding{Name: "audience_claim", Values: []string{cmp.Or(r.AudienceClaim, "aud")}})
	all = append(all, external.Declared[wire.JWTRoleRequest](describe(role), false)...)
	for _, b := range compile(r).bounds {
		values := b.texts
		for _, literal := range b.literals { // true and "true" admit different tokens
			values = append(values, literal+" (not a string)")
		}
		all = append(all, external.Binding{Name: "bound_claims." + b.claim, Values: values, Glob: r.Glob})
	}
	return all
}

// warnOfPublicIssuer warns of each role that admits the jobs of every customer of a public CI service.
func warnOfPublicIssuer(c *node.Call, config *authstate.JWTConfig, roles ...*authstate.ExternalRole) {
	issuer, _, _ := strings.Cut(cmp.Or(config.Issuer, config.DiscoveryURL), "/.well-known/")
	owners := map[string][]string{
		"https://token.actions.githubusercontent.com": {"repository_id", "sub", "repository", "repository_owner", "repository_owner_id", "workflow_ref", "enterprise", "enterprise_id"},
		"https://gitlab.com":                          {"project_id", "sub", "project_path", "namespace_id", "namespace_path", "job_project_id", "job_project_path", "job_namespace_id", "job_namespace_path"},
	}[strings.TrimSuffix(issuer, "/")]
	for _, role := range roles {
		r := role.JWT
		if owners == nil || r.OIDC || r.Subject != "" {
			continue
		}
		anyOwner := func(text string) bool {
			return r.Glob && strings.HasPrefix(strings.TrimPrefix(strings.TrimPrefix(text, "repo:"), "project_path:"), "*")
		}
		if !slices.ContainsFunc(compile(r).bounds, func(b bound) bool {
			return slices.Contains(owners, strings.TrimPrefix(b.claim, "/")) && !slices.ContainsFunc(b.texts, anyOwner)
		}) {
			c.Warnf("the role %s isn't restricted to a repository, project, owner, or subject, and anybody can get "+
				"tokens from %s: add %s to 'bound_claims'", role.ShortName(), issuer, owners[0])
		}
	}
}

// change applies the fields that the request has.
func change(r *authstate.JWTRule, req *wire.JWTRoleRequest) (err error) {
	for to, from := range map[*string]wire.String{
		&r.UserClaim: req.UserClaim, &r.Subject: req.BoundSubject, &r.GroupsClaim: req.GroupsClaim, &r.AudienceClaim: req.AudienceClaim,
	} {
		if from.Set {
			*to = from.Value
		}
	}
	for to, from := range map[*[]string]wire.StringList{&r.Audiences: req.BoundAudiences, &r.RedirectURIs: req.AllowedRedirectURIs, &r.Scopes: req.OIDCScopes} {
		if from != nil {
			*to = from
		}
	}
	for to, from := range map[*int64]wire.Leeway{&r.ClockSkew: req.ClockSkewLeeway, &r.ExpirationLeeway: req.ExpirationLeeway, &r.NotBeforeLeeway: req.NotBeforeLeeway} {
		if from.Set {
			if *to = int64(field.WholeSeconds(from.Value.Abs()) / time.Second); from.Value < 0 {
				*to = -*to
			}
		}
	}
	field.SetBool(&r.UserClaimPointer, req.UserClaimJSONPointer, true)
	if req.ClaimMappings != nil {
		r.Mappings = req.ClaimMappings
	}
	if req.BoundClaims != nil {
		if r.Claims, err = json.Marshal(req.BoundClaims, json.Deterministic(true)); err != nil || len(r.Claims) > maxBoundClaims {
			return field.Errorf("bound_claims", "'bound_claims' is limited to %d KiB of JSON", maxBoundClaims>>10)
		}
	}
	if req.VerboseOIDCLogging.Value {
		return field.Errorf("verbose_oidc_logging", "'verbose_oidc_logging' isn't supported, because it would log "+
			"tokens; to see why a login was denied, read its audit record")
	}
	return cmp.Or(
		choose(&r.OIDC, "role_type", req.RoleType, "jwt", "oidc"), choose(&r.Glob, "bound_claims_type", req.BoundClaimsType, "string", "glob"),
		field.SetSeconds(&r.MaxAge, "max_age", req.MaxAge),
	)
}

// choose sets *to to whether the field has the second of its two values. An empty field changes nothing.
func choose(to *bool, name string, from wire.String, no, yes string) error {
	switch from.Value {
	case "":
	case no, yes:
		*to = from.Value == yes
	default:
		return field.Errorf(name, "invalid '%s': must be %s or %s", name, no, yes)
	}
	return nil
}

func checkRule(r *authstate.JWTRule, compiled *rule) error {
	switch {
	case r.UserClaim == "":
		return field.Errorf("user_claim", "a user claim must be defined on the role: set 'user_claim', for example to sub")
	case r.UserClaimPointer && !strings.HasPrefix(r.UserClaim, "/"):
		return field.Errorf("user_claim", "with 'user_claim_json_pointer', 'user_claim' must begin with a slash")
	case slices.Contains(r.Audiences, ""):
		return field.Errorf("bound_audiences", "'bound_audiences' has an empty item")
	case r.OIDC && len(r.RedirectURIs) == 0:
		return field.Errorf("allowed_redirect_uris", "'allowed_redirect_uris' must be set if 'role_type' is 'oidc' "+
			"or unspecified; for CI jobs and other services, set role_type=jwt")
	case r.OIDC && r.AudienceClaim != "":
		return field.Errorf("audience_claim", "'audience_claim' requires role_type=jwt, because an ID token always names its client in aud")
	case !r.OIDC && len(r.Audiences) == 0:
		return field.Errorf("bound_audiences", "'bound_audiences' is required: without it, a token that was issued "+
			"for any other service could log in")
	case !r.OIDC && !compiled.narrows(r):
		return field.Errorf("bound_claims", "the role needs 'bound_subject', or an entry in 'bound_claims' that not every token matches: "+
			"at an issuer such as GitHub, anybody can get a token with any audience")
	}
	return jwt.CheckAudienceClaim(r.AudienceClaim)
}

func checkMappings(mappings map[string]string) error {
	keys := slices.Sorted(maps.Values(mappings))
	for i, key := range keys {
		switch {
		case key == roleKey || key == authstate.LoginRole:
			return field.Errorf("claim_mappings", "metadata key %q is reserved and may not be a mapping destination", key)
		case key == "" || gate.LooksSecret(key):
			return field.Errorf("claim_mappings", "'claim_mappings' has a metadata key that is empty or looks like a token")
		case i > 0 && key == keys[i-1]:
			return field.Errorf("claim_mappings", "multiple keys are mapped to metadata key %.100q", key)
		case i+1 >= field.MaxMeta:
			return field.Errorf("claim_mappings", "'claim_mappings' is limited to %d entries", field.MaxMeta-1)
		}
	}
	return nil
}

func checkRedirectURIs(uris []string) error {
	for i, text := range uris {
		if u, err := url.Parse(text); err != nil || !u.IsAbs() || u.Opaque != "" && u.Scheme != "urn" || strings.ContainsAny(text, "#*") {
			return field.Errorf("allowed_redirect_uris", "item %d of 'allowed_redirect_uris' must be a whole URL without a fragment or wildcard, such as http://localhost:8250/oidc/callback", i+1)
		}
	}
	return nil
}

// warningsOf names the settings that have no effect, or another one than they seem to have.
func warningsOf(r *authstate.JWTRule, compiled *rule) (warnings []string) {
	for _, b := range compiled.bounds {
		switch {
		case slices.Contains(b.texts, ""):
			warnings = append(warnings, fmt.Sprintf("'bound_claims': %.100q has an empty value, which matches only "+
				"an empty claim; check for an unset variable", b.claim))
		case slices.ContainsFunc(b.texts, func(text string) bool { return strings.Contains(text, ",") && !strings.Contains(text, "=") }): // a distinguished name has both
			warnings = append(warnings, fmt.Sprintf("'bound_claims': %.100q has one value with a comma in it; for several, give a list, or repeat --bound-claim", b.claim))
		}
	}
	for _, w := range []struct {
		applies bool
		text    string
	}{
		{r.GroupsClaim != "", "'groups_claim' has no effect, since Signet has no groups; match the group in " +
			"'bound_claims', and set the policies on the role"},
		{r.OIDC && !compiled.narrows(r), "the role accepts everybody who can log in to this client at the provider; " +
			"restrict it with 'bound_claims' or 'bound_subject'"},
		{!r.OIDC && (len(r.RedirectURIs) != 0 || len(r.Scopes) != 0 || r.MaxAge != 0), "'allowed_redirect_uris', 'oidc_scopes' and 'max_age' have no effect on a role of the type jwt"},
		{r.OIDC && (r.ExpirationLeeway != 0 || r.NotBeforeLeeway != 0), "'expiration_leeway' and 'not_before_leeway' have no effect on a role of the type oidc"},
		{!r.Glob && slices.ContainsFunc(compiled.bounds, bound.hasStar), "a * in 'bound_claims' is not a wildcard " +
			"unless 'bound_claims_type' is glob"},
		{strings.Contains(r.Subject, "*"), "a * in 'bound_subject' is not a wildcard; for a pattern, bind sub in " +
			"'bound_claims', and set 'bound_claims_type' to glob"},
		{!r.UserClaimPointer && strings.HasPrefix(r.UserClaim, "/"), "'user_claim' is treated as a claim name, not " +
			"a JSON pointer, unless 'user_claim_json_pointer' is true"},
	} {
		if w.applies {
			warnings = append(warnings, w.text)
		}
	}
	return warnings
}

// timeLimits returns a rule's limits on times. Its bindings have their own warning.
func timeLimits(r *authstate.JWTRule) field.Limits {
	return field.Limits{
		"max_age":           r.MaxAge != 0,
		"clock_skew_leeway": r.ClockSkew != 0,
		"expiration_leeway": r.ExpirationLeeway != 0,
		"not_before_leeway": r.NotBeforeLeeway != 0,
	}
}
