package auth

import (
	"context"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth/internal/field"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// Role is what the roles of all methods have in common: the settings of the tokens that a login
// yields. Lifetimes are in seconds, and 0 sets no limit.
type Role struct {
	Name        string   // see mounts.Mount.RoleName
	Application string   // the application that owns the tokens, or ""
	Policies    []string // as the operator wrote them
	NoDefault   bool     // the tokens do not get the policy "default"
	TokenType   string
	TokenCIDRs  []string // addresses that may use the tokens; empty allows all
	Uses        int64

	TTL, MaxTTL, ExplicitMax, Period int64
}

// RoleRequest holds the fields of a request that change a [Role].
type RoleRequest struct {
	Application, TokenType           wire.String
	Policies, TokenCIDRs             wire.StringList
	NoDefault                        wire.Bool
	Uses                             wire.Int
	TTL, MaxTTL, ExplicitMax, Period wire.Duration
}

// ChangeRole applies a request to a role of the mount m, and notes the result in the audit record.
// The method stores the role.
//
// Errors: errs.BadRequest, errs.Unsupported, errs.ClusterLevel.
func (s *Service) ChangeRole(ctx context.Context, c *node.Call, a *gate.Admission, m *mounts.Mount, r *Role, req RoleRequest) error {
	oldPeriod := r.Period
	if err := errs.First(r.apply(c, &req), r.checkBatch(c)); err != nil {
		return err
	}
	if r.TokenType == authstate.BatchType {
		if err := checkBatchLevel(ctx, s, c); err != nil {
			return err
		}
	}
	a.Record.Fields["role_policies"], a.Record.Fields["application"] = strings.Join(r.Policies, ", "), r.Application
	longest := LongestTTL(m)
	if period := clock.Seconds(r.Period); period > longest && r.Period != oldPeriod {
		return errs.Errorf(errs.BadRequest, "token_period must be at most %s, not %s; tune the max_lease_ttl of %s to allow more", longest, period, m.Name())
	}
	if clock.Seconds(r.MaxTTL) > longest {
		c.Warnf("token_max_ttl exceeds the longest lifetime of %s; tokens are capped at that", longest)
	}
	c.WarnMinor(r.lifetimeWarnings(m)...)
	r.warnOfMountType(c, m)
	warnOfTokenType(c, r.TokenType)
	return nil
}

func (r *Role) apply(c *node.Call, req *RoleRequest) error {
	if req.Application.Set {
		if req.Application.Value != "" && c.View.Application(req.Application.Value) == nil {
			return errs.Errorf(errs.BadRequest, "application: %s does not exist; create it first", stateerr.Quote(req.Application.Value))
		}
		r.Application = req.Application.Value
	}
	if req.Policies != nil {
		policies, err := loginPolicies("token_policies", req.Policies)
		if err != nil {
			return err
		}
		c.WarnMinor(missingPolicies(c, policies)...)
		// Preserve the case of policy names, as Vault does, because Terraform compares them with
		// its configuration. A login converts them to lower case.
		r.Policies, err = field.CanonicalList(req.Policies, func(name string) (string, error) { return strings.TrimSpace(name), nil })
		if err != nil {
			return errs.Errorf(errs.BadRequest, "token_policies: %v", err)
		}
	}
	field.SetBool(&r.NoDefault, req.NoDefault, true)
	err := errs.First(
		setTokenType(&r.TokenType, req.TokenType),
		field.SetBounds(&r.TokenCIDRs, "token_bound_cidrs", req.TokenCIDRs),
		field.SetSeconds(&r.TTL, "token_ttl", req.TTL),
		field.SetSeconds(&r.MaxTTL, "token_max_ttl", req.MaxTTL),
		field.SetSeconds(&r.ExplicitMax, "token_explicit_max_ttl", req.ExplicitMax),
		field.SetSeconds(&r.Period, "token_period", req.Period),
		field.SetUses(&r.Uses, "token_num_uses", req.Uses),
	)
	if err == nil && r.MaxTTL != 0 && r.TTL > r.MaxTTL {
		return errs.Errorf(errs.BadRequest, "token_ttl should not be greater than token_max_ttl: %s is more than %s", clock.Seconds(r.TTL), clock.Seconds(r.MaxTTL))
	}
	return err
}

// checkBatch refuses a role whose settings contradict its type. Like Vault, it turns default-batch
// into batch, because a login cannot ask for a type.
func (r *Role) checkBatch(c *node.Call) error {
	const text = "'token_type' cannot be 'batch' or 'default_batch' when set to generate %s"
	switch {
	case !authstate.NamesBatch(r.TokenType):
	case r.Period != 0:
		return errs.Errorf(errs.BadRequest, text, "periodic tokens")
	case r.Uses != 0:
		return errs.Errorf(errs.BadRequest, text, "tokens with limited use count")
	case r.TokenType == authstate.DefaultBatch:
		r.TokenType = authstate.BatchType
		c.Warn("default-batch has no useful meaning; adjusting to batch")
	}
	return nil
}

// LoginPolicies returns the sorted policies of the role's tokens, including its application's.
func (r *Role) LoginPolicies(c *node.Call) []string {
	return r.rules().LoginPolicies(c.View.Application(r.Application))
}

// rules returns the record with which the state machine decides a login's policies and type of token.
func (r *Role) rules() *authstate.AppRole {
	return &authstate.AppRole{Policies: r.Policies, NoDefault: r.NoDefault, TokenType: r.TokenType}
}

// setTokenType sets a role's token_type, if the request has one.
func setTokenType(to *string, from wire.String) error {
	switch {
	case !from.Set:
	case from.Value == "" || from.Value == "default":
		*to = ""
	case from.Value == authstate.ServiceType || from.Value == authstate.DefaultService || authstate.NamesBatch(from.Value):
		*to = from.Value
	default:
		return errs.Errorf(errs.Unsupported, "invalid 'token_type' value %s: use service, batch, default-service or default-batch", stateerr.Quote(gate.Scrub(from.Value)))
	}
	return nil
}

// warnOfTokenType warns that a role's token_type is not stored until every node has been upgraded.
func warnOfTokenType(c *node.Call, typ string) {
	if typ != "" && c.View.Membership.Level < asWrittenLevel {
		c.WarnMinor("token_type is not stored until every node is upgraded; tokens are service tokens regardless")
	}
}
