package kms

import (
	"context"
	"io"
	"sync"
	"time"

	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/jose"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
)

// OverrideFirstVersion gives c a view in which the issuer has its first version alone, in state s.
func OverrideFirstVersion(c *Call, i *issuerView, s state.VersionState) {
	v := *i.versions[0]
	v.State = s
	if s == state.Destroyed {
		v.Sealed = nil
	}
	mine := *i
	mine.versions, mine.byKID, mine.signer = []*state.KeyVersion{&v}, map[string]*state.KeyVersion{v.KID: &v}, nil
	if s.Produces() {
		mine.signer = &v
	}
	mine.profiles = map[string]*profileView{}
	for name, p := range i.profiles {
		mine.profiles[name] = &profileView{Profile: p.Profile, rules: p.rules, ready: func() (*minting, error) { return newMinting(&mine, p) }}
	}
	next := *c.view
	next.IssuerCache = &issuerCache{}
	next.IssuerCache.(*issuerCache).byName.Store(i.Name, &mine)
	c.view = &next
}

// SignPayload signs any payload with the key of the issuer acme.
func (s *Service) SignPayload(c *Call, payload []byte) (token string, err error) {
	err = s.useIssuer(c, verb{operation: "jwt/sign", need: policy.Update, action: pass.Sign}, "acme", func(_ *gate.Admission, i *issuerView, u *keyring.Use) error {
		p, err := i.profile("access")
		if err != nil {
			return err
		}
		m, err := p.ready()
		if err != nil {
			return err
		}
		input := m.header.AppendSigningInput(nil, payload)
		sig, err := u.SignJOSE(i.signer, jose.Alg(i.Alg), input)
		token = string(jose.AppendSignature(input, sig))
		return err
	})
	return token, err
}

func (i *issuerView) Signer() *state.KeyVersion { return i.signer }

func (i *issuerView) EntryOfJTI(jti string) state.IssuedID { return i.issued.Token(jti) }

func (i *issuerView) SetOnlyVersion(v *state.KeyVersion) {
	i.byKID = map[string]*state.KeyVersion{v.KID: v}
}

func (s *Service) SetClockOffset(off time.Duration) {
	s.clockOffset = func() time.Duration { return off }
}

func (s *Service) SimulateClockJump() {
	s.clockMonitor.mu.Lock()
	defer s.clockMonitor.mu.Unlock()
	s.clockMonitor.advance(time.Hour, time.Second, time.Now())
}

func (s *Service) SetLastShare(at time.Time) { s.ceremony.given.last = at }

func (s *Service) Budgets() *sync.Map { return &s.budgets }

func (s *Service) LockRecord(ctx context.Context, id string) (func(), error) {
	return s.keyLocks.lock(ctx, id)
}

func (m *memberChange) SetMinVoters(n int) { m.minVoters = n }

func (m *machine) HoldsSecrets() bool { return m.state != nil || m.opened != nil }

func (m *machine) HasSealedState() bool { return m.base.stream != nil }

func (m *machine) Mutex() *sync.Mutex { return &m.mu }

// Left returns the time that was left to each step when it was first seen.
func (w waits) Left() map[state.Step]time.Duration {
	out := map[state.Step]time.Duration{}
	for id, seen := range w {
		out[id.step] = seen.left
	}
	return out
}

// ReadRestore runs a restore up to its first proposal, and returns the rest of it.
func (s *Service) ReadRestore(ctx context.Context, c *Call, r io.Reader) (func(context.Context) (*RestoreReport, error), error) {
	a, err := s.admit(c, verb{operation: restoreOperation, need: policy.Update | policy.Sudo})
	if err != nil {
		return nil, err
	}
	job := &restoring{s: s, c: c, a: a}
	return job.run, job.read(ctx, r)
}
