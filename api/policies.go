package api

import (
	"net/http"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
)

func readPolicy(rq *request, _ *nothing) (*wire.PolicyData, error) {
	name := rq.vars["policy"]
	text, err := rq.s.kms.Auth.ReadPolicy(rq.call, name)
	return &wire.PolicyData{Name: name, Policy: text}, err
}

func writePolicy(rq *request, in *wire.PolicyRequest) (nothing, error) {
	text := policyText(in.Policy.Value)
	err := rq.s.kms.Auth.WritePolicy(rq.context(), rq.call, rq.vars["policy"], text)
	if err == nil {
		rq.call.WarnMinor(auth.RuleWarnings(text, rq.flawOfRule)...)
		if escapedRule.MatchString(text) {
			rq.call.WarnMinor(`a rule after \n is part of a comment and does nothing: send a line break in its place`)
		}
	}
	return nothing{}, err
}

// Handlers for sys/policy, Vault's legacy form of sys/policies/acl.

func listPoliciesLegacy(rq *request, _ *nothing) (*wire.OlderPolicyNames, error) {
	names, err := rq.s.kms.Auth.ListPolicies(rq.call)
	return &wire.OlderPolicyNames{Keys: names, Policies: names}, err
}

func readPolicyLegacy(rq *request, _ *nothing) (*wire.OlderPolicyData, error) {
	p, err := readPolicy(rq, nil)
	return &wire.OlderPolicyData{Name: p.Name, Rules: p.Policy, Policy: p.Policy}, err
}

func writePolicyLegacy(rq *request, in *wire.OlderPolicyRequest) (nothing, error) {
	switch {
	case !in.Policy.Set:
		in.Policy = in.Rules
	case in.Rules.Set && in.Rules != in.Policy:
		err := errs.New(http.StatusBadRequest, wire.BadRequest, "'rules' is the older name of 'policy', and their values differ: send only one")
		return nothing{}, err
	}
	return writePolicy(rq, &wire.PolicyRequest{Policy: in.Policy})
}

// checkPolicy returns a PolicyCheckData, or a PolicyTextData if the request has only a policy text.
func checkPolicy(rq *request, in *wire.PolicyCheckRequest) (any, error) {
	q := auth.PolicyCheck{Path: in.Path, Policies: in.Policies, DraftOf: in.DraftOf}
	in.Policy.Value = policyText(in.Policy.Value)
	q.Capabilities = append(append(q.Capabilities, in.Capability...), in.Capabilities...)
	alone := in.Path == "" && len(q.Capabilities) == 0 && in.Policies == nil && in.Token.IsZero() && !in.Accessor.Set && in.DraftOf == ""
	if in.Policy.Set && alone {
		rules, err := rq.s.kms.Auth.CheckPolicyText(rq.call, in.Policy.Value)
		if err == nil {
			rq.call.Warn(auth.RuleWarnings(in.Policy.Value, rq.flawOfRule)...)
		}
		return &wire.PolicyTextData{Valid: true, Rules: rules}, err
	}
	if in.Policy.Set {
		q.Text = &in.Policy.Value
	}
	if !in.Token.IsZero() {
		q.Tokens = append(q.Tokens, auth.TokenRef{Token: kms.TokenFrom(in.Token.Reveal())})
	}
	if in.Accessor.Set {
		q.Tokens = append(q.Tokens, byAccessor(in.Accessor.Value))
	}
	e, err := rq.s.kms.Auth.CheckPolicy(rq.call, q)
	if err != nil {
		return nil, err
	}
	if in.Policy.Set {
		rq.call.Warn(auth.RuleWarnings(in.Policy.Value, rq.flawOfRule)...)
	}
	out := &wire.PolicyCheckData{
		Allowed: e.Allowed, Path: e.Path, Capabilities: e.Capabilities.Strings(), Reason: e.Reason, More: e.More, Hints: e.Hints,
	}
	if e.Need != 0 {
		out.Needed = e.Need.Strings()
	}
	if e.Rule.Policy != "" {
		out.Rule = &wire.PolicyRule{Policy: e.Rule.Policy, Path: e.Rule.Pattern, Capabilities: e.Rule.Capabilities.Strings()}
	}
	for _, o := range e.Others {
		rule := wire.PolicyRule{Policy: o.Policy, Path: o.Pattern, Capabilities: o.Capabilities.Strings()}
		out.Others = append(out.Others, wire.PolicyOther{PolicyRule: rule, Why: o.Why})
	}
	return out, nil
}

func capabilitiesSelf(rq *request, in *wire.CapabilitiesRequest) (wire.Capabilities, error) {
	return capabilitiesOf(rq, auth.TokenRef{Self: true}, in.Path, in.Paths)
}

func capabilities(rq *request, in *wire.TokenCapabilitiesRequest) (wire.Capabilities, error) {
	return capabilitiesOf(rq, auth.TokenRef{Token: kms.TokenFrom(in.Token.Reveal())}, in.Path, in.Paths)
}

func capabilitiesAccessor(rq *request, in *wire.AccessorCapabilitiesRequest) (wire.Capabilities, error) {
	return capabilitiesOf(rq, byAccessor(in.Accessor.Value), in.Path, in.Paths)
}

func capabilitiesOf(rq *request, ref auth.TokenRef, path, paths []string) (wire.Capabilities, error) {
	paths = append(append([]string(nil), path...), paths...)
	caps, err := rq.s.kms.Auth.Capabilities(rq.call, ref, paths)
	if err != nil {
		return nil, err
	}
	out := wire.Capabilities(caps)
	if len(paths) == 1 {
		out[wire.CapabilitiesMember] = caps[paths[0]]
	}
	return out, nil
}
