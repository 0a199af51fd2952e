package certauth

import (
	"context"
	"crypto/x509"

	"github.com/signet-kms/signet/kms/auth/external"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// CheckRenewal implements auth.Renewer. The call must come with the certificate of the login, unless the
// mount has disable_binding. In both cases that certificate must still be able to log in to the role (invariant 11:
// anything that was revoked stays that way).
func (s *Service) CheckRenewal(_ context.Context, c *node.Call, m *mounts.Mount, t *authstate.Token) error {
	a := external.NewRenewal(c, m, t)
	chain, err := renewalChain(m, settingsOf(a.Config), t.Proof.Reveal(), c.Certificates)
	if err != nil {
		return err
	}

	release, err := c.CPU().Acquire()
	if err != nil {
		return err
	}
	defer release()

	v := s.judge(a.Config, []*authstate.ExternalRole{a.Role}, chain, c.OutsideNow())
	a.Report(v.checks...)
	a.Report(external.CheckOpen(a.Role))
	if a.Failed() {
		return external.NoLongerAccepted("certificate", a.FailedRule())
	}
	return nil
}

// proofOf returns what a service token keeps of its verified chain, so that a renewal with disable_binding can check
// the chain again. It leaves out the trust anchor, which is in the role, but never the client's certificate.
func proofOf(chain []*x509.Certificate) (proof []byte) {
	for _, cert := range chain[:max(1, len(chain)-1)] {
		proof = append(proof, cert.Raw...)
	}
	return proof
}

// renewalChain decides which chain a renewal must verify. That is the presented chain, which must start with the very
// certificate of the login, or the chain in the proof if the mount has disable_binding.
func renewalChain(
	m *mounts.Mount, settings authstate.CertConfig, proof []byte, presented []*x509.Certificate,
) ([]*x509.Certificate, error) {
	kept, err := x509.ParseCertificates(proof)
	if err != nil || len(kept) == 0 {
		return nil, errs.Errorf(errs.TokenNotRenewable, "the token can't be renewed because its login certificate "+
			"wasn't stored; log in again")
	}
	if settings.NoBinding {
		return kept, nil
	}

	if len(presented) == 0 {
		return nil, errs.Errorf(errs.TokenNotRenewable, "client certificate must be supplied: to renew this token, "+
			"present the certificate that you logged in with, unless %sconfig has disable_binding", m.Path)
	}
	if !kept[0].Equal(presented[0]) {
		return nil, errs.Errorf(errs.TokenNotRenewable, "client identity during renewal not matching client identity "+
			"used during login; log in with the new certificate")
	}
	return presented, nil
}
