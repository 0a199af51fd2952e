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

// credentials holds the records for a verified role id and secret id.
type credentials struct {
	role   *stored.AppRole
	secret *stored.SecretID // nil if the role requires no secret id
}

// checkCredentials verifies an unauthenticated client's role id and secret id. On failure it
// returns nil and the cause, which goes to the audit log but never to the client. It does the same
// work for known and unknown role ids, so that timing does not reveal which exist. Unless at is
// nil, the role must belong to that mount.
func checkCredentials(c *node.Call, at *stored.Mount, roleID, secretID string) (*credentials, string) {
	roleID = strings.TrimSpace(roleID)
	text := credential.SecretIDFrom(secretID)
	key := c.View.Cluster.TokenKey
	if len(roleID) > credential.MaxRoleID || len(text.Reveal()) > credential.MaxCustomSecret {
		return nil, "form"
	}
	role := c.View.AppRoleByID(roleID)
	known := role != nil && (at == nil || mountOf(c, role).UUID == at.UUID)
	if !known {
		role = &stored.AppRole{} // continue with a dummy role, so that timing does not reveal whether the role id exists
	}
	secret := c.View.SecretID(role.Name, text.Hash(key, role.Name))
	formed := credential.WellFormed(key, text.Reveal())
	allowed := mayLogInTo(c, role)
	if !known {
		return nil, "role_id"
	}
	c.RefusalFields, c.RefusedApplication = map[string]string{"role": c.View.Mounts().RoleLabel(role.Name)}, role.Application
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
	if cause := violatedLimit(c, role, secret); cause != "" {
		return nil, cause
	}
	return &credentials{role, secret}, ""
}

// mayLogInTo reports whether a role accepts logins from the caller's address.
func mayLogInTo(c *node.Call, role *stored.AppRole) bool {
	return len(role.SecretCIDRs) == 0 || access.AddressIn(role.SecretCIDRs, c.Remote)
}

// violatedLimit checks a secret id's expiry and address restrictions. It returns the name of the
// first check that fails, or "" if all pass.
func violatedLimit(c *node.Call, role *stored.AppRole, secret *stored.SecretID) string {
	switch {
	case secret.Expired(c.Now()):
		return "expired"
	case !mayLogInTo(c, role) || len(secret.CIDRs) != 0 && !access.AddressIn(secret.CIDRs, c.Remote):
		return "address"
	case !stored.BoundsInside(secret.TokenCIDRs, role.TokenCIDRs):
		return "token_bound_cidrs" // the role's address list was tightened after the secret id was created
	}
	return ""
}

// authenticate verifies credentials and notes the cause of a failure for the audit log. It returns
// errs.InvalidCredentials for bad credentials, and errs.ApplicationBlocked for valid credentials of
// a blocked application.
func (s *Service) authenticate(c *node.Call, at *stored.Mount, roleID, secretID string) (*credentials, error) {
	found, cause := checkCredentials(c, at, roleID, secretID)
	if found == nil {
		if c.RefusalFields == nil {
			c.RefusalFields = map[string]string{}
		}
		c.RefusalFields["cause"] = cause
		return nil, errs.InvalidCredentials
	}
	if name := found.role.Application; name != "" {
		if err := access.CheckApplication(c.View, name); err != nil {
			return nil, err
		}
	}
	return found, nil
}

// hash returns the secret id's hash, or nil if the role requires no secret id.
func (f *credentials) hash() []byte {
	if f.secret == nil {
		return nil
	}
	return f.secret.Hash
}

// LoginAppRole exchanges AppRole credentials for a token. The secret id is needed only if the role
// requires one, and the request itself needs no token. Consuming a use of the secret id and
// creating the token are one atomic write, so n uses allow exactly n logins.
//
// All invalid credentials give the same error, errs.InvalidCredentials. Only valid credentials can
// give errs.ApplicationBlocked. If the audit disk is nearly full, logins fail with
// errs.AuditUnavailable, so that unauthenticated clients cannot fill it. If the settings of the
// role or its application are tightened meanwhile, the login fails with an error marked by
// errs.Stale. Other errors: errs.RateLimited and write errors.
func (s *Service) LoginAppRole(ctx context.Context, c *node.Call, roleID, secretID string) (credential.Token, TokenInfo, error) {
	if s.audit.LowSpace() {
		s.node.Reject(c.Origin, c, errLowSpace)
		return credential.Token{}, TokenInfo{}, errLowSpace
	}
	var found *credentials
	at, err := appRoleMount(c)
	if err == nil {
		found, err = s.authenticate(c, at, roleID, secretID)
	}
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
	if at.IssuesBatch(found.role) {
		return loginBatch(ctx, s, c, found, record, rec)
	}
	rec.Fields["new_accessor"], rec.Fields["new_policies"] = record.Accessor, strings.Join(record.Policies, ", ")
	cmd := &state.LoginAppRole{Role: found.role.Name, RoleID: found.role.RoleID, Hash: found.hash(), Token: record}
	if err := s.commitWithCredentials(ctx, c, rec, found, cmd); translate.IsConflict(err) {
		return credential.Token{}, TokenInfo{}, errs.Stale(err)
	} else if err != nil {
		return credential.Token{}, TokenInfo{}, err
	}
	return token, infoOf(&record, c.Now()), nil
}

// credentialRecord returns the fields shared by the audit records of a request with AppRole
// credentials.
func (s *Service) credentialRecord(c *node.Call, found *credentials, operation string) *audit.Record {
	rec := &audit.Record{
		RequestID: c.RequestID, Operation: operation, Method: c.Method, Path: gate.Scrub(c.Path), Remote: c.Remote,
		Application: found.role.Application, Fields: map[string]string{"role": c.View.Mounts().RoleLabel(found.role.Name)},
	}
	if found.secret != nil {
		rec.Fields["secret_id_accessor"] = found.secret.Accessor
	}
	return rec
}

// commitWithCredentials commits cmd and audits its intent and outcome, like [node.Node.Write]. The
// write is authorized by AppRole credentials instead of a policy. If the credentials became
// unusable after they were checked, it returns the same errors as Service.authenticate.
func (s *Service) commitWithCredentials(ctx context.Context, c *node.Call, rec *audit.Record, found *credentials, cmd state.Command) error {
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
		done, err = s.proposer.ProposeFor(ctx, &state.Numbered{Proposal: id, Mount: c.MountBasis(), Command: cmd})
	}
	if errors.Is(err, errs.InvalidCredentials) {
		err = errs.InvalidCredentials // drop the error's details, so that all failed logins look the same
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

// confirmAddress checks the caller's IP address against the role again, just before a login is
// proposed. The role may have changed while the login waited for the audit log. The state machine
// rechecks everything else about a login, but does not see the address. Errors:
// errs.InvalidCredentials, errs.Sealed.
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

// loginToken builds the token for a login: an orphan with the policies of the role and its
// application.
func loginToken(c *node.Call, found *credentials, token credential.Token) stored.Token {
	r, m, now := found.role, mountOf(c, found.role), c.Now()
	requested := clock.Seconds(r.TTL)
	if requested == 0 {
		requested = defaultTTL(m)
		for _, limit := range []int64{r.MaxTTL, r.ExplicitMax} { // cap the default TTL here, to avoid a "TTL capped" warning later
			if limit != 0 {
				requested = min(requested, clock.Seconds(limit))
			}
		}
	}
	ttl, warnings := grantTTL(m, clock.Seconds(r.MaxTTL), requested, clock.Seconds(r.Period), clock.Seconds(r.ExplicitMax), 0)
	c.Warnings = append(c.Warnings, warnings...)
	t := stored.Token{
		Hash: token.Hash(), Accessor: stored.AccessorFor(token.Hash(), random.Text(8)), Policies: r.LoginPolicies(c.View.Application(r.Application)), Meta: map[string]string{},
		DisplayName: loginDisplayName(m), Path: m.LoginPath(), Created: now, TTL: int64(ttl / time.Second), Expire: now + int64(ttl), Renewable: true,
		Period: r.Period, ExplicitMax: r.ExplicitMax, Uses: r.Uses, BoundCIDRs: r.TokenCIDRs, Application: r.Application,
	}
	if found.secret != nil {
		maps.Copy(t.Meta, found.secret.Metadata)
		if len(found.secret.TokenCIDRs) != 0 {
			t.BoundCIDRs = found.secret.TokenCIDRs
		}
	}
	t.Meta[stored.LoginRole] = shortName(r)
	return t
}
