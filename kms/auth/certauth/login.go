package certauth

import (
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/external"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// maxRoles is the most roles that a login without a name tries.
const maxRoles = 1000

// Refusals, with Vault's texts.
var (
	errNoCertificate = errs.Errorf(errs.LoginRefused, "client certificate must be supplied")
	errNoMatch       = errs.Errorf(errs.LoginRefused, "failed to match all constraints for this login certificate")
	errNameNeeded    = errs.Errorf(errs.LoginRefused, "name must be supplied: the mount has too many roles to try them all")
)

const notAsked = "the listener asks for no client certificate: it needs TLS with tls_request_client_cert = true, " +
	"or x_forwarded_for_client_cert_header for a request through a proxy"

// result is the outcome of one rule. err is nil if the certificate meets it.
type result struct {
	rule string
	err  error
}

// firstFailure returns the first result with an error, or nil.
func firstFailure(results []result) *result {
	if i := slices.IndexFunc(results, func(r result) bool { return r.err != nil }); i >= 0 {
		return &results[i]
	}
	return nil
}

// Login exchanges the call's client certificate for a token. Errors: errs.LoginRefused, and those of
// [external.Method.Login].
func (s *Service) Login(ctx context.Context, c *node.Call, req wire.CertLoginRequest) (credential.Token, auth.TokenInfo, error) {
	return s.Method.Login(ctx, c, "login", func(a *external.Attempt) *external.Identity {
		switch {
		case len(c.Certificates) != 0:
			return s.verify(a, req.Name.Value, c.Certificates)
		case c.CertificateAsked:
			a.Fail("client_certificate", errNoCertificate, "the client sent no certificate")
		default:
			a.Fail("listener", external.WithAdvice(errNoCertificate, notAsked), notAsked)
		}
		return nil
	})
}

// Explain reports what a login with the request's certificate would do; see [external.Method.Explain].
func (s *Service) Explain(_ context.Context, c *node.Call, req wire.ExplainLoginRequest) (*wire.LoginExplanation, error) {
	return s.Method.Explain(c, func(a *external.Attempt) *external.Identity {
		if !c.CertificateAsked {
			c.Warn("a real login over the same connection as this request would be denied, because " + notAsked)
		}
		presented, err := readCertificates(req.Certificate.Value)
		if err == nil {
			err = savedtext.CheckPEM([]byte(req.Certificate.Value))
		}
		if err != nil {
			a.Fail("client_certificate", errNoCertificate, "certificate: %v", err)
			return nil
		}
		return s.verify(a, req.Role.Value, presented)
	})
}

// verify is the method's [external.Verify]. Without a name it tries all roles.
func (s *Service) verify(a *external.Attempt, name string, presented []*x509.Certificate) *external.Identity {
	var roles []*authstate.ExternalRole
	if strings.TrimSpace(name) == "" {
		if roles = a.Call.View.ExternalRoles(a.Mount); len(roles) > maxRoles {
			a.Fail("role", errNameNeeded, "the login names no role, and the mount has more than %d", maxRoles)
			return nil
		}
	} else if a.UseRole(name, errNoMatch) {
		roles = append(roles, a.Role)
	} else {
		return nil
	}

	release, err := a.Call.CPU().Acquire()
	if err != nil {
		a.Abort(err)
		return nil
	}
	defer release()

	v := s.judge(a.Call, a.Config, roles, presented)
	if a.Role == nil {
		a.Role = v.role
	}
	for _, r := range v.results {
		if r.err != nil {
			a.Fail(r.rule, errNoMatch, "%v", r.err)
		} else {
			a.Pass(r.rule)
		}
	}
	if a.Failed() {
		return nil
	}
	// The anchor is in the role. The rest lets a renewal without binding judge the chain again.
	var proof []byte
	for _, cert := range v.chain[:max(1, len(v.chain)-1)] {
		proof = append(proof, cert.Raw...)
	}
	return &external.Identity{Name: displayName(a.Role), Meta: metadata(a.Role, presented[0]), Proof: func() []byte { return proof }}
}

// verdict is what the roles of a mount make of a certificate.
type verdict struct {
	role    *authstate.ExternalRole // the one that admits it, else the first that trusts it, else nil
	chain   []*x509.Certificate     // by which the role trusts it
	results []result
}

// judge finds the role that admits a client. As in Vault, those that pin its certificate come first, and
// the order of names decides among the rest.
func (s *Service) judge(c *node.Call, config *authstate.ExternalConfig, roles []*authstate.ExternalRole, presented []*x509.Certificate) verdict {
	now := c.OutsideNow()
	general := checkLeaf(presented, now)
	if firstFailure(general) != nil {
		return verdict{results: general}
	}
	found, revoked := s.findPaths(presented, roles, now), s.revocationsOf(config)
	var nearest verdict
	for _, pinning := range []bool{true, false} {
		for _, role := range roles {
			trusted := s.anchorsOf(role)
			if pinning != (trusted.pinned != nil) {
				continue
			}
			for _, chain := range found.to(trusted) {
				trust := []result{{rule: "certificate"}, {"crls", trusted.checkRevoked(chain, revoked, now)}}
				v := verdict{role, chain, slices.Concat(general, trust, checkConstraints(role.Cert, found.leaf))}
				if firstFailure(v.results) == nil && !role.Closed {
					return v
				}
				if nearest.role == nil {
					nearest = v
				}
			}
		}
	}
	if nearest.role != nil {
		return nearest
	}
	return verdict{results: append(general, result{"certificate", found.whyNot()})}
}

// metadata returns the metadata of a token: Vault's, and spiffe_id.
func metadata(role *authstate.ExternalRole, cert *x509.Certificate) map[string]string {
	withColons := func(id []byte) string { return strings.ReplaceAll(fmt.Sprintf("% x", id), " ", ":") }
	meta := map[string]string{
		"cert_name": role.ShortName(), "common_name": cert.Subject.CommonName, "serial_number": cert.SerialNumber.String(),
		"subject_key_id": withColons(cert.SubjectKeyId), "authority_key_id": withColons(cert.AuthorityKeyId),
	}
	// An X.509-SVID has exactly one URI. Of several, the role may have matched another.
	if len(cert.URIs) == 1 && cert.URIs[0].Scheme == "spiffe" {
		meta["spiffe_id"] = cert.URIs[0].String()
	}
	for _, oid := range role.Cert.MetadataExtensions {
		if der, ok := extension(cert, oid); ok {
			meta[strings.ReplaceAll(oid, ".", "-")] = textOf(der)
		}
	}
	return meta
}

// CheckRenewal implements auth.Renewer. The call must come with the certificate of the login, unless the
// mount has disable_binding. In both cases that certificate must still be able to log in to the role.
func (s *Service) CheckRenewal(_ context.Context, c *node.Call, m *mounts.Mount, t *authstate.Token) error {
	config, role := c.View.ExternalConfig(m), c.View.ExternalRole(m.RoleName(t.Meta[authstate.LoginRole]))
	chain, err := x509.ParseCertificates(t.Proof.Reveal())
	if err != nil || len(chain) == 0 {
		return errs.Errorf(errs.TokenNotRenewable, "the token can't be renewed because its login certificate wasn't "+
			"stored; log in again")
	}
	if !settingsOf(config).NoBinding {
		if len(c.Certificates) == 0 {
			return errs.Errorf(errs.TokenNotRenewable, "client certificate must be supplied: to renew this token, "+
				"present the certificate that you logged in with, unless %sconfig has disable_binding", m.Path)
		}
		if !chain[0].Equal(c.Certificates[0]) {
			return errs.Errorf(errs.TokenNotRenewable, "client identity during renewal not matching client identity used during login; log in with the new certificate")
		}
		chain = c.Certificates
	}

	release, err := c.CPU().Acquire()
	if err != nil {
		return err
	}
	defer release()

	failed := firstFailure(s.judge(c, config, []*authstate.ExternalRole{role}, chain).results)
	if failed == nil && role.Closed {
		failed = &result{rule: "closed"}
	}
	if failed != nil {
		return errs.Errorf(errs.TokenNotRenewable, "the certificate that you logged in with is no longer accepted: "+
			"it fails the rule %q", failed.rule)
	}
	return nil
}
