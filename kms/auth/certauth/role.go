package certauth

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth/external"
	"github.com/signet-kms/signet/kms/auth/internal/field"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keysource"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// Limits of a role's fields, in bytes.
const (
	maxBundle      = 64 << 10
	maxDisplayName = 256
)

// ReadRole describes a role. The caller needs the read capability. Error: errs.NotFound.
func (s *Service) ReadRole(c *node.Call, name string) (*wire.CertRoleData, error) {
	role, err := s.Method.ReadRole(c, name)
	if err != nil {
		return nil, err
	}
	return describe(role), nil
}

func describe(role *authstate.ExternalRole) *wire.CertRoleData {
	r, ocsp := role.Cert, ocspOf(role.Cert)
	return &wire.CertRoleData{
		TokenSettingsData: external.Describe(role), Certificate: r.Certificate, DisplayName: displayName(role),
		AllowedNames: r.Names, AllowedCommonNames: r.CommonNames, AllowedDNSSANs: r.DNSNames, AllowedEmailSANs: r.Emails, AllowedURISANs: r.URIs,
		AllowedOrganizationalUnits: r.OrganizationalUnits, AllowedOrganizations: r.Organizations,
		AllowedMetadataExtensions: r.MetadataExtensions, RequiredExtensions: r.RequiredExtensions,
		OCSPCACertificates: ocsp.CA, OCSPServersOverride: ocsp.Servers, OCSPFailOpen: ocsp.FailOpen,
		OCSPQueryAllServers: ocsp.QueryAll, OCSPMaxRetries: ocsp.MaxRetries, OCSPThisUpdateMaxAge: ocsp.MaxAge,
	}
}

func displayName(role *authstate.ExternalRole) string {
	return cmp.Or(role.Cert.DisplayName, role.ShortName())
}

// WriteRole creates or updates a role; see [external.Method.WriteRole]. Errors: errs.BadRequest, and
// errs.Unsupported for OCSP.
func (s *Service) WriteRole(ctx context.Context, c *node.Call, name string, req wire.CertRoleRequest) error {
	return s.Method.WriteRole(ctx, c, name, req.TokenSettings, bindings, func(_ *gate.Admission, m *mounts.Mount, role *authstate.ExternalRole) error {
		var r authstate.CertRule
		if role.Cert != nil {
			r = *role.Cert
		}
		if err := cmp.Or(changeOCSP(c, m, &r, &req), changeRule(&r, req)); err != nil {
			return err
		}
		trusted, err := readAnchors(r.Certificate)
		if err != nil {
			return field.Errorf("certificate", "failed to parse certificate: %v", err)
		}
		if err := keysource.CheckPEM(c, "certificate", req.Certificate.Value); err != nil {
			return err
		}
		if trusted.pinned != nil && !forClients(trusted.pinned) {
			return field.Errorf("certificate", "nonCA certificates should have TLS client authentication set as an extended key usage")
		}
		warnOfRule(c, &r, trusted, &req)
		role.Cert = &r
		return nil
	})
}

// bindings implements external.Bindings.
func bindings(role *authstate.ExternalRole) []external.Binding {
	all := []external.Binding{{Name: "certificate"}}
	trusted, _ := readAnchors(role.Cert.Certificate) // a write has checked it
	for _, cert := range append(trusted.cas, trusted.pinned) {
		if cert != nil {
			all[0].Values = append(all[0].Values, fmt.Sprintf("%s, SHA-256 %x", cert.Subject, sha256.Sum256(cert.Raw)))
		}
	}
	all = append(all, external.Declared[wire.CertRoleRequest](describe(role), true)...)
	for _, entry := range role.Cert.RequiredExtensions {
		required, _ := readRequirement(entry)
		all = append(all, external.Binding{Name: "required_extensions." + required.oid, Values: []string{entry}, Glob: true})
	}
	return all
}

func changeRule(r *authstate.CertRule, req wire.CertRoleRequest) error {
	if req.Certificate.Set {
		r.Certificate = savedtext.Storable(req.Certificate.Value)
	}
	if req.DisplayName.Set {
		r.DisplayName = strings.TrimSpace(req.DisplayName.Value)
	}
	if gate.LooksSecret(r.DisplayName) {
		return field.Errorf("display_name", "display_name looks like a token, a secret ID, or a share, and is visible to anyone who can read the role")
	}
	if len(r.DisplayName) > maxDisplayName {
		return field.Errorf("display_name", "display_name is limited to %d bytes", maxDisplayName)
	}
	if err := cmp.Or(
		field.SetPatterns(&r.Names, "allowed_names", req.AllowedNames),
		field.SetPatterns(&r.CommonNames, "allowed_common_names", req.AllowedCommonNames),
		field.SetPatterns(&r.DNSNames, "allowed_dns_sans", req.AllowedDNSSANs),
		field.SetPatterns(&r.Emails, "allowed_email_sans", req.AllowedEmailSANs),
		field.SetPatterns(&r.URIs, "allowed_uri_sans", req.AllowedURISANs),
		field.SetPatterns(&r.OrganizationalUnits, "allowed_organizational_units", req.AllowedOrganizationalUnits),
		field.SetPatterns(&r.Organizations, "allowed_organizations", req.AllowedOrganizations),
		field.SetPatterns(&r.MetadataExtensions, "allowed_metadata_extensions", req.AllowedMetadataExtensions),
		field.SetPatterns(&r.RequiredExtensions, "required_extensions", req.RequiredExtensions),
	); err != nil {
		return err
	}
	for _, oid := range r.MetadataExtensions {
		if !isOID(oid) {
			return field.Errorf("allowed_metadata_extensions", "allowed_metadata_extensions: %q is not an OID such as 1.3.6.1.4.1.34380.1.1.13", oid)
		}
	}
	for _, entry := range r.RequiredExtensions {
		if _, ok := readRequirement(entry); !ok {
			return field.Errorf("required_extensions", "required_extensions: %q is neither OID:VALUE nor hex:OID:DER; OID:* accepts any value", entry)
		}
	}
	return nil
}

// isOID reports whether text is an OID in the form in which those of a certificate are compared with it.
func isOID(text string) bool {
	oid, err := x509.ParseOID(text)
	return err == nil && oid.String() == text
}

// warnOfRule warns of a role that admits fewer or more clients than it seems to.
func warnOfRule(c *node.Call, r *authstate.CertRule, trusted anchors, req *wire.CertRoleRequest) {
	if slices.ContainsFunc(r.Names, func(name string) bool { return strings.Contains(name, "://") }) {
		c.Warn("allowed_names doesn't match URIs; put a SPIFFE ID in allowed_uri_sans instead")
	}
	for _, cert := range append([]*x509.Certificate{trusted.pinned}, trusted.cas...) {
		if cert != nil && cert.NotAfter.Before(c.OutsideNow()) {
			c.Warnf("the certificate of %q expired at %s, so nobody can log in with it", cert.Subject, cert.NotAfter.Format(time.RFC3339))
		}
	}
	constrained := slices.ContainsFunc(nameConstraints(r, &x509.Certificate{}), func(n nameConstraint) bool { return n.allowed != nil })
	if trusted.pinned == nil && !constrained && r.RequiredExtensions == nil {
		severity := errs.Minor
		if meantToConstrain(req) {
			severity = errs.NeedsAction
		}
		c.WarnAs(severity, "the role accepts every client certificate from its CA; restrict it with "+
			"allowed_common_names, allowed_dns_sans, or allowed_uri_sans")
	}
}

// meantToConstrain reports whether a request has a constraint, even an empty one. A script sends an empty
// one if its variable is not set.
func meantToConstrain(req *wire.CertRoleRequest) bool {
	return slices.ContainsFunc([]wire.StringList{
		req.AllowedCommonNames, req.AllowedDNSSANs, req.AllowedEmailSANs, req.AllowedURISANs,
		req.AllowedNames, req.AllowedOrganizationalUnits, req.AllowedOrganizations, req.RequiredExtensions,
	}, func(list wire.StringList) bool { return list != nil })
}
