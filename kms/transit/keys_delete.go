package transit

import (
	"context"
	"fmt"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stored"
)

// How long a deleted key can be undeleted.
const (
	DefaultGrace = stored.DefaultGrace
	MaxGrace     = 365 * 24 * time.Hour
)

// CheckUsable refuses a key that transit does nothing with: one that is deleted, or
// serves an issuer. Errors: errs.KeyDeleted, errs.KeyBound.
func CheckUsable(k *stored.Key) error {
	if err := unbound(k); err != nil {
		return err
	}
	if k.Deleted == 0 {
		return nil
	}
	return errs.Errorf(errs.KeyDeleted, "the key %s is deleted and will be destroyed after %s; undelete it to use it", k.Name, clock.Format(k.DestroyAt))
}

// unbound refuses an issuer's key to everybody, root included: whoever could sign
// bytes with it could mint any claims. Error: errs.KeyBound.
func unbound(k *stored.Key) error {
	if k.Issuer == "" {
		return nil
	}
	return errs.Errorf(errs.KeyBound, "the key %s serves the issuer %s, and nothing else uses or changes it; see jwt/issuers/%s", k.Name, k.Issuer, k.Issuer)
}

// found is inUse for those who only look: a deleted key is not there.
func found(k *stored.Key) error {
	if k.Deleted == 0 {
		return nil
	}
	return errs.Errorf(errs.NotFound, "the key %s is deleted and will be destroyed after %s; until then it can be undeleted", k.Name, clock.Format(k.DestroyAt))
}

// DeleteKey takes a key out of use, if its settings allow that, and destroys it
// when the grace period is over; nil is that of the mount, and no less than least. One below
// DefaultGrace, or below that of the mount, needs sudo too. With 0 the key, deleted before or not, is destroyed at once, and nothing
// brings it back. To delete a deleted key again changes nothing. It needs delete.
//
// Errors: errs.KeyNotFound, errs.DeletionNotAllowed, errs.BadRequest.
func (s *Service) DeleteKey(ctx context.Context, c *node.Call, ref KeyRef, grace *time.Duration, least time.Duration) error {
	need := policy.Delete
	if grace != nil && *grace < DefaultGrace {
		need |= policy.Sudo
	}
	var mount string
	_, err := s.node.Write(ctx, c, node.Operation{Name: "transit/keys/delete", Need: need}, func(a *gate.Admission) (state.Command, error) {
		a.Record.Key = ref.Name
		wait, err := DeletionGrace(c, a, ref, grace, least)
		if err != nil {
			return nil, err
		}
		k, err := FindKey(c, ref, errs.Errorf(errs.KeyNotFound, "error deleting policy %s: could not delete key; not found", gate.Scrub(ref.Name)))
		if err != nil {
			return nil, s.node.AfterBarrier(ctx, c, err)
		}
		if err := unbound(k); err != nil {
			return nil, err
		}
		mount = k.Mount
		switch {
		case k.Deleted != 0 && grace == nil:
			return nil, nil
		case k.Deleted != 0 && wait == 0:
			return &state.DestroyKey{Mount: k.Mount, Name: k.Name, Early: true}, nil
		case k.Deleted != 0:
			return nil, errs.Errorf(errs.BadRequest, "the key %s is deleted already; undelete it first to choose another grace period, or destroy it now with a grace period of 0", k.Name)
		case !k.DeletionAllowed:
			return nil, errs.Errorf(errs.DeletionNotAllowed, "error deleting policy %s: deletion is not allowed for this key; set deletion_allowed with the key's config first", gate.Scrub(ref.Name))
		}
		return &state.DeleteKey{Mount: k.Mount, Name: k.Name, Grace: int64(wait), Basis: state.BasedOn(c.View.Mount(ref.Mount + "/"))}, nil
	})
	if err == nil && mount != "" {
		s.Evict(mount, ref.Name)
	}
	s.node.WakeScheduler() // a short grace period ends before the next look; and see forgetGone
	return err
}

// EvictGone drops from memory every clear version that the state does not have
// any more, that was erased or given up, or whose key is deleted, whoever knew of
// it.
func (s *Service) EvictGone() {
	v := s.replica.View()
	if v == nil {
		return
	}
	s.keys.Keep(func(mount, name string, number uint32) bool {
		if name == state.WrappingName {
			return v.WrappingKey(mount) != nil
		}
		k := v.Key(mount, name)
		if k == nil || k.Deleted != 0 {
			return false
		}
		version := v.Version(mount, name, number)
		return version != nil && version.State != stored.Destroyed && version.State != stored.Compromised
	})
}

// UndeleteKey puts a deleted key back to use, with all its versions. It needs
// update. Errors: errs.KeyNotFound, errs.BadRequest when it is not deleted.
func (s *Service) UndeleteKey(ctx context.Context, c *node.Call, ref KeyRef) (KeyInfo, error) {
	result, err := s.node.Write(ctx, c, node.Operation{Name: "transit/keys/undelete", Need: policy.Update}, func(a *gate.Admission) (state.Command, error) {
		a.Record.Key = ref.Name
		k, err := FindKey(c, ref, errs.KeyNotFound)
		if err == nil {
			err = unbound(k)
		}
		switch {
		case err != nil:
			return nil, err
		case k.Deleted == 0:
			return nil, errs.Errorf(errs.BadRequest, "the key %s is not deleted", k.Name)
		}
		return &state.UndeleteKey{Mount: k.Mount, Name: k.Name}, nil
	})
	if err != nil {
		return KeyInfo{}, err
	}
	return s.written(c, ref, result)
}

// DeletedKeys lists the keys of a mount that are deleted and not destroyed yet, in
// the order of their names. It needs list. Error: errs.NotFound when there are none.
func (s *Service) DeletedKeys(c *node.Call, mount string) ([]*stored.Key, error) {
	var keys []*stored.Key
	err := s.node.Read(c, node.Operation{Name: "transit/keys/list", Need: policy.List}, func(*gate.Admission) error {
		m, err := FindMount(c, KeyRef{Mount: mount})
		if err != nil {
			return err
		}
		if keys = c.View.DeletedKeys(m.UUID); len(keys) == 0 {
			return errs.NotFound
		}
		return nil
	})
	return keys, err
}

// TrimKey erases the versions before min_available_version for good. It is at most
// min_decryption_version and min_encryption_version, which have to be raised
// first, and never falls. It needs update. Errors: errs.KeyNotFound, errs.BadRequest.
func (s *Service) TrimKey(ctx context.Context, c *node.Call, ref KeyRef, req wire.KeyTrimRequest) (KeyInfo, error) {
	minAvailable := req.MinAvailableVersion.Value
	var mount string
	result, err := s.node.Write(ctx, c, node.Operation{Name: "transit/keys/trim", Need: policy.Update}, func(a *gate.Admission) (state.Command, error) {
		a.Record.Key = ref.Name
		a.Note("min_available_version", fmt.Sprint(minAvailable))
		k, err := FindKey(c, ref, errs.Errorf(errs.KeyNotFound, "no existing key named %s could be found", gate.Scrub(ref.Name)))
		if err == nil {
			err = CheckUsable(k)
		}
		if err == nil {
			err = trimmable(k, minAvailable)
		}
		if err != nil || minAvailable == int64(k.MinAvailable) {
			return nil, err
		}
		mount = k.Mount
		return &state.TrimKey{Mount: k.Mount, Name: k.Name, MinAvailable: uint32(minAvailable)}, nil
	})
	if err != nil {
		return KeyInfo{}, err
	}
	if mount != "" {
		s.Evict(mount, ref.Name)
	}
	return s.written(c, ref, result)
}

func trimmable(k *stored.Key, to int64) error {
	switch {
	case to <= 0:
		return errs.Errorf(errs.BadRequest, "min_available_version is missing or not positive")
	case to < int64(k.MinAvailable):
		return errs.Errorf(errs.BadRequest, "min_available_version is %d already and never falls: what was trimmed is gone", k.MinAvailable)
	case k.MinEncryption == 0:
		return errs.Errorf(errs.BadRequest, "min_available_version needs min_encryption_version to be set: with 0 any version may still encrypt and sign")
	case to > int64(k.MinDecryption), to > int64(k.MinEncryption):
		return errs.Errorf(errs.BadRequest, "min_available_version is at most min_decryption_version (%d) and min_encryption_version (%d); raise those first", k.MinDecryption, k.MinEncryption)
	}
	return nil
}
