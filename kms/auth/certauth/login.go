package certauth

import (
	"context"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/external"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/authstate"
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

// resultOf returns the check of a rule that the certificate meets if err is nil. Every such failure gives the client
// the same text, so that it learns nothing about roles or CRLs.
func resultOf(rule string, err error) external.Check {
	return external.Check{Rule: rule, Err: err, Told: errNoMatch}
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
	roles, ok := candidateRoles(a, name)
	if !ok {
		return nil
	}

	release, err := a.Call.CPU().Acquire()
	if err != nil {
		a.Abort(err)
		return nil
	}
	defer release()

	v := s.judge(a.Config, roles, presented, a.Call.OutsideNow())
	if a.Role == nil {
		a.Role = v.role
	}
	if !a.Report(v.checks...) {
		return nil
	}

	return &external.Identity{
		Name:  displayName(a.Role),
		Meta:  metadata(a.Role, presented[0]),
		Proof: func() []byte { return proofOf(v.chain) },
	}
}

// candidateRoles returns the named role, or all of the mount's roles if the name is blank. If it returns false, the
// attempt has failed.
func candidateRoles(a *external.Attempt, name string) ([]*authstate.ExternalRole, bool) {
	if strings.TrimSpace(name) != "" {
		if !a.UseRole(name, errNoMatch) {
			return nil, false
		}
		return []*authstate.ExternalRole{a.Role}, true
	}

	roles := a.Call.View.ExternalRoles(a.Mount)
	if len(roles) > maxRoles {
		a.Fail("role", errNameNeeded, "the login names no role, and the mount has more than %d", maxRoles)
		return nil, false
	}
	return roles, true
}

// verdict is the result of comparing a certificate with some roles.
type verdict struct {
	role   *authstate.ExternalRole // the one that accepts it, else the first that trusts it, else nil
	chain  []*x509.Certificate     // by which the role trusts it
	checks []external.Check
}

// judge finds the first role that trusts the certificate, isn't closed, and has no constraint that the certificate
// fails. No role accepts a chain that a CRL lists (invariant 11: anything that was revoked stays that way).
func (s *Service) judge(
	config *authstate.ExternalConfig, roles []*authstate.ExternalRole, presented []*x509.Certificate, now time.Time,
) verdict {
	leafChecks := checkLeaf(presented, now)
	if external.FirstFailure(leafChecks) != nil {
		return verdict{checks: leafChecks}
	}

	found := s.findPaths(presented, roles, now)
	revoked := s.revocationsOf(config)

	var nearest verdict
	for _, role := range s.pinningFirst(roles) {
		trusted := s.anchorsOf(role)
		for _, chain := range found.to(trusted) {
			trustChecks := []external.Check{
				external.Passed("certificate"),
				resultOf("crls", trusted.checkRevoked(chain, revoked, now)),
			}
			checks := slices.Concat(leafChecks, trustChecks, checkConstraints(role.Cert, found.leaf))

			v := verdict{role: role, chain: chain, checks: checks}
			if external.FirstFailure(checks) == nil && !role.Closed {
				return v
			}
			if nearest.role == nil {
				nearest = v
			}
		}
	}

	if nearest.role == nil {
		return verdict{checks: append(leafChecks, resultOf("certificate", found.whyNot()))}
	}
	return nearest
}

// pinningFirst returns the roles in the order in which a login tries them. As in Vault, those that pin a certificate
// come first, and each group stays in the order of its names.
func (s *Service) pinningFirst(roles []*authstate.ExternalRole) []*authstate.ExternalRole {
	var pinning, others []*authstate.ExternalRole
	for _, role := range roles {
		if s.anchorsOf(role).pinned != nil {
			pinning = append(pinning, role)
		} else {
			others = append(others, role)
		}
	}
	return append(pinning, others...)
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
