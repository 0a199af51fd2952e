package jwt

import (
	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/revocation"
)

// This file exports internals to the external test package, whose tests run a whole node.

const MaxClearClaim = maxClearClaim

var (
	HashOfClaim   = (*Service).hashOfClaim
	ClearClaim    = (*Service).clearClaim
	SignedBy      = (*IssuerView).signedBy
	ConsumeUse    = (*Service).consumeUse
	MayIntrospect = mayIntrospect
)

// OverrideFirstVersion changes c.View so that the issuer's key has only its first version, and sets
// that version's State to s.
func OverrideFirstVersion(c *node.Call, i *IssuerView, s keystate.VersionState) {
	v := *i.versions[0]
	v.State = s
	if s == keystate.Destroyed {
		v.Sealed = nil
	}
	mine := *i
	mine.versions, mine.byKID, mine.signer = []*keystate.KeyVersion{&v}, map[string]*keystate.KeyVersion{v.KID: &v}, nil
	if s.Produces() {
		mine.signer = &v
	}
	mine.profiles = map[string]*profileView{}
	for name, p := range i.profiles {
		mine.profiles[name] = &profileView{Profile: p.Profile, rules: p.rules, compiled: func() (*compiledProfile, error) { return newCompiledProfile(&mine, p) }}
	}
	next := *c.View
	next.IssuerCache = &issuerCache{}
	next.IssuerCache.(*issuerCache).byName.Store(i.Name, &mine)
	c.View = &next
}

// SignPayload signs any payload with the key of the issuer acme.
func (s *Service) SignPayload(c *node.Call, payload []byte) (string, error) {
	op := node.Operation{Name: "jwt/sign", Need: policy.Update, Action: pass.Sign}
	return useIssuer(s, c, op, "acme", ordinaryOnly, func(r issuerCall) (string, error) {
		m, err := r.issuer.profiles["access"].compiled()
		if err != nil {
			return "", err
		}
		input := m.header.AppendSigningInput(nil, payload)
		sig, err := r.use.SignJOSE(r.issuer.signer, jose.Alg(r.issuer.Alg), input)
		return string(jose.AppendSignature(input, sig)), err
	})
}

func (i *IssuerView) Signer() *keystate.KeyVersion { return i.signer }

func (i *IssuerView) EntryOfJTI(jti string) revocation.ID { return i.issued.Token(jti) }

func (i *IssuerView) SetOnlyVersion(v *keystate.KeyVersion) {
	i.byKID = map[string]*keystate.KeyVersion{v.KID: v}
}

// SetMemberLevel pretends that a member of profiles came with the given feature level.
func (s *Service) SetMemberLevel(member string, level uint64) { s.profileLevels[member] = level }
