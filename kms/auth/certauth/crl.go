package certauth

import (
	"bytes"
	"context"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth/internal/field"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// maxCRLBytes limits the names and the DER of a mount's CRLs together. They travel in one raft entry.
const maxCRLBytes = 448 << 10

// certificateList is the part of RFC 5280, 5.1 that a login needs. x509.ParseRevocationList refuses
// version 1, which openssl ca writes unless it is given a crlnumber.
type certificateList struct {
	TBS struct {
		Version    int `asn1:"optional,default:0"`
		Signature  pkix.AlgorithmIdentifier
		Issuer     pkix.RDNSequence
		ThisUpdate time.Time
		NextUpdate time.Time                 `asn1:"optional"`
		Revoked    []pkix.RevokedCertificate `asn1:"optional"`
	}
}

func parseCRL(der []byte) (*certificateList, error) {
	var list certificateList
	if rest, err := asn1.Unmarshal(der, &list); err != nil || len(rest) != 0 {
		return nil, errors.New("expected the text of a CRL in PEM, or its DER in base64")
	}
	certificateIssuer := asn1.ObjectIdentifier{2, 5, 29, 29}
	for _, entry := range list.TBS.Revoked {
		if slices.ContainsFunc(entry.Extensions, func(e pkix.Extension) bool { return e.Id.Equal(certificateIssuer) }) {
			return nil, errors.New("indirect CRLs aren't supported; write a separate CRL for each issuer")
		}
	}
	return &list, nil
}

// readCRL reads one CRL as people have it.
func readCRL(text string) (der []byte, _ *certificateList, err error) {
	repaired := savedtext.PEM([]byte(text))
	if bytes.Count(repaired, []byte("-----BEGIN")) > 1 {
		return nil, nil, errors.New("it has several PEM blocks; write each CRL under its own name")
	}
	if block, _ := pem.Decode(repaired); block != nil {
		if err := savedtext.CheckPEM(repaired); err != nil {
			return nil, nil, err
		}
		der = block.Bytes
	} else {
		der, _ = base64.StdEncoding.DecodeString(strings.Join(strings.Fields(savedtext.Plain(text)), ""))
	}
	list, err := parseCRL(der)
	return der, list, err
}

// revocations maps the certificates that a mount's CRLs list to the name of such a CRL.
type revocations struct {
	listed map[certificateID]string
	err    error // a stored CRL cannot be read, so any certificate may be revoked
}

// certificateID identifies a certificate, since serial numbers are unique only within one CA.
type certificateID struct{ issuer, serial string }

// issuerKey ignores the string types and the case of a name, in which a CA's CRLs and certificates may
// differ (RFC 5280, 7.1).
func issuerKey(name pkix.Name) string { return strings.ToLower(name.String()) }

func (s *Service) revocationsOf(config *authstate.ExternalConfig) revocations {
	if config == nil || config.Cert == nil {
		return revocations{}
	}
	return s.revoked.Get(config.Cert, readRevocations)
}

func readRevocations(settings *authstate.CertConfig) revocations {
	listed := map[certificateID]string{}
	for name, der := range settings.CRLs {
		list, err := parseCRL(der)
		if err != nil {
			return revocations{err: fmt.Errorf("the CRL %q cannot be read; write it again", name)}
		}
		var issuer pkix.Name
		issuer.FillFromRDNSequence(&list.TBS.Issuer)
		key := issuerKey(issuer)
		for _, entry := range list.TBS.Revoked {
			listed[certificateID{key, entry.SerialNumber.String()}] = name
		}
	}
	return revocations{listed: listed}
}

// check returns an error if a certificate of the chain is revoked.
func (r revocations) check(chain []*x509.Certificate) error {
	if len(r.listed) == 0 {
		return r.err
	}
	for _, cert := range chain {
		if name, ok := r.listed[certificateID{issuerKey(cert.Issuer), cert.SerialNumber.String()}]; ok {
			return fmt.Errorf("the CRL %q lists the certificate of %q with serial number %s", name, cert.Subject, cert.SerialNumber)
		}
	}
	return nil
}

// ListCRLs returns the names of the mount's CRLs in sorted order, or errs.NotFound if there are none. The
// caller needs the list capability.
func (s *Service) ListCRLs(c *node.Call) (names []string, err error) {
	err = s.Method.ReadConfig(c, "crls", "crl/list", policy.List, func(config *authstate.ExternalConfig) error {
		if names = slices.Sorted(maps.Keys(settingsOf(config).CRLs)); len(names) == 0 {
			return errs.NotFound
		}
		return nil
	})
	return names, err
}

// ReadCRL returns the serial numbers in a CRL. The caller needs the read capability. Error: errs.NotFound.
func (s *Service) ReadCRL(c *node.Call, name string) (out wire.CRLData, err error) {
	err = s.Method.ReadConfig(c, "crls/"+name, "crl/read", policy.Read, func(config *authstate.ExternalConfig) error {
		der, ok := settingsOf(config).CRLs[name]
		if !ok {
			return errs.NotFound
		}
		list, err := parseCRL(der)
		if err != nil {
			return err
		}
		out.Serials = make(map[string]struct{}, len(list.TBS.Revoked))
		for _, entry := range list.TBS.Revoked {
			out.Serials[entry.SerialNumber.String()] = struct{}{}
		}
		return nil
	})
	return out, err
}

// WriteCRL stores a CRL, which holds on every node when the call returns. Its signature is not checked,
// since a CRL admits nobody. The caller needs the update capability. Errors: errs.BadRequest, errs.Unsupported.
func (s *Service) WriteCRL(ctx context.Context, c *node.Call, name string, req wire.CRLRequest) error {
	return s.changeCRLs(ctx, c, name, "crl/write", policy.Update, func(crls map[string][]byte) error {
		switch {
		case gate.LooksSecret(name):
			return field.ErrSecretName
		case req.URL.Value != "":
			return errs.InField("url", errs.Errorf(errs.Unsupported, "Signet doesn't fetch CRLs from a URL: "+
				"download the CRL, and send it in the crl field whenever it changes"))
		}
		der, list, err := readCRL(req.CRL.Value)
		if err != nil {
			return field.Errorf("crl", "failed to parse CRL: %v", err)
		}
		if old, err := parseCRL(crls[name]); err == nil && list.TBS.ThisUpdate.Before(old.TBS.ThisUpdate) {
			c.Warn(fmt.Sprintf("the new CRL (issued %s) is older than the one that it replaces (issued %s)",
				list.TBS.ThisUpdate.UTC().Format(time.RFC3339), old.TBS.ThisUpdate.UTC().Format(time.RFC3339)))
		}
		crls[name] = der
		size := 0
		for name, der := range crls {
			size += len(name) + len(der)
		}
		if size > maxCRLBytes {
			return field.Errorf("crl", "the mount's CRLs would have %d KiB as DER, and the limit is %d; have the CA drop expired certificates, or give it a mount of its own", size>>10, maxCRLBytes>>10)
		}
		if next := list.TBS.NextUpdate; !next.IsZero() && next.Before(c.OutsideNow()) {
			c.Warn("the CRL was applied, but it is out of date: its next update was due at " + next.UTC().Format(time.RFC3339))
		}
		return nil
	})
}

// DeleteCRL removes a CRL. A missing one is not an error. The caller needs the delete capability.
func (s *Service) DeleteCRL(ctx context.Context, c *node.Call, name string) error {
	return s.changeCRLs(ctx, c, name, "crl/delete", policy.Delete, func(crls map[string][]byte) error {
		c.WarnIfGone(crls[name] == nil, "CRL")
		delete(crls, name)
		return nil
	})
}

func (s *Service) changeCRLs(ctx context.Context, c *node.Call, name, operation string, need policy.Capability, change func(map[string][]byte) error) error {
	return s.Method.WriteConfig(ctx, c, "crls/"+name, operation, need, func(a *gate.Admission, config *authstate.ExternalConfig) error {
		a.Note("crl", name)
		settings, crls := settingsOf(config), map[string][]byte{}
		maps.Copy(crls, settings.CRLs)
		before := s.revocationsOf(config)
		settings.CRLs, config.Cert = crls, &settings
		if err := change(crls); err != nil {
			return err
		}
		after, freed := readRevocations(&settings), 0
		for id := range before.listed {
			if after.listed[id] == "" {
				freed++
			}
		}
		if freed > 0 {
			c.Warnf("%d of the revoked certificates are no longer in any CRL: they can log in again, unless they have expired", freed)
		}
		return nil
	})
}
