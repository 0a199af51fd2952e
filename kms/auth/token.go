package auth

import (
	"errors"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// TokenInfo describes a token without revealing it.
type TokenInfo struct {
	Accessor    string // for a batch token, only its name in the audit log
	Batch       bool
	Policies    []string
	Meta        map[string]string
	DisplayName string
	Path        string
	Orphan      bool
	Renewable   bool
	Created     time.Time
	TTL         time.Duration // lifetime at creation; 0 if it never expires
	Expires     time.Time     // zero if it never expires
	Left        time.Duration // remaining lifetime, rounded up to seconds; 0 if it never expires
	Renewed     time.Time     // zero if never renewed
	Period      time.Duration // lifetime granted by each renewal; 0 if not periodic
	ExplicitMax time.Duration // maximum total lifetime, including renewals; 0 if none
	Uses        int64         // remaining uses; 0 if unlimited, -1 if this request used the token up
	Role        string        // token role used to create the token, if any
	BoundCIDRs  []string      // allowed client addresses; empty allows all
	Application string        // the owning application, if any
	LoginRole   string        // role of the auth method, if the token comes from a login

	Parent      wire.ParentLimits
	Descendants *wire.Descendants // nil unless this describes a single lookup
}

// Data returns the response data of a lookup, with an empty ID.
func (t TokenInfo) Data() *wire.TokenData {
	d := &wire.TokenData{
		Accessor: t.Accessor, Policies: t.Policies, Path: t.Path, Meta: t.Meta,
		DisplayName: t.DisplayName, Orphan: t.Orphan, CreationTime: t.Created.Unix(), CreationTTL: int64(t.TTL / time.Second),
		IssueTime: t.Created, TTL: int64(t.Left / time.Second), Type: wire.ServiceToken, Renewable: t.Renewable,
		NumUses: t.Uses, Period: int64(t.Period / time.Second), ExplicitMaxTTL: int64(t.ExplicitMax / time.Second),
		Role: t.Role, BoundCIDRs: t.BoundCIDRs, Application: t.Application,
		LoginRole: t.LoginRole, ParentLimits: t.Parent, Descendants: t.Descendants,
	}
	if !t.Renewed.IsZero() {
		d.LastRenewal, d.LastRenewalTime = &t.Renewed, t.Renewed.Unix()
	}
	if !t.Expires.IsZero() {
		d.ExpireTime = &t.Expires
	}
	if t.Batch {
		d.Type, d.Accessor, d.AuditID = wire.BatchToken, "", t.Accessor
	}
	return d
}

func infoOf(t *authstate.Token, now int64) TokenInfo {
	i := TokenInfo{
		Accessor: t.Accessor, Batch: t.Batch() != nil, Policies: t.Policies, Meta: t.Meta, DisplayName: t.DisplayName, Path: t.Path,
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
	if t.FromLogin() { // the creator of any other token chooses its metadata
		i.LoginRole = t.Meta[authstate.LoginRole]
	}
	return i
}

// describe returns a token's details for a response. If this request consumed the token's last use,
// the remaining uses are reported as -1, because 0 means unlimited.
func (s *Service) describe(c *node.Call, t *authstate.Token) TokenInfo {
	info := infoOf(t, c.Now())
	info.Parent = s.ancestorsEnd(c, t).limits(t, c.Now())
	if c.LastUse() && t.ID() == c.Token.ID() {
		info.Uses = -1
	}
	return info
}

// TokenRef identifies a token by value, by accessor, or as the caller's own.
type TokenRef struct {
	Self     bool
	Token    credential.Token
	Accessor string

	MayBeGone bool // a revocation answers a warning instead of an error for which IsGone is true
}

func (s *Service) resolve(c *node.Call, ref TokenRef) (*authstate.Token, error) {
	return s.resolveAt(c, ref, c.Now())
}

// resolveAt looks up a token that is valid at the given time, in Unix nanoseconds. With a time of
// 0, it also finds tokens that have expired or have no uses left.
func (s *Service) resolveAt(c *node.Call, ref TokenRef, now int64) (*authstate.Token, error) {
	var t *authstate.Token
	switch {
	case ref.Self:
		t = c.Token
	case ref.Accessor != "":
		t = c.View.TokenByAccessor(ref.Accessor)
	default:
		var err error
		if t, err = s.node.LookupToken(c, ref.Token.Reveal(), now); err != nil {
			return nil, err
		}
	}

	expired := t != nil && now != 0 && t.Expired(now)
	if t == nil || expired {
		if ref.Accessor != "" {
			return nil, Malformed(errs.Errorf(errs.TokenNotFound, "invalid accessor"), "accessor", ref.flaw(c))
		}
		return nil, Malformed(errs.Errorf(errs.TokenNotFound, "token not found"), "token", ref.flaw(c))
	}
	if t.ID() == c.Token.ID() {
		t = c.Token // t is the caller's own token; prefer c.Token, whose use count already includes this request
	}
	return t, nil
}

// LookupToken describes a token. It needs the read capability for a GET of the caller's own token,
// and the update capability otherwise.
func (s *Service) LookupToken(c *node.Call, ref TokenRef) (TokenInfo, error) {
	need := policy.Update
	if ref.Self && c.Method == "GET" {
		need = policy.Read
	}
	var info TokenInfo
	err := s.node.Read(c, node.Operation{Name: "auth/token/lookup", Need: need}, func(a *gate.Admission) error {
		t, err := s.resolve(c, ref)
		if errors.Is(err, errs.TokenNotFound) && ref.Accessor == "" {
			return Malformed(errs.TokenNotFound, "token", ref.flaw(c)) // the API maps this text to HTTP 403, as Vault does
		}
		if err != nil {
			return err
		}
		a.Record.Fields = map[string]string{"accessor": t.Accessor}
		info = s.describe(c, t)
		info.Descendants = countDescendants(c, t)
		return nil
	})
	return info, err
}

// ListAccessors returns the sorted accessors of all tokens. The caller needs the list and sudo
// capabilities, because an accessor is enough to revoke a token.
func (s *Service) ListAccessors(c *node.Call) ([]string, error) {
	var accessors []string
	err := s.node.Read(c, listAccessorsOperation(), func(*gate.Admission) error {
		accessors = c.View.Accessors()
		return nil
	})
	return accessors, err
}
