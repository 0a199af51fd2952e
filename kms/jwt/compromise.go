package jwt

import (
	"context"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/transit"
)

// CompromiseRequest says which version of an issuer's key is given up.
type CompromiseRequest struct {
	KID    string // required
	DryRun bool   // only say what would happen
}

// Compromise is what giving a version up does, or would do. Times are unix
// nanoseconds.
type Compromise struct {
	Version     *state.KeyVersion // as it was before
	SignedSince int64             // 0: it never signed
	SignedUntil int64             // 0: it never signed
	TokensEnd   int64             // no token under it is valid later, anywhere; 0: there is none
	CachedUntil int64             // until then a verifier may keep a JWKS that has it
	Signer      uint32            // the version that signs from then on; 0 none, or one that would be made for it
	KID         string            // of Signer; "" for one that is not there
	Unknown     bool              // Signer is new to verifiers that keep a JWKS: they learn of it until CachedUntil
	Profiles    []string          // of the issuer: what the tokens are of
	Schedule    Schedule          // as it is now
}

// CompromiseVersion gives a version of an issuer's key up at once and for good. It
// leaves the JWKS, and everything under its kid is refused, whatever iat says:
// whoever has the key chooses that. If it signs, the pending version takes over,
// or one that is made now. A dry run changes nothing, and is recorded. It needs
// update and sudo.
//
// Errors: errs.IssuerNotFound, errs.KeyDeleted, errs.BadRequest for an unknown kid,
// errs.BadTransition when it is given up or destroyed already.
func (s *Service) CompromiseVersion(ctx context.Context, c *node.Call, name string, req CompromiseRequest) (Compromise, error) {
	const operation = "jwt/compromise"
	var out Compromise
	if req.DryRun {
		err := s.node.Read(c, node.Verb{Operation: operation, Need: policy.Update | policy.Sudo}, func(a *gate.Admission) (err error) {
			a.Note("dry_run", "true")
			out, err = planCompromise(c, a, name, req.KID)
			transit.WarnOfCopies(c, out.Version)
			return err
		})
		return out, err
	}
	mount, unlock, err := s.claimIssuer(ctx, c, name, operation)
	if err != nil {
		return out, err
	}
	defer unlock()
	_, err = s.node.Write(ctx, c, node.Verb{Operation: operation, Need: policy.Update | policy.Sudo, Action: pass.Generate, Key: mount + "/" + name}, func(a *gate.Admission) (state.Command, error) {
		found, err := planCompromise(c, a, name, req.KID)
		if err != nil {
			return nil, s.transit.AwaitRefusedMove(ctx, c, err)
		}
		cmd := &state.CompromiseVersion{Issuer: name, Number: found.Version.Number}
		if found.Unknown && found.Signer == 0 {
			k := c.View.Key(mount, name)
			if cmd.Next, err = s.transit.Generate(ctx, a, mount, name, k.Latest+1, k.Type, int(k.KeySize)); err != nil {
				return nil, err
			}
			a.Note("next_kid", cmd.Next.KID)
			a.Record.KeyVersion, a.Record.KID = found.Version.Number, found.Version.KID
		}
		return cmd, nil
	})
	if _, err := s.rescheduled(c, name, err); err != nil {
		return Compromise{}, err
	}
	// From the state that it made, so that a repetition is told the same.
	iv, err := findIssuer(c.View, name)
	if err != nil {
		return Compromise{}, err
	}
	v := iv.byKID[req.KID]
	if v == nil {
		return Compromise{}, errs.Errorf(errs.NotFound, "the version was given up before and is destroyed since")
	}
	transit.WarnOfCopies(c, v)
	return affected(c, iv, v), nil
}

// planCompromise is what giving up the version with kid would do now.
func planCompromise(c *node.Call, a *gate.Admission, name, kid string) (Compromise, error) {
	a.Record.Key = name
	if kid == "" {
		return Compromise{}, errs.Errorf(errs.BadRequest, "'kid' is missing: of the version that is given up")
	}
	iv, err := findIssuer(c.View, name)
	if err != nil {
		return Compromise{}, err
	}
	v := iv.byKID[kid]
	if v == nil {
		return Compromise{}, errs.Errorf(errs.BadRequest, "the issuer %s has no version with the kid %s", name, gate.Scrub(kid))
	}
	a.Record.KeyVersion, a.Record.KID = v.Number, v.KID
	a.Note("state", string(v.State))
	if !v.State.MayBecome(state.Compromised) {
		return Compromise{}, errs.Errorf(errs.BadTransition, "version %d of the issuer %s is %s already", v.Number, name, v.State)
	}
	return affected(c, iv, v), nil
}

// affected lists what giving v up, a version of iv, concerns, before or after it
// is done.
func affected(c *node.Call, iv *issuerView, v *state.KeyVersion) Compromise {
	at := v.Compromised
	if at == 0 {
		at = max(clock.Now().UnixNano(), c.View.Time)
	}
	out := Compromise{Version: v, SignedSince: v.Activated, CachedUntil: max(at+iv.MaxAge*int64(time.Second), iv.MaxAgeUntil), Schedule: scheduleOf(c.View, iv)}
	c.View.Profiles(iv.Name, func(p *state.Profile) { out.Profiles = append(out.Profiles, p.Name) })
	if v.Activated != 0 {
		if out.SignedUntil = v.Retired; out.SignedUntil == 0 {
			out.SignedUntil = at
		}
		if out.TokensEnd = v.RemoveAt; out.TokensEnd == 0 {
			out.TokensEnd = at + c.View.Lifetime(iv.Issuer, v)
		}
	}
	next := c.View.Version(iv.Mount, iv.Name, iv.key.SignerNumber())
	takesOver := next != nil && v.Compromised != 0 && next.Activated == v.Compromised
	if next != nil && next.Number == v.Number {
		next, takesOver = iv.pending, true
	}
	switch {
	case next == nil:
		out.Unknown = true
	case takesOver:
		out.Signer, out.KID, out.Unknown = next.Number, next.KID, at < next.Created+iv.MaxAge*int64(time.Second)
	case next.State.Produces():
		out.Signer, out.KID = next.Number, next.KID
	}
	return out
}
