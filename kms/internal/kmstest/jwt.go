package kmstest

import (
	"bytes"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/jose"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stored"
)

// RecordsOf are the records of one request.
func (n *Node) RecordsOf(c *node.Call) []audit.Record {
	n.T.Helper()
	var out []audit.Record
	err := audit.Read(bytes.NewReader(n.AuditLog()), func(_ []byte, p audit.Parsed) error {
		if p.Truncated {
			n.T.Errorf("cut: %+v", p)
		}
		if p.RequestID == c.RequestID {
			out = append(out, p.Record)
		}
		return nil
	})
	if err != nil {
		n.T.Fatal(err)
	}
	return out
}

func (n *Node) Nested(issuer, profile string) (jwt.IssuedJWT, error) {
	out, err := n.JWT.Sign(n.RootCall("jwt/sign/"+issuer+"/"+profile), issuer, profile, []jwt.JWTRequest{Subject("user:1")}, nil, false)
	if err != nil {
		return jwt.IssuedJWT{}, err
	}
	return out[0], nil
}

func (n *Node) MustNest(issuer, profile string) string {
	n.T.Helper()
	out, err := n.Nested(issuer, profile)
	if err != nil {
		n.T.Fatal(err)
	}
	return string(out.Token)
}

// Latest is the latest version of a transit key.
func (n *Node) Latest(key string) *stored.KeyVersion {
	st := n.Core.Replica.View()
	k := st.Key(n.MountUUID(), key)
	return st.Version(k.Mount, k.Name, k.Latest)
}

func (n *Node) MustIssue(issuer, sub string) string {
	n.T.Helper()
	got, err := n.Jwt(issuer, Subject(sub))
	if err != nil {
		n.T.Fatal(err)
	}
	return string(got.Token)
}

func (n *Node) Introspect(c *node.Call, token, audience string) string {
	n.T.Helper()
	out, err := n.JWT.Introspect(c, "acme", jwt.Form{Token: token, Audience: audience})
	if err != nil {
		n.T.Fatal(err)
	}
	return string(out)
}

// Issuer makes an issuer with one profile, "access".
func (n *Node) Issuer(name, alg, profile string) {
	n.T.Helper()
	url := "https://" + name + ".example"
	if _, err := n.JWT.WriteIssuer(n.T.Context(), n.RootCall("jwt/issuers/"+name), name, wire.IssuerRequest{Issuer: wire.StringOf(url), Alg: wire.StringOf(alg)}); err != nil {
		n.T.Fatal(err)
	}
	n.Profile(name, "access", profile)
}

func (n *Node) Profile(issuer, name, definition string) {
	n.T.Helper()
	p, err := jose.ParseProfile([]byte(definition))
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
	cmd := &state.PutProfile{Profile: stored.Profile{Issuer: issuer, Name: name, Definition: canonical, MaxTTL: most, MaxNBF: r.MaxNBF()}}
	if _, err := n.Core.Proposer.Propose(n.T.Context(), random.ProposalID(), cmd); err != nil {
		n.T.Fatal(err)
	}
}

func (n *Node) Jwt(issuer string, req jwt.JWTRequest) (jwt.IssuedJWT, error) {
	out, err := n.JWT.Sign(n.RootCall("jwt/sign/"+issuer+"/access"), issuer, "access", []jwt.JWTRequest{req}, nil, false)
	if err != nil {
		return jwt.IssuedJWT{}, err
	}
	return out[0], nil
}

func Subject(s string) jwt.JWTRequest {
	return jwt.JWTRequest{Subject: &s, Audience: []string{"api://orders"}}
}
