package approle

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/internal/field"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// SecretIDInfo describes a secret id without revealing it.
type SecretIDInfo struct {
	Accessor   string
	Created    time.Time
	Updated    time.Time         // when the count of remaining uses last changed
	Expires    time.Time         // zero if it never expires
	TTL        time.Duration     // lifetime at creation; 0 if it never expires
	Uses       int64             // remaining uses; 0 means unlimited
	Metadata   map[string]string // metadata that each login copies to its token
	CIDRs      []string          // addresses allowed to log in; empty allows any. The role's list also applies.
	TokenCIDRs []string          // addresses allowed to use the login tokens; overrides the role's list
}

func secretInfo(s *authstate.SecretID) SecretIDInfo {
	info := SecretIDInfo{
		Accessor: s.Accessor, Created: time.Unix(0, s.Created).UTC(), Updated: time.Unix(0, s.Updated).UTC(), TTL: clock.Seconds(s.TTL), Uses: s.Uses,
		Metadata: s.Metadata, CIDRs: s.CIDRs, TokenCIDRs: s.TokenCIDRs,
	}
	if s.Expire != 0 {
		info.Expires = time.Unix(0, s.Expire).UTC()
	}
	return info
}

// SecretIDRequest describes a secret id to create.
type SecretIDRequest struct {
	Custom     *credential.SecretIDText // secret id chosen by the caller; if nil, a random one is generated
	Metadata   map[string]string        // requested metadata; a caller without sudo cannot always choose it (see secretIDMetadata)
	CIDRs      []string                 // addresses allowed to log in; must be a subset of the role's list
	TokenCIDRs []string                 // addresses allowed to use the login tokens; must be a subset of the role's list
	TTL        *time.Duration           // lifetime; the role's setting is the default and the maximum
	Uses       *int64                   // number of logins allowed; the role's setting is the default and the maximum
}

// CreateSecretID creates a secret id for a role. The caller needs the update capability. Errors:
// errs.NotFound if the role is missing, errs.BadRequest.
func (s *Service) CreateSecretID(ctx context.Context, c *node.Call, role string, req SecretIDRequest) (credential.SecretIDText, SecretIDInfo, error) {
	text := credential.NewSecretID(c.View.Cluster.TokenKey)
	if req.Custom != nil {
		text = *req.Custom
	}
	var record authstate.SecretID
	_, err := s.node.Write(ctx, c, node.Operation{Name: "auth/approle/secret-id/create", Need: policy.Update}, func(a *gate.Admission) (state.Command, error) {
		a.Record.Fields = map[string]string{"role": role}
		r, err := s.existingRole(c, role)
		switch {
		case err != nil:
			return nil, err
		case r.NoSecretID:
			return nil, errs.Errorf(errs.BadRequest, "bind_secret_id is not set on the role, so its logins need no secret ID")
		}
		if err := req.check(r); err != nil {
			return nil, err
		}
		hash := text.Hash(c.View.Cluster.TokenKey, r.Name)
		now := c.Now()
		record = authstate.SecretID{
			Role: r.Name, Hash: hash, Accessor: authstate.SecretIDAccessor(hash, random.Bytes(8)), Created: now, Updated: now,
			TTL: r.SecretTTL, Uses: r.SecretUses, Metadata: secretIDMetadata(c, r, req.Metadata), CIDRs: req.CIDRs, TokenCIDRs: req.TokenCIDRs,
		}
		if req.TTL != nil {
			record.TTL = int64(field.WholeSeconds(*req.TTL) / time.Second)
		}
		if req.Uses != nil {
			record.Uses = *req.Uses
		}
		if m := mountOf(c, r); clock.Seconds(record.TTL) > auth.LongestTTL(m) {
			c.Warn(auth.CutByMount("the secret ID's TTL", clock.Seconds(record.TTL), m))
			record.TTL = int64(auth.LongestTTL(m) / time.Second)
		}
		if record.TTL != 0 {
			record.Expire = now + int64(clock.Seconds(record.TTL))
		}
		a.Record.Fields["secret_id_accessor"] = record.Accessor
		return &authstate.CreateSecretID{SecretID: record, Basis: stored.BasedOn(r)}, nil
	})
	if err == nil && req.Custom == nil { // the response will reveal a generated secret id, so recheck the caller's access first
		err = s.node.ConfirmSecret(c, "secret id")
	}
	if err != nil {
		return credential.SecretIDText{}, SecretIDInfo{}, err
	}
	if req.Custom != nil && record.Role != "" && c.View.Grants.HasSecretsOf(record.Role) {
		c.Warn("this custom secret ID is also the secret of an OAuth client, and only a per-address rate limit " +
			"stops an attacker from guessing it; use a generated secret ID unless this one is equally random")
	}
	return text, secretInfo(&record), nil
}

// check validates the request against the role's limits and normalizes its address lists.
func (q *SecretIDRequest) check(r *authstate.AppRole) error {
	if err := q.checkCustom(); err != nil {
		return err
	}
	if err := field.CheckMetadata(q.Metadata); err != nil {
		return errs.InField("metadata", err)
	}
	switch {
	case q.Uses != nil && (*q.Uses < 0 || *q.Uses > field.MaxUses):
		return field.Errorf("num_uses", "num_uses must be between 0 (unlimited) and %d, not %d", int64(field.MaxUses), *q.Uses)
	case q.Uses != nil && r.SecretUses > 0 && (*q.Uses == 0 || *q.Uses > r.SecretUses):
		return field.Errorf("num_uses", "num_uses cannot be higher than the role's secret_id_num_uses, %d; got %d (0 means unlimited)", r.SecretUses, *q.Uses)
	case q.TTL != nil && (*q.TTL < 0 || *q.TTL > field.MaxLifetime):
		return field.Errorf("ttl", "ttl must be between 0 and 876000h, not %s", *q.TTL)
	case q.TTL != nil && r.SecretTTL > 0 && (*q.TTL == 0 || *q.TTL > clock.Seconds(r.SecretTTL)):
		return field.Errorf("ttl", "ttl cannot be longer than the role's secret_id_ttl, %s; got %s (0 means no expiry)", clock.Seconds(r.SecretTTL), *q.TTL)
	}
	for _, list := range []struct {
		field     string
		requested *[]string
		role      []string
	}{{"cidr_list", &q.CIDRs, r.SecretCIDRs}, {"token_bound_cidrs", &q.TokenCIDRs, r.TokenCIDRs}} {
		out, err := field.CanonicalList(*list.requested, field.CanonicalBound)
		if err != nil {
			return field.Errorf(list.field, "%s: %v", list.field, err)
		}
		if !authstate.BoundsInside(out, list.role) {
			return field.Errorf(list.field, "%s is not within the addresses that the role allows, which are %s", list.field, strings.Join(list.role, ", "))
		}
		*list.requested = out
	}
	return nil
}

func (q *SecretIDRequest) checkCustom() error {
	if q.Custom == nil {
		return nil
	}
	text := q.Custom.Reveal()
	switch {
	case text == "":
		return field.Errorf("secret_id", "missing secret_id")
	case len(text) < credential.MinCustomSecret || !printableASCII(text, credential.MaxCustomSecret):
		return field.Errorf("secret_id", "a custom secret_id must be %d to %d printable ASCII characters without spaces", credential.MinCustomSecret, credential.MaxCustomSecret)
	case gate.LooksSecret(text) || strings.HasPrefix(text, credential.SecretIDPrefix):
		return field.Errorf("secret_id", "the secret_id looks like a token, a share, or a secret ID generated by "+
			"Signet; choose another value")
	}
	return nil
}

// ListSecretIDs returns the accessors of a role's secret ids, or errs.NotFound if it has none. The
// caller needs the list capability.
func (s *Service) ListSecretIDs(c *node.Call, role string) ([]string, error) {
	var accessors []string
	err := s.node.Read(c, node.Operation{Name: "auth/approle/secret-id/list", Need: policy.List}, func(a *gate.Admission) error {
		a.Record.Fields = map[string]string{"role": role}
		r, err := s.existingRole(c, role)
		if err != nil {
			return err
		}
		now := c.Now()
		c.View.SecretIDs(r.Name, func(id *authstate.SecretID) {
			if !id.Expired(now) {
				accessors = append(accessors, id.Accessor)
			}
		})
		if len(accessors) == 0 {
			return errs.NotFound
		}
		return nil
	})
	return accessors, err
}

// SecretIDRef identifies a secret id by value or by accessor.
type SecretIDRef struct {
	Text     credential.SecretIDText
	Accessor string // if set, Text is ignored

	MayBeGone bool // as in auth.TokenRef
}

// findSecretID looks up a secret id by value or by accessor. An unknown value returns nil and no
// error. An unknown role or accessor returns errs.NotFound. Pass now=0 to include expired secret
// ids.
func (s *Service) findSecretID(c *node.Call, role string, ref SecretIDRef, now int64) (*authstate.SecretID, error) {
	r, err := s.existingRole(c, role)
	if err != nil {
		return nil, err
	}
	var id *authstate.SecretID
	if ref.Accessor != "" {
		id = c.View.SecretIDByAccessor(r.Name, ref.Accessor)
	} else {
		id = c.View.SecretID(r.Name, ref.Text.Hash(c.View.Cluster.TokenKey, r.Name))
	}
	if id != nil && id.Expired(now) {
		id = nil
	}
	if id == nil && ref.Accessor != "" {
		err := errs.Errorf(errs.NotFound, "failed to find accessor entry for secret_id_accessor: %s", stateerr.Quote(ref.Accessor))
		if !credential.HasForm(ref.Accessor, credential.FormUUID) {
			err = auth.Malformed(err, "secret_id_accessor",
				cmp.Or(credential.Misplaced(ref.Accessor, credential.FormUUID), "is not a UUID, so it can't be the accessor of a secret ID"))
		}
		return nil, err
	}
	return id, nil
}

// LookupSecretID describes a secret id, given its value or its accessor. An unknown value returns
// nil and no error. An unknown role or accessor returns errs.NotFound. The caller needs the update
// capability.
func (s *Service) LookupSecretID(c *node.Call, role string, ref SecretIDRef) (*SecretIDInfo, error) {
	var info *SecretIDInfo
	err := s.node.Read(c, node.Operation{Name: "auth/approle/secret-id/lookup", Need: policy.Update}, func(a *gate.Admission) error {
		a.Record.Fields = map[string]string{"role": role}
		id, err := s.findSecretID(c, role, ref, c.Now())
		if err != nil || id == nil {
			return err
		}
		a.Record.Fields["secret_id_accessor"] = id.Accessor
		found := secretInfo(id)
		info = &found
		return nil
	})
	return info, err
}

// DestroySecretID removes a secret id, if the role has it. Once it returns, no new login can use
// the secret id; existing tokens remain valid. The caller needs the update capability, or delete
// for a DELETE request. Error: errs.NotFound for an unknown role or accessor.
func (s *Service) DestroySecretID(ctx context.Context, c *node.Call, role string, ref SecretIDRef) error {
	need := policy.Update
	if c.Method == "DELETE" {
		need = policy.Delete
	}
	_, err := s.node.Write(ctx, c, node.Operation{Name: "auth/approle/secret-id/destroy", Need: need}, func(a *gate.Admission) (state.Command, error) {
		a.Record.Fields = map[string]string{"role": role}
		id, err := s.findSecretID(c, role, ref, 0) // passing 0 as the current time skips the expiry check, which a fast clock could get wrong
		if ref.MayBeGone && auth.IsGone(err) {
			c.Warn("nothing was destroyed: " + err.Error())
			return nil, nil
		}
		if err != nil {
			return nil, s.node.AfterBarrier(ctx, c, err)
		}
		if id == nil {
			warning := "nothing was destroyed: the role does not have this secret ID, or no longer has it"
			if cause := credential.Misplaced(ref.Text.Reveal(), credential.FormSecretID); cause != "" {
				warning += "; the value " + cause
			}
			c.WarnMinor(warning)
			return nil, nil
		}
		a.Record.Fields["secret_id_accessor"] = id.Accessor
		return &authstate.DeleteSecretID{Role: id.Role, Hash: id.Hash}, nil
	})
	return err
}

// TidySecretIDs removes expired records from the state. The caller needs the update capability. It
// exists only for Vault compatibility: every write already removes expired records, and expired
// secret ids are rejected even before removal.
func (s *Service) TidySecretIDs(ctx context.Context, c *node.Call) error {
	_, err := s.node.Write(ctx, c, node.Operation{Name: "auth/approle/tidy", Need: policy.Update}, func(*gate.Admission) (state.Command, error) {
		_, err := s.mount(c)
		return &clusterstate.Tick{}, err
	})
	return err
}
