package auth

import (
	"context"
	"strings"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// SecretIDInfo is a secret id without the secret id.
type SecretIDInfo struct {
	Accessor   string
	Created    time.Time
	Updated    time.Time         // when a use was spent last
	Expires    time.Time         // zero never
	TTL        time.Duration     // granted; 0 never expires
	Uses       int64             // left; 0 no limit
	Metadata   map[string]string // of the tokens
	CIDRs      []string          // where logins may come from; empty: as the role has it
	TokenCIDRs []string          // instead of the role's
}

func secretInfo(s *stored.SecretID) SecretIDInfo {
	info := SecretIDInfo{
		Accessor: s.Accessor, Created: time.Unix(0, s.Created).UTC(), Updated: time.Unix(0, s.Updated).UTC(), TTL: clock.Seconds(s.TTL), Uses: s.Uses,
		Metadata: s.Metadata, CIDRs: s.CIDRs, TokenCIDRs: s.TokenCIDRs,
	}
	if s.Expire != 0 {
		info.Expires = time.Unix(0, s.Expire).UTC()
	}
	return info
}

// SecretIDRequest asks for a secret id.
type SecretIDRequest struct {
	Custom     *credential.SecretIDText // nil: a random one
	Metadata   map[string]string        // see secretIDMetadata
	CIDRs      []string                 // within those of the role
	TokenCIDRs []string                 // within those of the role
	TTL        *time.Duration           // nil: as the role has it; not longer
	Uses       *int64                   // nil: as the role has it; not more
}

// CreateSecretID makes a secret id of a role. It needs update. Errors: errs.NotFound
// without the role, errs.BadRequest.
func (s *Service) CreateSecretID(ctx context.Context, c *node.Call, role string, req SecretIDRequest) (credential.SecretIDText, SecretIDInfo, error) {
	text := credential.NewSecretID(c.View.Cluster.TokenKey)
	if req.Custom != nil {
		text = *req.Custom
	}
	var record stored.SecretID
	_, err := s.node.Write(ctx, c, node.Operation{Name: "auth/approle/secret-id/create", Need: policy.Update}, func(a *gate.Admission) (state.Command, error) {
		a.Record.Fields = map[string]string{"role": role}
		r := c.View.AppRole(role)
		switch {
		case r == nil:
			return nil, noRole(role)
		case r.NoSecretID:
			return nil, errs.Errorf(errs.BadRequest, "bind_secret_id is not set on the role")
		}
		if err := req.check(r); err != nil {
			return nil, err
		}
		hash := text.Hash(c.View.Cluster.TokenKey, role)
		now := c.Now()
		record = stored.SecretID{
			Role: role, Hash: hash, Accessor: stored.SecretIDAccessor(hash, random.Bytes(8)), Created: now, Updated: now,
			TTL: r.SecretTTL, Uses: r.SecretUses, Metadata: secretIDMetadata(c, r, req.Metadata), CIDRs: req.CIDRs, TokenCIDRs: req.TokenCIDRs,
		}
		if req.TTL != nil {
			record.TTL = int64(wholeSeconds(*req.TTL) / time.Second)
		}
		if req.Uses != nil {
			record.Uses = *req.Uses
		}
		if record.TTL = min(record.TTL, int64(MaxTTL/time.Second)); record.TTL != 0 { // Vault's cut
			record.Expire = now + int64(clock.Seconds(record.TTL))
		}
		a.Record.Fields["secret_id_accessor"] = record.Accessor
		return &state.CreateSecretID{SecretID: record, Basis: state.BasedOn(r)}, nil
	})
	if err == nil && req.Custom == nil { // the caller knows a custom one already
		err = s.node.ConfirmSecret(c, "secret id")
	}
	if err != nil {
		return credential.SecretIDText{}, SecretIDInfo{}, err
	}
	return text, secretInfo(&record), nil
}

// check holds what is asked to what the role allows, and brings the lists to their
// form.
func (q *SecretIDRequest) check(r *stored.AppRole) error {
	if err := q.checkCustom(); err != nil {
		return err
	}
	if err := checkMetadata(q.Metadata); err != nil {
		return err
	}
	switch {
	case q.Uses != nil && (*q.Uses < 0 || *q.Uses > maxUses):
		return errs.Errorf(errs.BadRequest, "num_uses is between 0, which is no limit, and %d, not %d", int64(maxUses), *q.Uses)
	case q.Uses != nil && r.SecretUses > 0 && (*q.Uses == 0 || *q.Uses > r.SecretUses):
		return errs.Errorf(errs.BadRequest, "num_uses cannot be higher than the role's secret_id_num_uses, %d; 0 is no limit, and %d was asked for", r.SecretUses, *q.Uses)
	case q.TTL != nil && (*q.TTL < 0 || *q.TTL > maxExplicit):
		return errs.Errorf(errs.BadRequest, "ttl is between 0 and 876000h, not %s", *q.TTL)
	case q.TTL != nil && r.SecretTTL > 0 && (*q.TTL == 0 || *q.TTL > clock.Seconds(r.SecretTTL)):
		return errs.Errorf(errs.BadRequest, "ttl cannot be longer than the role's secret_id_ttl, %s; 0 does not end, and %s was asked for", clock.Seconds(r.SecretTTL), *q.TTL)
	}
	for _, list := range []struct {
		field string
		asked *[]string
		role  []string
	}{{"cidr_list", &q.CIDRs, r.SecretCIDRs}, {"token_bound_cidrs", &q.TokenCIDRs, r.TokenCIDRs}} {
		out, err := canonicalList(*list.asked, canonicalBound)
		if err != nil {
			return errs.Errorf(errs.BadRequest, "%s: %v", list.field, err)
		}
		if !stored.BoundsInside(out, list.role) {
			return errs.Errorf(errs.BadRequest, "%s is not within what the role allows", list.field)
		}
		*list.asked = out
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
		return errs.Errorf(errs.BadRequest, "missing secret_id")
	case len(text) < credential.MinCustomSecret || !visible(text, credential.MaxCustomSecret):
		return errs.Errorf(errs.BadRequest, "a secret_id of one's own choice is %d to %d printable ASCII characters without spaces", credential.MinCustomSecret, credential.MaxCustomSecret)
	case gate.LooksSecret(text) || strings.HasPrefix(text, credential.SecretIDPrefix):
		return errs.Errorf(errs.BadRequest, "the secret_id looks like a token, a share, or a secret id that Signet made, and must be another one")
	}
	return nil
}

// ListSecretIDs returns the accessors of a role's secret ids; errs.NotFound if it has
// none. It needs list.
func (s *Service) ListSecretIDs(c *node.Call, role string) ([]string, error) {
	var accessors []string
	err := s.node.Read(c, node.Operation{Name: "auth/approle/secret-id/list", Need: policy.List}, func(a *gate.Admission) error {
		a.Record.Fields = map[string]string{"role": role}
		if c.View.AppRole(role) == nil {
			return noRole(role)
		}
		now := c.Now()
		c.View.SecretIDs(role, func(id *stored.SecretID) {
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

// SecretIDRef names a secret id of a role: by itself, or by its accessor.
type SecretIDRef struct {
	Text     credential.SecretIDText
	Accessor string // if it is not ""
}

// findSecretID returns what ref names, or nil. Errors: errs.NotFound, in words, without the
// role, or without what an accessor stands for. With now 0 it finds expired ones too.
func findSecretID(c *node.Call, role string, ref SecretIDRef, now int64) (*stored.SecretID, error) {
	if c.View.AppRole(role) == nil {
		return nil, noRole(role)
	}
	var id *stored.SecretID
	if ref.Accessor != "" {
		id = c.View.SecretIDByAccessor(role, ref.Accessor)
	} else {
		id = c.View.SecretID(role, ref.Text.Hash(c.View.Cluster.TokenKey, role))
	}
	if id != nil && id.Expired(now) {
		id = nil
	}
	if id == nil && ref.Accessor != "" {
		return nil, errs.Errorf(errs.NotFound, "failed to find accessor entry for secret_id_accessor: %s", stateerr.Quote(ref.Accessor))
	}
	return id, nil
}

// LookupSecretID describes a secret id; nil if it is none of the role's. It needs
// update. Errors: errs.NotFound for an accessor that stands for none.
func (s *Service) LookupSecretID(c *node.Call, role string, ref SecretIDRef) (*SecretIDInfo, error) {
	var info *SecretIDInfo
	err := s.node.Read(c, node.Operation{Name: "auth/approle/secret-id/lookup", Need: policy.Update}, func(a *gate.Admission) error {
		a.Record.Fields = map[string]string{"role": role}
		id, err := findSecretID(c, role, ref, c.Now())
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

// DestroySecretID removes a secret id: no login that begins after it returns
// succeeds with it. A secret id that is none of the role's is no error. Tokens stay.
// It needs update, or delete where the request is a DELETE. Errors: errs.NotFound for
// an accessor that stands for none.
func (s *Service) DestroySecretID(ctx context.Context, c *node.Call, role string, ref SecretIDRef) error {
	need := policy.Update
	if c.Method == "DELETE" {
		need = policy.Delete
	}
	_, err := s.node.Write(ctx, c, node.Operation{Name: "auth/approle/secret-id/destroy", Need: need}, func(a *gate.Admission) (state.Command, error) {
		a.Record.Fields = map[string]string{"role": role}
		id, err := findSecretID(c, role, ref, 0) // this clock may be ahead of the others
		if err != nil {
			return nil, s.node.AfterBarrier(ctx, c, err)
		}
		if id == nil {
			c.MinorWarnings = append(c.MinorWarnings, "nothing was destroyed: the role does not have this secret id, or not any more")
			return nil, nil
		}
		a.Record.Fields["secret_id_accessor"] = id.Accessor
		return &state.DeleteSecretID{Role: role, Hash: id.Hash}, nil
	})
	return err
}

// TidySecretIDs removes what is expired now. Every command does, and expired secret
// ids are refused anyway; the verb is there for those who call Vault's. It needs
// update.
func (s *Service) TidySecretIDs(ctx context.Context, c *node.Call) error {
	_, err := s.node.Write(ctx, c, node.Operation{Name: "auth/approle/tidy", Need: policy.Update}, func(*gate.Admission) (state.Command, error) {
		return &state.Tick{}, nil
	})
	return err
}
