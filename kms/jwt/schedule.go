package jwt

import (
	"cmp"
	"slices"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// Rotation returns an issuer's key rotation schedule. The caller needs the read capability. Errors:
// errs.IssuerNotFound, errs.KeyDeleted.
func (s *Service) Rotation(c *node.Call, name string) (wire.RotationData, error) {
	var out wire.RotationData
	err := s.node.Read(c, node.Operation{Name: "jwt/rotation/read", Need: policy.Read}, func(a *gate.Admission) error {
		a.Record.Key = name
		iv, err := findAnyIssuer(c.View, name)
		if err != nil {
			return err
		}
		out = scheduleOf(c.View, iv)
		warnOfImportedKey(c, name)
		warnOfNextAlg(c, name)
		return nil
	})
	return out, err
}

// scheduleOf returns an issuer's past and expected rotation events.
func scheduleOf(v *replica.View, iv *IssuerView) wire.RotationData {
	out := wire.RotationData{Issuer: iv.Name, Timeline: []wire.RotationEvent{}}
	if iv.signer != nil {
		out.ActiveVersion = int(iv.signer.Number)
	}
	if p := iv.pending; p != nil {
		out.PendingVersion, out.ActiveAt = int(p.Number), timeOf(p.ActiveAt)
	}
	add := func(at int64, event string, k *keystate.KeyVersion, expected bool) {
		if at != 0 {
			e := wire.RotationEvent{Time: timeOf(at), Event: event, Version: int(k.Number), KID: k.TokenKID(), Expected: expected, Imported: k.Imported}
			if k.Device != nil {
				e.Device = k.Device.Name
			}
			if k.Number <= iv.key.Latest {
				e.Alg = iv.AlgOf(k)
			}
			out.Timeline = append(out.Timeline, e)
		}
	}
	for _, k := range iv.versions {
		if k.State == keystate.Destroyed {
			continue
		}
		add(k.Created, wire.EventPublished, k, false)
		add(k.Activated, wire.EventActive, k, false)
		add(k.Suspended, wire.EventSuspended, k, false)
		add(k.Retired, wire.EventRetired, k, false)
		add(k.Compromised, wire.EventCompromised, k, false)
		add(k.RemoveAt, wire.EventRemoved, k, true)
		if k.State == keystate.Pending || iv.Outbound && k.ActiveAt != k.Activated { // the latter was activated again
			add(k.ActiveAt, wire.EventActive, k, !iv.Outbound)
		}
	}
	before := v.Version(iv.Mount, iv.Name, iv.key.SignerNumber())
	if p := iv.pending; p != nil && before != nil && !iv.Outbound {
		add(p.ActiveAt, wire.EventRetired, before, true)
		add(p.ActiveAt+v.Lifetime(iv.Issuer, before), wire.EventRemoved, before, true)
	}
	if publish, activate := v.NextRotation(iv.Issuer); publish != 0 {
		out.NextRotation = timeOf(publish)
		next := &keystate.KeyVersion{Number: iv.key.Latest + 1}
		add(publish, wire.EventPublished, next, true)
		add(activate, wire.EventActive, next, true)
	}
	slices.SortStableFunc(out.Timeline, func(a, b wire.RotationEvent) int {
		return cmp.Or(a.Time.Compare(b.Time), a.Version-b.Version)
	})
	return out
}
