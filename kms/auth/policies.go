package auth

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// olderPolicies is where Vault had the policies before sys/policies/acl. Its rules are its
// own, as in Vault, and reading it lists; those of the newer path hold too: see policy.Caller.
const olderPolicies = "sys/policy"

// WritePolicy stores a policy under a name. It needs update. Errors:
// errs.BadPolicy with the place, errs.PolicyProtected for root.
func (s *Service) WritePolicy(ctx context.Context, c *node.Call, name, text string) error {
	if err := s.canonicalPolicy(c, name); err != nil {
		return err
	}
	_, err := s.node.Write(ctx, c, node.Operation{Name: "sys/policy/write", Need: policy.Update}, func(a *gate.Admission) (state.Command, error) {
		if err := policy.ValidName(name); err != nil {
			return nil, err
		}
		if gate.LooksSecret(name) {
			return nil, errs.Errorf(errs.BadPolicy, "the policy's name looks like a token or a share, and names are shown to everybody who may list them")
		}
		a.Record.Fields = map[string]string{"policy": name, "text": s.node.Hash(gate.HashPolicy, name, []byte(text))}
		if strings.TrimSpace(text) == "" {
			return nil, fmt.Errorf("%w: 'policy' is missing or empty", errs.BadRequest)
		}
		parsed, err := policy.Parse(name, text)
		if err != nil {
			return nil, err
		}
		if c.View.Membership.Level < asWrittenLevel {
			if text, err = policyForOlderNodes(c, parsed, text); err != nil {
				return nil, err
			}
		}
		return &state.PutPolicy{Policy: stored.Policy{Name: name, Text: text}}, nil
	})
	return err
}

// asWrittenLevel is the feature level from which on policies and roles are stored as written.
const asWrittenLevel = 2

// policyForOlderNodes returns a policy in the plain form that nodes below asWrittenLevel read:
// they know fewer forms, and refuse every token with a policy that they cannot read. Error:
// errs.ClusterLevel if that form is too long for any node to read.
func policyForOlderNodes(c *node.Call, p *policy.Policy, written string) (string, error) {
	plain := p.String()
	if len(plain) > policy.MaxText {
		return "", errs.Errorf(errs.ClusterLevel, "in the form that nodes of the previous release read, this policy is longer than %d bytes; write it at such a node, split it, or upgrade every node first", policy.MaxText)
	}
	if plain != written {
		c.MinorWarnings = append(c.MinorWarnings, "the rules are stored without comments and layout; to keep those, write the policy again when every node is upgraded")
	}
	return plain, nil
}

// HasRules reports whether a text is a policy as it stands, and has rules.
func HasRules(text string) bool {
	p, err := policy.Parse("policy", text)
	return err == nil && len(p.Paths()) > 0
}

// PolicyPath returns the path of a request, without /v1/, with the one spelling of a policy's
// name: see policy.CanonicalName. A transport asks for it before anything else looks at the
// path, so that no other spelling gets past a rule or a limit. What may be a token or a share
// in the wrong place stays as it is: in lower case nobody would know it, and it would be recorded.
func PolicyPath(path string) string {
	for _, above := range []string{"sys/policies/acl/", olderPolicies + "/"} {
		name, ok := strings.CutPrefix(path, above)
		if !ok || gate.LooksSecret(name) {
			continue
		}
		if canonical, err := policy.CanonicalName(name); err == nil {
			return above + canonical
		}
	}
	return path
}

// canonicalPolicy refuses every spelling of a policy's name but the one it is
// stored under. Policy was asked, or will be, about the path as it came: taking
// another spelling for the same policy would walk around a rule that denies it.
func (s *Service) canonicalPolicy(c *node.Call, name string) error {
	canonical, err := policy.CanonicalName(name)
	if err == nil && canonical != name {
		err = errs.Errorf(errs.BadPolicy, "policy names are lower case and without spaces: use %s", stateerr.Quote(canonical))
	}
	if err = translate.Error(err); err != nil {
		s.node.Reject(c.Origin, c, err)
	}
	return err
}

// ReadPolicy returns a policy's text as written. It needs read. Root has none.
func (s *Service) ReadPolicy(c *node.Call, name string) (text string, err error) {
	if err := s.canonicalPolicy(c, name); err != nil {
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

// ListPolicies returns the names of all policies, root included. It needs list, or read for
// a GET of olderPolicies.
func (s *Service) ListPolicies(c *node.Call) ([]string, error) {
	need := policy.List
	if c.Path == olderPolicies && c.Method == http.MethodGet {
		need = policy.Read
	}
	var names []string
	err := s.node.Read(c, node.Operation{Name: "sys/policy/list", Need: need}, func(*gate.Admission) error {
		names = append(c.View.PolicyNames(), policy.RootName)
		return nil
	})
	return names, err
}

// DeletePolicy removes a policy; one that does not exist is no error. It needs
// delete. Errors: errs.PolicyProtected for root and default.
func (s *Service) DeletePolicy(ctx context.Context, c *node.Call, name string) error {
	if err := s.canonicalPolicy(c, name); err != nil {
		return err
	}
	_, err := s.node.Write(ctx, c, node.Operation{Name: "sys/policy/delete", Need: policy.Delete}, func(a *gate.Admission) (state.Command, error) {
		if err := policy.Deletable(name); err != nil {
			return nil, err
		}
		a.Record.Fields = map[string]string{"policy": name}
		return &state.DeletePolicy{Name: name}, nil
	})
	return err
}
