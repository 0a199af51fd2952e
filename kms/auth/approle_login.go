package auth

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stored"
)

// credentials are a role id and a secret id that were found to be good.
type credentials struct {
	role   *stored.AppRole
	secret *stored.SecretID // nil: the role wants none
}

// checkCredentials checks what a stranger shows. The same steps are done whatever is
// wrong, and what was is in the second result, for the audit log alone: the caller
// learns neither from words nor from time whether a role id exists.
func checkCredentials(c *node.Call, roleID, secretID string) (*credentials, string) {
	roleID = strings.TrimSpace(roleID)
	text := credential.SecretIDFrom(secretID)
	key := c.View.Cluster.TokenKey
	if len(roleID) > credential.MaxRoleID || len(text.Reveal()) > credential.MaxCustomSecret {
		return nil, "form"
	}
	role := c.View.AppRoleByID(roleID)
	known := role != nil
	if !known {
		role = &stored.AppRole{} // nobody's, for the same work
	}
	secret := c.View.SecretID(role.Name, text.Hash(key, role.Name))
	formed := credential.WellFormed(key, text.Reveal())
	allowed := mayLogInTo(c, role)
	if !known {
		return nil, "role_id"
	}
	c.RefusalFields = map[string]string{"role": role.Name}
	if role.NoSecretID {
		if !allowed {
			return nil, "address"
		}
		return &credentials{role, nil}, ""
	}
	if !formed || secret == nil {
		return nil, "secret_id"
	}
	c.RefusalFields["secret_id_accessor"] = secret.Accessor
	if wrong := outsideLimits(c, role, secret); wrong != "" {
		return nil, wrong
	}
	return &credentials{role, secret}, ""
}

// mayLogInTo reports whether a role takes logins from the caller's address.
func mayLogInTo(c *node.Call, role *stored.AppRole) bool {
	return len(role.SecretCIDRs) == 0 || access.AddressIn(role.SecretCIDRs, c.Remote)
}

// outsideLimits names the limit in time or address that refuses a secret id; "" if none does.
func outsideLimits(c *node.Call, role *stored.AppRole, secret *stored.SecretID) string {
	switch {
	case secret.Expired(c.Now()):
		return "expired"
	case !mayLogInTo(c, role) || len(secret.CIDRs) != 0 && !access.AddressIn(secret.CIDRs, c.Remote):
		return "address"
	case !stored.BoundsInside(secret.TokenCIDRs, role.TokenCIDRs):
		return "token_bound_cidrs" // the role was narrowed since
	}
	return ""
}

// admitted is credentials for a verb: errs.InvalidCredentials for what is wrong with
// them, and for good ones errs.ApplicationBlocked.
func (s *Service) admitted(c *node.Call, roleID, secretID string) (*credentials, error) {
	found, wrong := checkCredentials(c, roleID, secretID)
	if found == nil {
		if c.RefusalFields == nil {
			c.RefusalFields = map[string]string{}
		}
		c.RefusalFields["cause"] = wrong
		return nil, errs.InvalidCredentials
	}
	if name := found.role.Application; name != "" {
		if err := access.CheckApplication(c.View, name); err != nil {
			return nil, err
		}
	}
	return found, nil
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
// Errors: errs.InvalidCredentials, the same for every cause; errs.ApplicationBlocked for
// who shows good ones; *Limited; those of a write, Doubted where the role or its
// application was narrowed while the login was under way; and errs.AuditUnavailable
// while little space is left for the audit log, which strangers must not use up.
func (s *Service) LoginAppRole(ctx context.Context, c *node.Call, roleID, secretID string) (credential.Token, TokenInfo, error) {
	if s.audit.LowSpace() {
		err := errs.Errorf(errs.AuditUnavailable, "the disk of the audit log is almost full: only requests with a token are served")
		s.node.Reject(c.Origin, c, err)
		return credential.Token{}, TokenInfo{}, err
	}
	found, err := s.admitted(c, roleID, secretID)
	if s.node.NeedsLatest(c, err) {
		return credential.Token{}, TokenInfo{}, errs.Stale(err)
	}
	if err == nil && !c.RateChecked {
		err = s.quota.LimitLogin(c, found.role.Application)
		c.RateChecked = err == nil
	}
	if err != nil {
		s.node.Reject(c.Origin, c, err)
		return credential.Token{}, TokenInfo{}, err
	}
	token := credential.NewToken(c.View.Cluster.TokenKey)
	record := loginToken(c, found, token)
	warnOfPolicies(c, &c.Warnings, record.Policies)
	rec := s.credentialRecord(c, found, "auth/approle/login")
	rec.Fields["new_accessor"], rec.Fields["new_policies"] = record.Accessor, strings.Join(record.Policies, ", ")
	cmd := &state.LoginAppRole{Role: found.role.Name, RoleID: found.role.RoleID, Hash: found.hash(), Token: record}
	if err := s.spendCredentials(ctx, c, rec, found, cmd); translate.IsConflict(err) {
		return credential.Token{}, TokenInfo{}, errs.Stale(err)
	} else if err != nil {
		return credential.Token{}, TokenInfo{}, err
	}
	return token, infoOf(&record, c.Now()), nil
}

// credentialRecord is what the records of a request with credentials have in common.
func (s *Service) credentialRecord(c *node.Call, found *credentials, operation string) *audit.Record {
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
func (s *Service) spendCredentials(ctx context.Context, c *node.Call, rec *audit.Record, found *credentials, cmd state.Command) error {
	id := random.ProposalID()
	rec.Proposal = hex.EncodeToString(id)
	intent := *rec
	intent.Type = audit.TypeIntent
	if err := s.audit.Append(&intent); err != nil {
		return translate.Error(err)
	}
	ctx, cancel := replica.Detach(ctx)
	defer cancel()
	began := time.Now()
	var done machine.Applied
	err := s.confirmAddress(c, found.role.Name)
	if err == nil {
		done, err = s.proposer.Propose(ctx, id, cmd)
	}
	if errors.Is(err, errs.InvalidCredentials) {
		err = errs.InvalidCredentials // spent, expired or destroyed since the view was taken: the usual words
	}
	rec.Type, rec.Outcome, rec.Code, rec.Duration = audit.TypeOutcome, translate.Outcome(err), errs.Code(err), time.Since(began)
	if after, ok := done.Result.(*stored.SecretID); err == nil && ok && found.secret.Uses != 0 {
		rec.Fields["uses_left"] = fmt.Sprint(after.Uses)
	}
	if auditErr := s.audit.Append(rec); auditErr != nil {
		kept := s.audit.AppendLate(rec)
		switch {
		case err == nil && !kept:
			err = translate.ErrOutcomeLost
		case err == nil:
			err = c.WarnUnrecorded("this", auditErr)
		}
	}
	if err == nil {
		c.View, c.Fenced = c.View.WithState(done.State), true
	}
	return err
}

// confirmAddress checks the caller's address against the newest state of a role, which may have
// changed while the intent was written. The state machine checks the rest of a login, but knows
// no address. Errors: errs.InvalidCredentials, errs.Sealed.
func (s *Service) confirmAddress(c *node.Call, role string) error {
	v := s.replica.View()
	if v == nil {
		return errs.Sealed
	}
	if r := v.AppRole(role); r != nil && !mayLogInTo(c, r) {
		return errs.InvalidCredentials
	}
	return nil
}

// loginToken is the token that a login gives: an orphan with the policies of role
// and application.
func loginToken(c *node.Call, found *credentials, token credential.Token) stored.Token {
	r, now := found.role, c.Now()
	asked := clock.Seconds(r.TTL)
	if asked == 0 {
		asked = DefaultTTL
		for _, most := range []int64{r.MaxTTL, r.ExplicitMax} { // nobody asked: no reason for a warning
			if most != 0 {
				asked = min(asked, clock.Seconds(most))
			}
		}
	}
	ttl, warnings := grantedWithin(clock.Seconds(r.MaxTTL), asked, clock.Seconds(r.Period), clock.Seconds(r.ExplicitMax), 0)
	c.Warnings = append(c.Warnings, warnings...)
	t := stored.Token{
		Hash: token.Hash(), Accessor: stored.AccessorFor(token.Hash(), random.Text(8)), Policies: r.LoginPolicies(c.View.Application(r.Application)), Meta: map[string]string{},
		DisplayName: "approle", Path: stored.LoginPath, Created: now, TTL: int64(ttl / time.Second), Expire: now + int64(ttl), Renewable: true,
		Period: r.Period, ExplicitMax: r.ExplicitMax, Uses: r.Uses, BoundCIDRs: r.TokenCIDRs, Application: r.Application,
	}
	if found.secret != nil {
		maps.Copy(t.Meta, found.secret.Metadata)
		if len(found.secret.TokenCIDRs) != 0 {
			t.BoundCIDRs = found.secret.TokenCIDRs
		}
	}
	t.Meta[stored.LoginRole] = r.Name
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
// Errors: errs.InvalidCredentials, the same for every cause; errs.ApplicationBlocked;
// *Limited; errs.AuditUnavailable.
func (s *Service) IdentifyApplication(c *node.Call, roleID, secretID string) error {
	if c.Token != nil { // when the request was decided before
		return nil
	}
	if s.audit.LowSpace() {
		return errs.Errorf(errs.AuditUnavailable, "the disk of the audit log is almost full: only requests with a token are served")
	}
	found, err := s.admitted(c, roleID, secretID)
	if s.node.NeedsLatest(c, err) {
		return errs.Stale(err)
	}
	if err != nil {
		return err
	}
	t, caller, err := loginCaller(c, found)
	if err != nil {
		return err
	}
	if err := s.quota.LimitToken(c, caller); err != nil {
		return err
	}
	c.SetLogin(&login{service: s, roleID: roleID, secret: credential.SecretIDFrom(secretID)}, t, caller)
	return nil
}

// AuthenticateApplication is IdentifyApplication and Reauthenticate, for a request without
// a body.
func (s *Service) AuthenticateApplication(c *node.Call, roleID, secretID string) error {
	if err := s.IdentifyApplication(c, roleID, secretID); err != nil {
		return err
	}
	return s.node.Reauthenticate(c)
}
