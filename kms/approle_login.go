package kms

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/state"
)

// credentials are a role id and a secret id that were found to be good.
type credentials struct {
	role   *state.AppRole
	secret *state.SecretID // nil: the role wants none
}

// credentials checks what a stranger shows. The same steps are done whatever is
// wrong, and what was is in the second result, for the audit log alone: the caller
// learns neither from words nor from time whether a role id exists.
func (c *Call) credentials(roleID, secretID string) (*credentials, string) {
	roleID = strings.TrimSpace(roleID)
	text := SecretIDFrom(secretID)
	key := c.view.Cluster.TokenKey
	if len(roleID) > maxRoleID || len(text.Reveal()) > maxCustomSecret {
		return nil, "form"
	}
	role := c.view.AppRoleByID(roleID)
	known := role != nil
	if !known {
		role = &state.AppRole{} // nobody's, for the same work
	}
	secret := c.view.SecretID(role.Name, text.hash(key, role.Name))
	formed := wellFormed(key, text.Reveal())
	allowed := c.mayLogInTo(role)
	if !known {
		return nil, "role_id"
	}
	c.refused = map[string]string{"role": role.Name}
	if role.NoSecretID {
		if !allowed {
			return nil, "address"
		}
		return &credentials{role, nil}, ""
	}
	if !formed || secret == nil {
		return nil, "secret_id"
	}
	c.refused["secret_id_accessor"] = secret.Accessor
	if wrong := c.outsideLimits(role, secret); wrong != "" {
		return nil, wrong
	}
	return &credentials{role, secret}, ""
}

// mayLogInTo reports whether a role takes logins from the caller's address.
func (c *Call) mayLogInTo(role *state.AppRole) bool {
	return len(role.SecretCIDRs) == 0 || within(role.SecretCIDRs, c.Remote)
}

// outsideLimits names the limit in time or address that refuses a secret id; "" if none does.
func (c *Call) outsideLimits(role *state.AppRole, secret *state.SecretID) string {
	switch {
	case secret.Expired(c.now()):
		return "expired"
	case !c.mayLogInTo(role) || len(secret.CIDRs) != 0 && !within(secret.CIDRs, c.Remote):
		return "address"
	case !state.BoundsInside(secret.TokenCIDRs, role.TokenCIDRs):
		return "token_bound_cidrs" // the role was narrowed since
	}
	return ""
}

// admitted is credentials for a verb: ErrInvalidCredentials for what is wrong with
// them, and for good ones ErrApplicationBlocked.
func (s *Service) admitted(c *Call, roleID, secretID string) (*credentials, error) {
	found, wrong := c.credentials(roleID, secretID)
	if found == nil {
		if c.refused == nil {
			c.refused = map[string]string{}
		}
		c.refused["cause"] = wrong
		return nil, ErrInvalidCredentials
	}
	if name := found.role.Application; name != "" {
		if err := c.view.notBlocked(name); err != nil {
			return nil, err
		}
	}
	return found, nil
}

// notBlocked refuses a blocked application, and one that is gone.
func (v *view) notBlocked(name string) error {
	a := v.Application(name)
	switch {
	case a == nil:
		return ErrInvalidToken
	case a.Blocked != 0:
		return saying(ErrApplicationBlocked, "the application %s is blocked: %s", name, a.Reason)
	}
	return nil
}

// hash of the secret id, nil where the role wants none.
func (f *credentials) hash() []byte {
	if f.secret == nil {
		return nil
	}
	return f.secret.Hash
}

// LoginAppRole makes a token for who shows a role id, and a secret id of it unless
// the role wants none. It needs no token. It spends a use of the secret id, in one
// command with the token, so n uses are n logins, however many arrive at once or
// before a crash.
//
// Errors: ErrInvalidCredentials, the same for every cause; ErrApplicationBlocked for
// who shows good ones; *Limited; those of a write, Doubted where the role or its
// application was narrowed while the login was under way; and ErrAuditUnavailable
// while little space is left for the audit log, which strangers must not use up.
func (s *Service) LoginAppRole(ctx context.Context, c *Call, roleID, secretID string) (Token, TokenInfo, error) {
	if s.audit.LowSpace() {
		err := saying(ErrAuditUnavailable, "the disk of the audit log is almost full: only requests with a token are served")
		s.Reject(c.Origin, c, err)
		return Token{}, TokenInfo{}, err
	}
	found, err := s.admitted(c, roleID, secretID)
	if s.doubts(c, err) {
		return Token{}, TokenInfo{}, stale(err)
	}
	if err == nil && !c.limited {
		err = s.limitLogin(c, found.role.Application)
		c.limited = err == nil
	}
	if err != nil {
		s.Reject(c.Origin, c, err)
		return Token{}, TokenInfo{}, err
	}
	token := newToken(c.view.Cluster.TokenKey)
	record := c.loginToken(found, token)
	c.warnOfPolicies(&c.Warnings, record.Policies)
	rec := s.credentialRecord(c, found, "auth/approle/login")
	rec.Fields["new_accessor"], rec.Fields["new_policies"] = record.Accessor, strings.Join(record.Policies, ", ")
	cmd := &state.LoginAppRole{Role: found.role.Name, RoleID: found.role.RoleID, Hash: found.hash(), Token: record}
	if err := s.spendCredentials(ctx, c, rec, found, cmd); inConflict(err) {
		return Token{}, TokenInfo{}, stale(err)
	} else if err != nil {
		return Token{}, TokenInfo{}, err
	}
	return token, infoOf(&record, c.now()), nil
}

// credentialRecord is what the records of a request with credentials have in common.
func (s *Service) credentialRecord(c *Call, found *credentials, operation string) *audit.Record {
	rec := &audit.Record{
		RequestID: c.RequestID, Operation: operation, Method: c.Method, Path: gate.Scrub(c.Path), Remote: c.Remote,
		Application: found.role.Application, Fields: map[string]string{"role": found.role.Name},
	}
	if found.secret != nil {
		rec.Fields["secret_id_accessor"] = found.secret.Accessor
	}
	return rec
}

// spendCredentials proposes cmd between its intent and its outcome, like write, but
// for somebody whom no policy admits: the credentials do. Errors: those of a write,
// and what admitted returns, should it have become so since.
func (s *Service) spendCredentials(ctx context.Context, c *Call, rec *audit.Record, found *credentials, cmd state.Command) error {
	id := newProposal()
	rec.Proposal = hex.EncodeToString(id)
	intent := *rec
	intent.Type = audit.TypeIntent
	if err := s.audit.Append(&intent); err != nil {
		return translate(err)
	}
	ctx, cancel := detached(ctx)
	defer cancel()
	began := time.Now()
	var done applied
	err := s.confirmAddress(c, found.role.Name)
	if err == nil {
		done, err = s.propose(ctx, id, cmd)
	}
	if errors.Is(err, ErrInvalidCredentials) {
		err = ErrInvalidCredentials // spent, expired or destroyed since the view was taken: the usual words
	}
	rec.Type, rec.Outcome, rec.Code, rec.Duration = audit.TypeOutcome, outcome(err), Code(err), time.Since(began)
	if after, ok := done.result.(*state.SecretID); err == nil && ok && found.secret.Uses != 0 {
		rec.Fields["uses_left"] = fmt.Sprint(after.Uses)
	}
	if auditErr := s.audit.Append(rec); auditErr != nil {
		kept := s.audit.AppendLate(rec)
		switch {
		case err == nil && !kept:
			err = outcomeLost
		case err == nil:
			err = c.unrecorded("this", auditErr)
		}
	}
	if err == nil {
		c.view, c.fenced = c.view.WithState(done.state), true
	}
	return err
}

// confirmAddress checks the caller's address against the newest state of a role, which may have
// changed while the intent was written. The state machine checks the rest of a login, but knows
// no address. Errors: ErrInvalidCredentials, ErrSealed.
func (s *Service) confirmAddress(c *Call, role string) error {
	v := s.currentView()
	if v == nil {
		return ErrSealed
	}
	if r := v.AppRole(role); r != nil && !c.mayLogInTo(r) {
		return ErrInvalidCredentials
	}
	return nil
}

// loginToken is the token that a login gives: an orphan with the policies of role
// and application.
func (c *Call) loginToken(found *credentials, token Token) state.Token {
	r, now := found.role, c.now()
	asked := inSeconds(r.TTL)
	if asked == 0 {
		asked = DefaultTTL
		for _, most := range []int64{r.MaxTTL, r.ExplicitMax} { // nobody asked: no reason for a warning
			if most != 0 {
				asked = min(asked, inSeconds(most))
			}
		}
	}
	ttl, warnings := grantedWithin(inSeconds(r.MaxTTL), asked, inSeconds(r.Period), inSeconds(r.ExplicitMax), 0)
	c.Warnings = append(c.Warnings, warnings...)
	t := state.Token{
		Hash: token.hash(), Accessor: state.AccessorFor(token.hash(), randomText(8)), Policies: r.LoginPolicies(c.view.Application(r.Application)), Meta: map[string]string{},
		DisplayName: "approle", Path: state.LoginPath, Created: now, TTL: int64(ttl / time.Second), Expire: now + int64(ttl), Renewable: true,
		Period: r.Period, ExplicitMax: r.ExplicitMax, Uses: r.Uses, BoundCIDRs: r.TokenCIDRs, Application: r.Application,
	}
	if found.secret != nil {
		maps.Copy(t.Meta, found.secret.Metadata)
		if len(found.secret.TokenCIDRs) != 0 {
			t.BoundCIDRs = found.secret.TokenCIDRs
		}
	}
	t.Meta[state.LoginRole] = r.Name
	return t
}

// IdentifyApplication finds the caller behind a role id and a secret id as LoginAppRole
// does, and makes no token: for the HTTP Basic authentication of RFC 6749, section 2.3.1.
// The caller has the policies and the application that a login would give it, which may
// be "", and no token of its own: it can neither make nor renew one. A limited secret id
// loses a use when the request was read: see Reauthenticate.
//
// Like Identify it writes no record of a refusal: give the call to Reject. It counts the
// request against the rate limits of the application and, by the accessor of the secret
// id, against those of tokens.
//
// Errors: ErrInvalidCredentials, the same for every cause; ErrApplicationBlocked;
// *Limited; ErrAuditUnavailable.
func (s *Service) IdentifyApplication(c *Call, roleID, secretID string) error {
	if c.token != nil { // when the request was decided before
		return nil
	}
	if s.audit.LowSpace() {
		return saying(ErrAuditUnavailable, "the disk of the audit log is almost full: only requests with a token are served")
	}
	found, err := s.admitted(c, roleID, secretID)
	if s.doubts(c, err) {
		return stale(err)
	}
	if err != nil {
		return err
	}
	t, caller, err := c.loginCaller(found)
	if err != nil {
		return err
	}
	if err := s.limitToken(c, caller); err != nil {
		return err
	}
	c.SetLogin(&login{service: s, roleID: roleID, secret: SecretIDFrom(secretID)}, t, caller)
	return nil
}

// AuthenticateApplication is IdentifyApplication and Reauthenticate, for a request without
// a body.
func (s *Service) AuthenticateApplication(c *Call, roleID, secretID string) error {
	if err := s.IdentifyApplication(c, roleID, secretID); err != nil {
		return err
	}
	return s.Reauthenticate(c)
}
