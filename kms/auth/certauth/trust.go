package certauth

import (
	"bytes"
	"crypto/rsa"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/kms/auth/external"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// Limits of what a client presents. They bound the work that an unauthenticated client can cause.
const (
	maxChain      = 6        // certificates
	maxChainBytes = 32 << 10 // of their DER
	maxRSABits    = 8192     // as in crypto/tls, which has not seen a chain that a proxy forwards
)

// readCertificates reads one or more certificates in PEM. An error quotes nothing of text, which may
// hold a private key.
//
// It also reads stored values, so it must not become stricter. A write calls keysource.CheckPEM as well.
func readCertificates(text string) (certs []*x509.Certificate, _ error) {
	if len(text) > maxBundle {
		return nil, fmt.Errorf("it has more than %d KiB", maxBundle>>10)
	}
	blocks, complete := savedtext.StoredBlocks([]byte(text))
	for _, block := range blocks {
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("PEM block %d is not a valid certificate; leave out private keys and CRLs", len(certs)+1)
		}
		certs = append(certs, cert)
	}
	if !complete {
		return nil, errors.New("expected the text of complete certificates in PEM, not the name of a file")
	}
	return certs, nil
}

// anchors is what a role trusts: one client's certificate, or CAs.
type anchors struct {
	pinned  *x509.Certificate
	issuers []*x509.Certificate // the CAs that follow pinned; CRLs apply to them, and they admit nobody
	cas     []*x509.Certificate
	signers [][]int // for each of cas, the indexes of the others that signed it; set by anchorsOf
}

func readAnchors(text string) (anchors, error) {
	certs, err := readCertificates(text)
	switch {
	case err != nil:
		return anchors{}, err
	case slices.ContainsFunc(certs[1:], func(c *x509.Certificate) bool { return !c.IsCA }):
		return anchors{}, errors.New("a role can trust either CA certificates or a single client certificate, which " +
			"must come first; give each client a role of its own")
	case !certs[0].IsCA:
		return anchors{pinned: certs[0], issuers: certs[1:]}, nil
	}
	return anchors{cas: certs}, nil
}

func (s *Service) anchorsOf(role *authstate.ExternalRole) anchors {
	return s.anchors.Get(role.Cert, func(r *authstate.CertRule) anchors {
		trusted, _ := readAnchors(r.Certificate) // one that can no longer be read trusts nobody
		trusted.signers = signersAmong(trusted.cas)
		return trusted
	})
}

// signersAmong returns for each CA the indexes of those that signed it. A self-signed CA has none.
func signersAmong(cas []*x509.Certificate) [][]int {
	signers := make([][]int, len(cas))
	for i, ca := range cas {
		signed := func(by *x509.Certificate) bool {
			return bytes.Equal(ca.RawIssuer, by.RawSubject) && by.CheckSignature(ca.SignatureAlgorithm, ca.RawTBSCertificate, ca.Signature) == nil
		}
		if signed(ca) {
			continue
		}
		for j, other := range cas {
			if signed(other) {
				signers[i] = append(signers[i], j)
			}
		}
	}
	return signers
}

// checkRevoked returns an error if a certificate of the chain is revoked, or one of the role's CAs above it
// (invariant 11: anything that was revoked stays that way). A CA that was reissued or cross-signed has several paths
// to a root. It stays trusted while one of them has no revoked or expired certificate.
func (t anchors) checkRevoked(chain []*x509.Certificate, revoked revocations, now time.Time) error {
	if err := revoked.check(chain); err != nil {
		return err
	}
	chainHasAllCAs := t.pinned != nil
	if chainHasAllCAs || len(revoked.listed) == 0 {
		return nil
	}

	anchor := slices.IndexFunc(t.cas, chain[len(chain)-1].Equal)
	above, _ := t.climb(anchor, func(*x509.Certificate) bool { return true })
	revokedAbove := revoked.check(above)
	if revokedAbove == nil {
		return nil
	}

	sound := func(ca *x509.Certificate) bool {
		return !now.After(ca.NotAfter) && revoked.check([]*x509.Certificate{ca}) == nil
	}
	if _, hasSoundPath := t.climb(anchor, sound); hasSoundPath {
		return nil
	}
	return revokedAbove
}

// climb follows the signers of t.cas[from] upward, through the CAs that pass. It returns those that it
// reached, and whether one of them has no signer in the role.
func (t anchors) climb(from int, passes func(*x509.Certificate) bool) (reached []*x509.Certificate, top bool) {
	for queue := []int{from}; len(queue) != 0; queue = queue[1:] {
		ca := t.cas[queue[0]]
		if slices.Contains(reached, ca) || !passes(ca) {
			continue
		}

		signers := t.signers[queue[0]]
		if len(signers) == 0 {
			top = true
		}
		reached = append(reached, ca)
		queue = append(queue, signers...)
	}
	return reached, top
}

// forClients reports whether the extended key usage of cert, if it has one, allows client authentication.
func forClients(cert *x509.Certificate) bool {
	unrestricted := len(cert.ExtKeyUsage) == 0 && len(cert.UnknownExtKeyUsage) == 0
	return unrestricted ||
		slices.Contains(cert.ExtKeyUsage, x509.ExtKeyUsageClientAuth) ||
		slices.Contains(cert.ExtKeyUsage, x509.ExtKeyUsageAny)
}

// checkLeaf returns the results of the rules that depend on no role. presented is not empty.
func checkLeaf(presented []*x509.Certificate, now time.Time) []external.Check {
	if err := checkLimits(presented); err != nil {
		return []external.Check{resultOf("limits", err)}
	}

	return []external.Check{
		resultOf("validity", checkValidity(presented[0], now)),
		resultOf("key_usage", checkKeyUsage(presented[0])),
	}
}

// checkLimits rejects a chain that would be too expensive to verify.
func checkLimits(presented []*x509.Certificate) error {
	size := 0
	for _, cert := range presented {
		if key, ok := cert.PublicKey.(*rsa.PublicKey); ok && key.N.BitLen() > maxRSABits {
			return fmt.Errorf("the chain has an RSA key of more than %d bits", maxRSABits)
		}
		size += len(cert.Raw)
	}

	if len(presented) > maxChain || size > maxChainBytes {
		return fmt.Errorf("the chain has %d certificates and %d bytes, and the limits are %d and %d",
			len(presented), size, maxChain, maxChainBytes)
	}
	return nil
}

func checkValidity(leaf *x509.Certificate, now time.Time) error {
	if now.Before(leaf.NotBefore) || now.After(leaf.NotAfter) {
		return fmt.Errorf("the certificate is valid from %s to %s",
			leaf.NotBefore.Format(time.RFC3339), leaf.NotAfter.Format(time.RFC3339))
	}
	return nil
}

func checkKeyUsage(leaf *x509.Certificate) error {
	if !forClients(leaf) {
		return errors.New("the certificate's extended key usage lacks clientAuth")
	}
	return nil
}

// paths are the verified chains from a client's certificate to the CAs of some roles.
type paths struct {
	leaf   *x509.Certificate
	chains [][]*x509.Certificate
	err    error // why there is none
}

// findPaths verifies a client's chain once, however many roles there are. Each role then takes only the
// chains that end at one of its own CAs.
func (s *Service) findPaths(presented []*x509.Certificate, roles []*authstate.ExternalRole, now time.Time) paths {
	options := x509.VerifyOptions{
		Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool(), CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	for _, role := range roles {
		for _, ca := range s.anchorsOf(role).cas {
			if slices.ContainsFunc(presented, func(c *x509.Certificate) bool { return bytes.Equal(c.RawIssuer, ca.RawSubject) || c.Equal(ca) }) {
				options.Roots.AddCert(ca)
			}
		}
	}
	// Look-alikes could be chained in any order, at the cost of a signature check for each step.
	seen := map[[2]string]bool{}
	for _, cert := range presented[1:] {
		if link := [2]string{string(cert.RawSubject), string(cert.RawIssuer)}; !seen[link] {
			seen[link] = true
			options.Intermediates.AddCert(cert)
		}
	}
	p := paths{leaf: presented[0]}
	p.chains, p.err = p.leaf.Verify(options)
	return p
}

// to returns the chains by which a role trusts the certificate. A pinned one is compared whole: its serial
// number and its key can each be in another certificate.
func (p paths) to(trusted anchors) (chains [][]*x509.Certificate) {
	if trusted.pinned != nil && trusted.pinned.Equal(p.leaf) {
		return [][]*x509.Certificate{append([]*x509.Certificate{p.leaf}, trusted.issuers...)}
	}
	for _, chain := range p.chains {
		if slices.ContainsFunc(trusted.cas, chain[len(chain)-1].Equal) {
			chains = append(chains, chain)
		}
	}
	return chains
}

// whyNot explains that no role trusts the certificate.
func (p paths) whyNot() error {
	return fmt.Errorf("the certificate of %q with serial number %s is not pinned, and has no chain from its issuer %q to a trusted CA; the client must send any intermediate CAs: %w",
		p.leaf.Subject, p.leaf.SerialNumber, p.leaf.Issuer, p.err)
}
