package kmstest

import (
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/profile"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// Issuer creates an issuer with one profile, "access", given as JSON. An empty alg selects the
// default algorithm.
func (n *Node) Issuer(name, alg, profile string) {
	n.T.Helper()
	url := "https://" + name + ".example"
	if _, err := n.JWT.WriteIssuer(n.T.Context(), n.RootCall("jwt/issuers/"+name), name, wire.IssuerRequest{Issuer: wire.StringOf(url), Alg: wire.StringOf(alg)}); err != nil {
		n.T.Fatal(err)
	}
	n.Profile(name, "access", profile)
}

// Profile stores a profile given as JSON. It proposes the command directly, without a policy check
// or audit record.
func (n *Node) Profile(issuer, name, definition string) {
	n.T.Helper()
	p, err := profile.Parse([]byte(definition))
	if err != nil {
		n.T.Fatal(err)
	}
	r, err := p.Compile()
	if err != nil {
		n.T.Fatal(err)
	}
	canonical, err := p.Canonical()
	if err != nil {
		n.T.Fatal(err)
	}
	_, most := r.TTL()
	cmd := &issuerstate.PutProfile{Profile: issuerstate.Profile{Issuer: issuer, Name: name, Definition: canonical, MaxTTL: most, MaxNBF: r.MaxNBF()}}
	if _, err := n.Core.Proposer.Propose(n.T.Context(), random.ProposalID(), cmd); err != nil {
		n.T.Fatal(err)
	}
}

// StartRotation starts rotating an issuer's key and returns the new key version, which is not
// active yet.
func (n *Node) StartRotation(issuer string) *keystate.KeyVersion {
	n.T.Helper()
	plan, err := n.JWT.RotateIssuer(n.T.Context(), n.RootCall("jwt/rotate/"+issuer), issuer, wire.RotateIssuerRequest{})
	if err != nil || plan.PendingVersion == 0 {
		n.T.Fatal(plan, err)
	}
	return n.Core.Replica.View().Version(n.MountUUID(), issuer, uint32(plan.PendingVersion))
}

// Subject returns a request for a JWT with subject s and audience "api://orders".
func Subject(s string) jwt.SignRequest {
	return jwt.SignRequest{Subject: &s, Audience: []string{"api://orders"}}
}

// Issue issues a JWT with the profile "access".
func (n *Node) Issue(issuer string, req jwt.SignRequest) (jwt.SignResult, error) {
	out, err := n.JWT.Sign(n.RootCall("jwt/sign/"+issuer+"/access"), issuer, "access", []jwt.SignRequest{req}, nil, false)
	if err != nil {
		return jwt.SignResult{}, err
	}
	return out[0], nil
}

// MustIssue returns a JWT for the subject sub, issued with the profile "access".
func (n *Node) MustIssue(issuer, sub string) string {
	n.T.Helper()
	got, err := n.Issue(issuer, Subject(sub))
	if err != nil {
		n.T.Fatal(err)
	}
	return string(got.Token)
}

// Nested issues a JWT for the subject "user:1". It is meant for profiles that produce nested
// (signed, then encrypted) JWTs.
func (n *Node) Nested(issuer, profile string) (jwt.SignResult, error) {
	out, err := n.JWT.Sign(n.RootCall("jwt/sign/"+issuer+"/"+profile), issuer, profile, []jwt.SignRequest{Subject("user:1")}, nil, false)
	if err != nil {
		return jwt.SignResult{}, err
	}
	return out[0], nil
}

// MustNest is like Nested, but returns only the token and fails the test on error.
func (n *Node) MustNest(issuer, profile string) string {
	n.T.Helper()
	out, err := n.Nested(issuer, profile)
	if err != nil {
		n.T.Fatal(err)
	}
	return string(out.Token)
}

// Introspect introspects a token of the issuer "acme" and returns the JSON response.
func (n *Node) Introspect(c *node.Call, token, audience string) string {
	n.T.Helper()
	out, err := n.JWT.Introspect(c, "acme", jwt.Form{Token: token, Audience: audience})
	if err != nil {
		n.T.Fatal(err)
	}
	return string(out)
}
