package auth

import (
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/stored"
)

// TokenInfo is a token without the token.
type TokenInfo struct {
	Accessor    string
	Policies    []string
	Meta        map[string]string
	DisplayName string
	Path        string
	Orphan      bool
	Renewable   bool
	Created     time.Time
	TTL         time.Duration // granted at creation; 0 never expires
	Expires     time.Time     // zero never
	Left        time.Duration // rounded up to seconds; 0 with Expires zero
	Renewed     time.Time     // zero never
	Period      time.Duration // that each renewal grants; 0 not periodic
	ExplicitMax time.Duration // from creation; 0 none
	Uses        int64         // left; 0 no limit, -1 none: this request spent the last
	Role        string        // the token role it was made through
	BoundCIDRs  []string      // where it may be used from; empty anywhere
	Application string        // that it belongs to
}

func infoOf(t *stored.Token, now int64) TokenInfo {
	i := TokenInfo{
		Accessor: t.Accessor, Policies: t.Policies, Meta: t.Meta, DisplayName: t.DisplayName, Path: t.Path,
		Orphan: len(t.Parent) == 0, Renewable: t.Renewable, Created: time.Unix(0, t.Created).UTC(), TTL: clock.Seconds(t.TTL),
		Period: clock.Seconds(t.Period), ExplicitMax: clock.Seconds(t.ExplicitMax), Uses: t.Uses, Role: t.Role, BoundCIDRs: t.BoundCIDRs, Application: t.Application,
	}
	if t.Expire != 0 {
		i.Expires = time.Unix(0, t.Expire).UTC()
		i.Left = clock.Seconds(clock.CeilSeconds(max(0, t.Expire-now)))
	}
	if t.Renewed != 0 {
		i.Renewed = time.Unix(0, t.Renewed).UTC()
	}
	return i
}

// describe is infoOf, and knows that a caller whose last use this request spent
// has none left, where 0 would mean that there is no limit.
func describe(c *node.Call, t *stored.Token) TokenInfo {
	info := infoOf(t, c.Now())
	if c.LastUse() && t.ID() == c.Token.ID() {
		info.Uses = -1
	}
	return info
}

// TokenRef names a token: by itself, by its accessor, or as the caller's own.
type TokenRef struct {
	Self     bool
	Token    credential.Token
	Accessor string
}

func (s *Service) resolve(c *node.Call, ref TokenRef) (*stored.Token, error) {
	return s.resolveAt(c, ref, c.Now())
}

// resolveAt is resolve at a time, unix nanoseconds; at 0 it finds expired tokens too, and
// those whose last use was spent, since the request that spent it may not be over.
func (s *Service) resolveAt(c *node.Call, ref TokenRef, now int64) (*stored.Token, error) {
	var t *stored.Token
	switch {
	case ref.Self:
		t = c.Token
	case ref.Accessor != "":
		t = c.View.TokenByAccessor(ref.Accessor)
	default:
		t = access.LookupToken(c.View, ref.Token.Reveal(), now)
	}
	if t == nil || now != 0 && t.Expired(now) {
		if ref.Accessor != "" {
			return nil, errs.Errorf(errs.TokenNotFound, "invalid accessor")
		}
		return nil, errs.Errorf(errs.TokenNotFound, "token not found")
	}
	if t.ID() == c.Token.ID() {
		t = c.Token // as the use that this request spent left it
	}
	return t, nil
}

// LookupToken describes a token. It needs read on a lookup-self path and update
// on the others.
func (s *Service) LookupToken(c *node.Call, ref TokenRef) (TokenInfo, error) {
	need := policy.Update
	if ref.Self && c.Method == "GET" {
		need = policy.Read
	}
	var info TokenInfo
	err := s.node.Read(c, node.Operation{Name: "auth/token/lookup", Need: need}, func(a *gate.Admission) error {
		t, err := s.resolve(c, ref)
		if err != nil && ref.Accessor == "" {
			return errs.TokenNotFound // in these words alone it is a 403, as Vault answers this verb
		}
		if err != nil {
			return err
		}
		a.Record.Fields = map[string]string{"accessor": t.Accessor}
		info = describe(c, t)
		return nil
	})
	return info, err
}

// ListAccessors returns the accessor of every token there is, in their order. It
// needs list and sudo: with them every token can be revoked.
func (s *Service) ListAccessors(c *node.Call) ([]string, error) {
	var accessors []string
	err := s.node.Read(c, node.Operation{Name: "auth/token/accessors", Need: policy.List | policy.Sudo}, func(*gate.Admission) error {
		accessors = c.View.Accessors()
		return nil
	})
	return accessors, err
}
