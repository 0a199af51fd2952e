package jwt

import (
	"fmt"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/profile"
)

// compiledProfile is a profile prepared for issuing tokens with the current signing key version. It
// is rebuilt whenever the issuer changes.
type compiledProfile struct {
	rules  *profile.Rules
	header jose.Protected // JWS header for new tokens; empty if no key version can sign, or it lacks a certificate
	sig    int            // signature size in bytes
	to     *recipient     // key that tokens are encrypted to; nil if they are not encrypted
}

// newCompiledProfile prepares a profile for signing. Profiles are validated before they are stored,
// so any error is internal.
func newCompiledProfile(i *IssuerView, p *profileView) (*compiledProfile, error) {
	rules, err := p.rules()
	if err != nil {
		return nil, fmt.Errorf("the profile %s of the issuer %s: %w", p.Name, p.Issuer, err)
	}
	m := &compiledProfile{rules: rules}
	if m.to, err = newRecipient(rules.Encryption()); err != nil {
		return nil, fmt.Errorf("the recipient of the profile %s of the issuer %s: %w", p.Name, p.Issuer, err)
	}
	if i.signer == nil || i.whyNoHeader(rules) != "" {
		return m, nil
	}
	m.header = rules.Header(i.algOf(i.signer), i.signer.TokenKID(), i.signer.Certificates)
	m.sig = keyring.SignatureSize(i.signer.Type, i.algOf(i.signer))
	return m, nil
}

// whyNoHeader says why the version that signs cannot fill a profile's header. Otherwise it returns "".
func (i *IssuerView) whyNoHeader(rules *profile.Rules) string {
	member := rules.NeedsCertificate()
	if member == "" || i.signer == nil || len(i.signer.Certificates) != 0 {
		return ""
	}
	return fmt.Sprintf("the profile takes the header's %s from a certificate, "+
		"and version %d of the issuer %s has none; add the certificate that you registered with the third-party "+
		"API: signet issuer set-version %[3]s --version %[2]d --certificate FILE, or --self-sign for a new one",
		member, i.signer.Number, i.Name)
}

// warnOfHeader warns the writer of a profile that cannot sign yet.
func warnOfHeader(c *node.Call, issuer, name string) {
	i, err := findAnyIssuer(c.View, issuer)
	if err != nil {
		return
	}
	if rules, err := i.Rules(name); err == nil && i.whyNoHeader(rules) != "" {
		c.Warn("no token can be signed yet: " + i.whyNoHeader(rules))
	}
}

// compileProfile parses a profile's JSON definition and compiles its rules. It returns a
// *profile.Error if the definition is invalid.
func compileProfile(definition []byte) (*profile.Rules, error) {
	p, err := profile.Parse(definition)
	if err != nil {
		return nil, err
	}
	return p.Compile()
}
