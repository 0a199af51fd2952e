package transit

import (
	"context"
	"fmt"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stored"
)

// ConfigKey changes a key's settings. It needs update. Errors: errs.KeyNotFound,
// errs.BadRequest, errs.ExportRefused.
func (s *Service) ConfigKey(ctx context.Context, c *node.Call, ref KeyRef, req wire.KeyConfigRequest) (KeyInfo, error) {
	result, err := s.node.Write(ctx, c, node.Operation{Name: "transit/keys/config", Need: policy.Update}, func(a *gate.Admission) (state.Command, error) {
		a.Record.Key = ref.Name
		k, err := FindKey(c, ref, errs.Errorf(errs.KeyNotFound, "no existing key named %s could be found", gate.Scrub(ref.Name)))
		if err == nil {
			err = CheckUsable(k)
		}
		if err != nil {
			return nil, err
		}
		if err := notTrimmed(c, k, req.MinDecryptionVersion.Value); err != nil {
			return nil, err
		}
		return configCommand(&req, k, a)
	})
	if err != nil {
		return KeyInfo{}, err
	}
	out, err := s.written(c, ref, result)
	if err == nil && req.MinDecryptionVersion.Set && req.MinDecryptionVersion.Value == 0 {
		c.Warnings = append(c.Warnings, fmt.Sprintf("versions count from 1: min_decryption_version 0 was taken as %d", out.MinDecryption))
	}
	return out, err
}

// notTrimmed refuses a minimum below the versions that are left of a key, which would not be
// taken. The versions of a key that was made again do not begin with 1; of those none is
// missing, and clients that always send 1 have to find it again. Error: errs.BadRequest.
func notTrimmed(c *node.Call, k *stored.Key, minimum int64) error {
	if minimum <= 0 || minimum >= int64(k.MinAvailable) || k.MinAvailable == c.View.FirstVersion(k.Mount, k.Name) {
		return nil
	}
	return errs.Errorf(errs.BadRequest, "min_decryption_version is at least %d: the versions before it were trimmed", k.MinAvailable)
}

func configCommand(r *wire.KeyConfigRequest, k *stored.Key, a *gate.Admission) (state.Command, error) {
	if r.Exportable.Value || r.AllowPlaintextBackup.Value {
		return nil, errs.Errorf(errs.ExportRefused, "exportable and allow_plaintext_backup cannot be set: private keys leave by no path")
	}
	cmd := &state.ConfigKey{Mount: k.Mount, Name: k.Name}
	changed := map[string]string{}
	for _, m := range []struct {
		name string
		from wire.Int
		to   **uint32
	}{{"min_decryption_version", r.MinDecryptionVersion, &cmd.MinDecryption}, {"min_encryption_version", r.MinEncryptionVersion, &cmd.MinEncryption}} {
		if !m.from.Set {
			continue
		}
		if m.from.Value < 0 || m.from.Value > int64(k.SignerNumber()) {
			return nil, errs.Errorf(errs.BadRequest, "%s must be between 0 and %d, the version that signs and encrypts now, not %d", m.name, k.SignerNumber(), m.from.Value)
		}
		n := uint32(m.from.Value)
		*m.to, changed[m.name] = &n, fmt.Sprint(n)
	}
	if r.DeletionAllowed.Set {
		cmd.DeletionAllowed, changed["deletion_allowed"] = &r.DeletionAllowed.Value, fmt.Sprint(r.DeletionAllowed.Value)
	}
	if r.AutoRotatePeriod.Set {
		if err := checkAutoRotate(r.AutoRotatePeriod.Value); err != nil {
			return nil, err
		}
		if err := mayRotate(k); err != nil && r.AutoRotatePeriod.Value != 0 {
			return nil, err
		}
		seconds := int64(r.AutoRotatePeriod.Value / time.Second)
		cmd.AutoRotate, changed["auto_rotate_period"] = &seconds, fmt.Sprint(seconds)
	}
	if r.RotationLeadTime.Set {
		if r.RotationLeadTime.Value < 0 || r.RotationLeadTime.Value > MaxLeadTime || r.RotationLeadTime.Value%time.Second != 0 {
			return nil, errs.Errorf(errs.BadRequest, "rotation_lead_time is 0, or whole seconds up to %s, not %s", MaxLeadTime, r.RotationLeadTime.Value)
		}
		seconds := int64(r.RotationLeadTime.Value / time.Second)
		cmd.Lead, changed["rotation_lead_time"] = &seconds, fmt.Sprint(seconds)
	}
	a.Record.Fields = changed
	if len(changed) == 0 {
		return nil, nil
	}
	return cmd, nil
}

// graceOf is how long a key can be undeleted when the deletion does not say.
func graceOf(c *node.Call, ref KeyRef) time.Duration {
	m, err := FindMount(c, ref)
	switch {
	case err != nil || m.Grace == 0:
		return DefaultGrace
	case m.Grace == stored.NoGrace:
		return 0
	}
	return time.Duration(m.Grace)
}

// DeletionGrace returns and records the grace period of a deletion: the one asked for, or with
// nil that of the mount and no less than least. Errors: errs.PermissionDenied for a shorter one
// without sudo, errs.BadRequest.
func DeletionGrace(c *node.Call, a *gate.Admission, ref KeyRef, asked *time.Duration, least time.Duration) (time.Duration, error) {
	wait := max(graceOf(c, ref), least)
	if asked != nil && *asked < wait && !c.Caller.Allow(c.Path, policy.Sudo) {
		return 0, errs.Errorf(errs.PermissionDenied, "permission denied: a shorter grace period than that of the mount, %s, needs sudo", wait)
	}
	if asked != nil {
		wait = *asked
	}
	a.Note("grace", wait.String())
	if wait < 0 || wait > MaxGrace {
		return 0, errs.Errorf(errs.BadRequest, "the grace period is 0 to %s", MaxGrace)
	}
	return wait, nil
}

// KeysConfig returns for how long the deleted keys of a mount can be undeleted. It needs read.
func (s *Service) KeysConfig(c *node.Call, mount string) (out wire.KeysConfig, err error) {
	err = s.node.Read(c, node.Operation{Name: "transit/config/read", Need: policy.Read}, func(*gate.Admission) error {
		_, err := FindMount(c, KeyRef{Mount: mount})
		out = keysConfig(graceOf(c, KeyRef{Mount: mount}))
		return err
	})
	return out, err
}

func keysConfig(grace time.Duration) wire.KeysConfig {
	return wire.KeysConfig{DisableUpsert: true, DeletionGracePeriod: int64(grace.Seconds())}
}

// ConfigKeys changes settings, and returns the grace period in force. It needs update, and
// sudo for a grace period below DefaultGrace or the present one. Errors: errs.BadRequest, errs.Unsupported.
func (s *Service) ConfigKeys(ctx context.Context, c *node.Call, mount string, req wire.KeysConfigRequest) (wire.KeysConfig, error) {
	need := policy.Update
	if req.DeletionGracePeriod.Set && req.DeletionGracePeriod.Value < DefaultGrace {
		need |= policy.Sudo
	}
	v := node.Operation{Name: "transit/config/write", Need: need}
	unlock, err := s.node.LockToWrite(ctx, c, v.Name, mount+"/config/keys", need)
	if err != nil {
		return wire.KeysConfig{}, err
	}
	defer unlock()
	_, err = s.node.Write(ctx, c, v, func(a *gate.Admission) (state.Command, error) {
		m, err := FindMount(c, KeyRef{Mount: mount})
		switch {
		case err != nil:
			return nil, err
		case !req.DisableUpsert.Or(true):
			return nil, errs.Errorf(errs.Unsupported, "disable_upsert is always true: to encrypt makes no keys")
		case !req.DeletionGracePeriod.Set:
			return nil, nil
		case req.DeletionGracePeriod.Value < graceOf(c, KeyRef{Mount: mount}) && !c.Caller.Allow(c.Path, policy.Sudo):
			return nil, errs.Errorf(errs.PermissionDenied, "permission denied: to shorten the grace period needs sudo")
		case req.DeletionGracePeriod.Value < 0 || req.DeletionGracePeriod.Value > MaxGrace || req.DeletionGracePeriod.Value%time.Second != 0:
			return nil, errs.Errorf(errs.BadRequest, "deletion_grace_period is 0, or whole seconds up to %s", MaxGrace)
		}
		a.Note("deletion_grace_period", req.DeletionGracePeriod.Value.String())
		cmd := &state.ConfigMount{UUID: m.UUID, Grace: int64(req.DeletionGracePeriod.Value), Basis: state.BasedOn(m)}
		if req.DeletionGracePeriod.Value == 0 {
			cmd.Grace = stored.NoGrace
		}
		return cmd, nil
	})
	if err != nil || !req.DeletionGracePeriod.Set {
		return keysConfig(graceOf(c, KeyRef{Mount: mount})), err
	}
	return keysConfig(req.DeletionGracePeriod.Value), nil
}

// MaxLeadTime is the longest that a new key version stays pending.
const MaxLeadTime = 90 * 24 * time.Hour
