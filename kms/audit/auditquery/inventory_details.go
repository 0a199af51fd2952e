package auditquery

import (
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// keyDetails describes a key, without its usage. issuer is nil for a transit key.
func keyDetails(st *state.State, k *keystate.Key, issuer *issuerstate.Issuer) wire.AuditKeyDetails {
	step, due := nextStep(st, k, issuer)
	details := wire.AuditKeyDetails{
		Mount:          st.Mounts().Find(k.Mount).Name(),
		Type:           string(k.Type),
		QuantumSafe:    wire.BoolOf(k.Type.QuantumSafe()),
		Description:    k.Labelled().Description, //nolint:misspell // the method's name
		Tags:           k.Labelled().Tags,        //nolint:misspell // the method's name
		Version:        int(k.SignerNumber()),
		Rotating:       step == state.StepActivate,
		NextRotation:   timeOf(due),
		RotationPeriod: k.AutoRotate,
	}

	current := st.VersionOf(k, k.SignerNumber())
	if current == nil {
		return details
	}

	details.State = effectiveState(k, current)
	details.Device, details.DeviceKey = deviceOf(current)
	hasLimit := current.Type.ShortNonce() && !k.Convergent
	details.RotationDue = hasLimit && current.Encryptions >= keystate.MaxEncryptions/2
	if current.Number > st.FirstVersion(k.Mount, k.Name) {
		details.LastRotation = timeOf(max(current.Created, current.Activated))
	}

	if issuer != nil {
		details.Type = string(current.Type)
		details.Algorithm = issuer.AlgOf(current)
		details.RotationPeriod = issuer.Period
		details.QuantumSafe = wire.BoolOf(current.Type.QuantumSafe() && !hasClassicalVersion(st, k))
	}
	return details
}

// addOrigin accounts for the life that a key had before it was imported, restored, or adopted.
func addOrigin(key *wire.AuditKey, st *state.State, k *keystate.Key) {
	created, imported := k.Created, int64(0)
	if k.Issuer == "" && (k.Imported || k.ImportRotation) { // the imported versions may have been trimmed
		imported = k.Created
	}
	st.EachVersion(k, func(v *keystate.KeyVersion) {
		imported = max(imported, importTime(k, v))
		if v.Imported && v.Created != 0 {
			created = min(created, v.Created)
		}
	})

	key.Imported = timeOf(imported)
	if created < k.Created {
		key.Created = timeOf(created)
		key.Added = timeOf(k.Created)
	}
}

// importTime returns when v came to Signet, or 0 if Signet generated it. A restored version keeps its original date.
func importTime(k *keystate.Key, v *keystate.KeyVersion) int64 {
	if !v.Imported {
		return 0
	}
	return max(v.Created, k.Created)
}

func effectiveState(k *keystate.Key, v *keystate.KeyVersion) string {
	switch active := v.State == keystate.Active; {
	case active && v.Exhausted() && !k.Convergent:
		return "exhausted"
	case active && v.PublicOnly():
		return "public key only"
	}
	return string(v.State)
}

// hasClassicalVersion reports whether a version that isn't quantum-safe can verify tokens, now or later.
func hasClassicalVersion(st *state.State, k *keystate.Key) (found bool) {
	st.EachVersion(k, func(v *keystate.KeyVersion) {
		usable := v.State != keystate.Compromised && v.State != keystate.Destroyed
		if usable && !v.Type.QuantumSafe() {
			found = true
		}
	})
	return found
}

func keyVersions(st *state.State, k *keystate.Key) (versions []wire.AuditKeyVersion) {
	st.EachVersion(k, func(v *keystate.KeyVersion) {
		device, label := deviceOf(v)
		versions = append(versions, wire.AuditKeyVersion{
			Version:   int(v.Number),
			State:     string(v.State),
			Created:   timeOf(v.Created),
			Imported:  timeOf(importTime(k, v)),
			Device:    device,
			DeviceKey: label,

			BelowMinimum: belowMinimum(k, v),
		})
	})
	return versions
}

// belowMinimum names the stricter of the key's minimum versions that v is below, or returns "".
func belowMinimum(k *keystate.Key, v *keystate.KeyVersion) string {
	switch {
	case v.Number < k.MinDecryption:
		return "decryption"
	case v.Number < k.MinEncryption:
		return "encryption"
	}
	return ""
}

// deviceOf returns empty strings for a software version.
func deviceOf(v *keystate.KeyVersion) (device, label string) {
	if v.Device == nil {
		return "", ""
	}
	return v.Device.Name, v.Device.Key
}
