package auth

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// legacyPolicyPath is Vault's predecessor of sys/policies/acl. As in Vault, a GET on it lists the
// policies. Access is governed by ACL rules for this path and also by rules for the newer path: see
// policy.Caller.
const legacyPolicyPath = "sys/policy"

// WritePolicy stores a named policy. The caller needs the update capability. Errors: errs.BadPolicy
// with the position of the mistake, errs.PolicyProtected for root.
func (s *Service) WritePolicy(ctx context.Context, c *node.Call, name, text string) error {
	return s.writePolicy(ctx, c, name, text, false)
}

// CreatePolicy is like WritePolicy, but returns errs.BadRequest if the policy exists, or if a token, a role, or an
// application names it.
func (s *Service) CreatePolicy(ctx context.Context, c *node.Call, name, text string) error {
	return s.writePolicy(ctx, c, name, text, true)
}

func (s *Service) writePolicy(ctx context.Context, c *node.Call, name, text string, requireUnused bool) error {
	if err := s.requireCanonicalName(c, name); err != nil {
		return err
	}

	var warnings []string
	_, err := s.node.Write(ctx, c, node.Operation{Name: "sys/policy/write", Need: policy.Update}, func(a *gate.Admission) (state.Command, error) {
		if err := policy.ValidName(name); err != nil {
			return nil, errs.InField("name", err)
		}
		if gate.LooksSecret(name) {
			return nil, errs.InField("name", errs.Errorf(errs.BadPolicy, "the policy's name looks like a token or a share, and names are visible to anyone who can list them"))
		}
		a.Record.Fields = map[string]string{"policy": name, "text": s.node.Hash(gate.HashPolicy, name, []byte(text))}
		if strings.TrimSpace(text) == "" {
			return nil, errs.InField("policy", fmt.Errorf("%w: 'policy' is missing or empty", errs.BadRequest))
		}
		parsed, err := policy.Parse(name, text)
		if err != nil {
			return nil, errs.InField("policy", err)
		}
		if parsed.UsesWrapping() && c.View.Membership.Level < feature.ResponseWrapping { // older nodes would refuse every token with this policy
			return nil, errs.Errorf(errs.ClusterLevel, "min_wrapping_ttl and max_wrapping_ttl need feature level %d of the cluster; upgrade every node first", feature.ResponseWrapping)
		}
		if policy.HasJSONHeader(text) && c.View.Membership.Level < feature.PolicyJSONComments {
			return nil, errs.Errorf(errs.ClusterLevel, "a comment before a JSON policy needs feature level %d of the "+
				"cluster; remove everything before the first {, or upgrade every node first", feature.PolicyJSONComments)
		}
		if c.View.Membership.Level < feature.StoredAsWritten {
			if text, err = policyForOlderNodes(c, parsed, text); err != nil {
				return nil, err
			}
		}
		if warnings, err = checkPolicyHolders(c, name, requireUnused); err != nil {
			return nil, err
		}
		notePolicy(a, c.View.Policy(name), &authstate.Policy{Name: name, Text: text})
		return &authstate.PutPolicy{Policy: authstate.Policy{Name: name, Text: text}}, nil
	})
	if err == nil {
		c.WarnMinor(warnings...)
	}
	return err
}

// policyForOlderNodes rewrites a policy in the basic syntax that nodes below feature.StoredAsWritten
// understand. Those nodes would otherwise fail to parse the policy and reject every token that has
// it. Error: errs.ClusterLevel if the rewritten text exceeds policy.MaxText.
func policyForOlderNodes(c *node.Call, p *policy.Policy, written string) (string, error) {
	plain := p.String()
	if len(plain) > policy.MaxText {
		return "", errs.Errorf(errs.ClusterLevel, "the policy is longer than %d bytes after conversion for the cluster's older nodes; "+
			"split it, send it to an older node, or upgrade every node first", policy.MaxText)
	}
	if plain != written {
		c.WarnMinor("the policy was stored without comments and formatting, " +
			"because the cluster has older nodes; to keep them, write the policy again after every node is upgraded")
	}
	return plain, nil
}

// HasRules reports whether text parses as a policy with at least one rule.
func HasRules(text string) bool {
	p, err := policy.Parse("policy", text)
	return err == nil && len(p.Paths()) > 0
}

// PolicyPath normalizes the policy name in a request path. The path must not include the /v1/
// prefix. The HTTP layer calls PolicyPath before anything else sees the path, so that another
// spelling of the name cannot bypass an ACL rule or a rate limit.
//
// A name that looks like a token or an unseal share is left unchanged. If it were converted to
// lower case, redaction would miss it and it would reach the audit log.
func PolicyPath(path string) string {
	for _, prefix := range []string{"sys/policies/acl/", legacyPolicyPath + "/"} {
		name, ok := strings.CutPrefix(path, prefix)
		if !ok || gate.LooksSecret(name) {
			continue
		}
		if canonical, err := policy.CanonicalName(name); err == nil {
			return prefix + canonical
		}
	}
	return path
}

// requireCanonicalName rejects a policy name that is not in canonical form. The ACL check uses the
// path as received, so accepting another spelling would bypass a rule that denies access.
func (s *Service) requireCanonicalName(c *node.Call, name string) error {
	canonical, err := policy.CanonicalName(name)
	if err == nil && canonical != name {
		err = errs.Errorf(errs.BadPolicy, "policy names must be lower case, without spaces: use %s", stateerr.Quote(canonical))
	}
	if err = errs.InField("name", translate.Error(err)); err != nil {
		if strings.Contains(name, "/") { // no endpoint has such a path, and Vault's clients take the 404 of a read for "no such policy"
			err = errs.New(http.StatusNotFound, wire.UnsupportedPath, err.Error()+"; write a dash in place of each slash")
		}
		s.node.Reject(c.Origin, c, err)
	}
	return err
}

// ReadPolicy returns a policy's stored text. The root policy has no rules, so its text is only a
// comment. The caller needs the read capability.
func (s *Service) ReadPolicy(c *node.Call, name string) (text string, err error) {
	if err := s.requireCanonicalName(c, name); err != nil {
		return "", err
	}
	err = s.node.Read(c, node.Operation{Name: "sys/policy/read", Need: policy.Read}, func(*gate.Admission) error {
		if name == policy.RootName {
			text = "# The root policy is built in: it allows everything.\n"
			return nil
		}
		p := c.View.Policy(name)
		if p == nil {
			return errs.NotFound
		}
		text = p.Text
		return nil
	})
	return text, err
}

// ListPolicies returns the names of all policies, including root. The caller needs the list
// capability, or read for a GET of legacyPolicyPath.
func (s *Service) ListPolicies(c *node.Call) ([]string, error) {
	need := policy.List
	if c.Path == legacyPolicyPath && c.Method == http.MethodGet {
		need = policy.Read
	}
	var names []string
	err := s.node.Read(c, node.Operation{Name: "sys/policy/list", Need: need}, func(*gate.Admission) error {
		c.NoteMissing() // the creation of a policy does not wait for all nodes
		names = append(c.View.PolicyNames(), policy.RootName)
		return nil
	})
	return names, err
}

// DeletePolicy removes a policy, if it exists. The caller needs the delete capability. Error:
// errs.PolicyProtected for root and default.
func (s *Service) DeletePolicy(ctx context.Context, c *node.Call, name string) error {
	_, impossible := policy.CanonicalName(name)
	if impossible == nil {
		if err := s.requireCanonicalName(c, name); err != nil {
			return err
		}
	}
	_, err := s.node.Write(ctx, c, node.Operation{Name: "sys/policy/delete", Need: policy.Delete}, func(a *gate.Admission) (state.Command, error) {
		if impossible != nil {
			c.WarnMinor("nothing was deleted: a " + policy.ErrName.Error())
			return nil, nil
		}
		if err := policy.Deletable(name); err != nil {
			return nil, err
		}
		a.Record.Fields = map[string]string{"policy": name}
		c.WarnIfGone(c.View.Policy(name) == nil, "policy")
		notePolicy(a, c.View.Policy(name), nil)
		return &authstate.DeletePolicy{Name: name}, nil
	})
	return err
}
