package jwt

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/keysource"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/revocation"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// RevokeRequest selects tokens to revoke. Set exactly one of Token, JTI, Subject and ClientID, or
// Subject and ClientID together to remove a grant. SID or Family narrows Subject to one login.
type RevokeRequest struct {
	Token        string
	JTI          string
	Expires      int64 // with JTI: the token's exp claim, or 0 if it is unknown
	Subject      string
	ClientID     string
	SID, Family  string // with Subject, and optionally ClientID: the login to end
	IssuedBefore int64  // limits Subject or ClientID to tokens issued before this Unix time; 0 means now

	// The request had the field, but without a value, as from an unset variable.
	EmptySubject, EmptyClientID, EmptyLogin bool

	Err error // error from parsing the item, reported only after the policy check
}

// RevokeResult is the outcome of one RevokeRequest.
type RevokeResult struct {
	JTI          string    // jti of the revoked token; empty for a revocation by subject or client
	IssuedBefore int64     // tokens issued before this Unix time are revoked; 0 for a single token
	KeptUntil    time.Time // time until which the revocation is stored; zero if Expired
	Expired      bool      // true if the token had already expired, so nothing was stored
	Err          error     // why this item failed; if set, the other fields are zero
}

// Revoke revokes tokens of an issuer. The caller needs the update capability. Once it returns, no
// new request sees those tokens as active, even after a crash or a snapshot. If batch is false, an
// invalid item fails the call. In a batch, each invalid item gets its own error and the rest are
// revoked in one command.
//
// Revoking by subject or client sets a revoked-before time, and tokens with an earlier iat are
// rejected. If IssuedBefore is 0, that time is the start of the next second, which covers tokens
// issued in the current second. Requests for new tokens wait until then. For a foreign issuer that
// time is later by its leeway.
//
// Errors: errs.IssuerNotFound, errs.KeyDeleted, errs.BadRequest, errs.IssuerUnavailable; errors from [node.Node.Write].
func (s *Service) Revoke(ctx context.Context, c *node.Call, issuer string, items []RevokeRequest, batch bool) ([]RevokeResult, error) {
	v := node.Operation{Name: "jwt/revoke", Need: policy.Update, Action: pass.Verify, FindKey: func() string {
		if i, err := FindIssuer(c.View, issuer); err == nil && i.key != nil {
			return i.key.ID()
		}
		return ""
	}}
	r := &revoker{s: s, c: c, items: items, batch: batch, found: make([]revokeItem, len(items))}
	_, err := s.node.Write(ctx, c, v, func(a *gate.Admission) (state.Command, error) {
		a.Record.Issuer = issuer
		return r.command(ctx, a, issuer)
	})
	if err != nil {
		return nil, err
	}
	if r.issuer == nil { // r.command did not run, as the idempotency key was seen before, so look the items up now
		c.MustFinish()
		if err := r.find(issuer, nil); err != nil {
			return nil, err
		}
	}
	return r.results(), nil
}

// revoker turns the items of one Revoke call into a raft command and a result for each item.
type revoker struct {
	s      *Service
	c      *node.Call
	issuer *IssuerView
	items  []RevokeRequest
	batch  bool
	found  []revokeItem
	named  []string // client ids in the request

	// These limit the wait for a foreign issuer's keys.
	ctx     context.Context   // nil if signatures are not checked
	keyWait *keysource.Budget // nil unless the request is a batch
}

// revokeItem holds what one RevokeRequest produces: the entry to store, the result and the audit
// data.
type revokeItem struct {
	id      revocation.ID
	entry   issuerstate.Revocation   // entry to store; its ID is empty if there is nothing to revoke
	more    []issuerstate.Revocation // entries for further logins with the same sid, or further names of a foreign jti or subject
	exp     int64                    // the token's expiry in Unix seconds; 0 if unknown
	out     RevokeResult
	audited audit.ItemHash
}

// command returns the command to commit, or nil if there is nothing to revoke.
func (r *revoker) command(ctx context.Context, a *gate.Admission, issuer string) (state.Command, error) {
	if err := checkBatch(len(r.items), r.batch); err != nil {
		return nil, err
	}
	r.ctx = ctx
	if r.batch {
		r.ctx = context.WithoutCancel(ctx) // waiting for CPU time can use up the request's deadline
		r.keyWait = keysource.NewBudget(batchKeyWait)
	}
	var u *keyring.Use
	if r.c.View.Foreign(issuer) == nil {
		var err error
		if _, u, err = r.s.openIssuer(r.c, a, issuer, ordinaryOnly, pass.Verify); err != nil {
			return nil, err
		}
		defer u.Close()
	}
	if err := r.find(issuer, u); err != nil {
		return nil, err
	}
	cmd := &issuerstate.RevokeIssued{Issuer: r.issuer.Name, UUID: r.issuer.UUID}
	for n := range r.found {
		if f := &r.found[n]; len(f.entry.ID) != 0 {
			cmd.Entries = append(append(cmd.Entries, f.entry), f.more...)
		}
	}
	if len(cmd.Entries) > issuerstate.MaxRevocations {
		return nil, errs.Errorf(errs.BadRequest, "the request needs %d revocations (one for each login, "+
			"or for each iss of a foreign issuer), but the limit is %d; split it into smaller requests",
			len(cmd.Entries), issuerstate.MaxRevocations)
	}
	r.record(a)
	warnOfClients(r.c, r.named)
	r.warnOfItems()
	r.warnOfForeignSubjects()
	if len(cmd.Entries) == 0 {
		return nil, nil
	}
	return cmd, nil
}

// find fills r.found with a revocation for each requested item. Without a keyring handle, it does
// not check token signatures.
func (r *revoker) find(issuer string, u *keyring.Use) (err error) {
	if f := r.c.View.Foreign(issuer); f != nil {
		r.issuer = viewOfForeign(r.c.View, f)
	} else if r.issuer, err = FindIssuer(r.c.View, issuer); err != nil {
		return err
	}
	defer r.c.ReleaseCPU()
	for n := range r.items {
		if err := r.c.PaceBatch(len(r.items)); err != nil {
			return err
		}
		f := &r.found[n]
		*f = revokeItem{}
		if err := f.find(r, u, &r.items[n]); err != nil {
			if err = translate.Error(err); !r.batch || !affectsOneItem(err) {
				return err
			}
			*f = revokeItem{out: RevokeResult{Err: err}}
		}
		if it := &r.items[n]; r.issuer.foreign != nil && it.Token == "" && len(f.entry.ID) != 0 {
			f.spread(r.issuer.foreign, it)
		}
		f.audited.Index, f.audited.Code = n, errs.Code(f.out.Err)
	}
	return nil
}

// MaxRevokedName is the maximum size in bytes of a jti, subject or client id to revoke.
const MaxRevokedName = 1024

func (f *revokeItem) find(r *revoker, u *keyring.Use, it *RevokeRequest) error {
	named := 0
	for _, name := range [...]string{it.Token, it.JTI, it.Subject, it.ClientID} {
		if name != "" {
			named++
		}
	}
	byTime := it.Subject != "" || it.ClientID != ""
	ofGrant := named == 2 && it.Subject != "" && it.ClientID != ""
	switch {
	case it.Err != nil:
		return it.Err
	case r.issuer.foreign != nil && (it.ClientID != "" || it.SID != "" || it.Family != "" || it.EmptyLogin):
		return errs.Errorf(errs.BadRequest, "%s is a foreign issuer, whose clients and logins Signet does not know: revoke by 'token', 'jti' or 'sub'", r.issuer.Name)
	case it.SID != "" || it.Family != "" || it.EmptyLogin:
		return f.findLogins(r, it)
	case named != 1 && !ofGrant:
		return errs.Errorf(errs.BadRequest, "specify exactly one of 'token', 'jti', 'sub' and 'client_id', or 'sub' and 'client_id' together")
	case ofGrant && it.IssuedBefore != 0:
		return errs.Errorf(errs.BadRequest, "'sub' and 'client_id' together remove the whole grant: omit issued_before")
	case max(len(it.JTI), len(it.Subject), len(it.ClientID)) > MaxRevokedName:
		return errs.Errorf(errs.BadRequest, "'jti', 'sub' and 'client_id' must be at most %d bytes", MaxRevokedName)
	case it.IssuedBefore != 0 && !byTime:
		return errs.Errorf(errs.BadRequest, "issued_before requires 'sub' or 'client_id'")
	case it.Expires != 0 && it.JTI == "":
		return errs.Errorf(errs.BadRequest, "exp requires 'jti'")
	case it.IssuedBefore < 0 || it.Expires < 0 || it.IssuedBefore > issuerstate.MaxCutOff || it.Expires > issuerstate.MaxCutOff:
		return errs.Errorf(errs.BadRequest, "issued_before and exp must be seconds since 1970")
	}
	if it.EmptySubject && it.ClientID != "" {
		// Other applications are exempt, because older programs send "" for the fields they do not use.
		if r.c.View.Grants.Client(r.issuer.Name, it.ClientID) != nil {
			return errs.Errorf(errs.BadRequest, "'sub' is empty: name the user whose grant to remove, or omit 'sub' to log out every user of the client %s", it.ClientID)
		}
		r.c.NoteMissing()
	}
	switch {
	case ofGrant:
		f.findGrant(r, it)
		return nil
	case it.Token != "" && r.issuer.foreign != nil:
		return f.findForeignToken(r, it.Token)
	case credential.IsGrantToken(it.Token):
		text, err := r.issuer.JoinWrapped(r.c, it.Token)
		if err != nil {
			return err
		}
		return f.findFamily(r, text)
	case it.Token != "":
		return f.findToken(r, u, it.Token)
	case gate.LooksSecret(it.JTI):
		return errs.Errorf(errs.BadRequest, "'jti' looks like a token; send tokens as 'token', "+
			"and if you pasted a credential by mistake, replace that credential")
	case it.JTI != "":
		f.findJTI(r, it)
	case it.Subject != "":
		f.id = r.issuer.issued.Subject(it.Subject)
		f.audited.Claims = r.s.AuditSubject(gate.HashClaim, r.issuer, it.Subject)
	default:
		f.id = r.issuer.issued.Application(it.ClientID)
		r.named = append(r.named, it.ClientID)
		f.audited.Claims = []audit.Claim{{Name: "client_id", Value: gate.Scrub(it.ClientID)}}
	}
	if byTime {
		if ahead := it.IssuedBefore - wallSeconds(r.c); ahead > 1 {
			return errs.Errorf(errs.BadRequest, "issued_before is %d s ahead of the current time: omit it to revoke all tokens issued so far", ahead)
		}
		f.entry = issuerstate.Revocation{ID: f.id[:], CutOff: true, Before: it.IssuedBefore}
	}
	return nil
}

func (f *revokeItem) findJTI(r *revoker, it *RevokeRequest) {
	f.id, f.out.JTI, f.audited.JTI = r.issuer.issued.Token(it.JTI), it.JTI, it.JTI
	f.entry = issuerstate.Revocation{ID: f.id[:], Exp: it.Expires}
	switch {
	case it.Expires > wallSeconds(r.c)+r.issuer.maxTokenLifetime()+jose.MaxLeeway:
		f.entry.Exp = 0 // the given exp is impossibly late; 0 selects the issuer's longest token lifetime
	case it.Expires != 0 && expiredEverywhere(r.c, it.Expires):
		f.entry, f.out.Expired = issuerstate.Revocation{}, true
	}
	f.exp = it.Expires
}

// expiredEverywhere reports whether all nodes reject a token that expires at exp, in Unix seconds.
// It compares exp with the timestamp of the replicated state, because this node's clock may be
// ahead.
func expiredEverywhere(c *node.Call, exp int64) bool {
	return exp != 0 && exp+jose.MaxLeeway <= c.View.WallTime()/int64(time.Second)
}

// findToken checks a token's signature and builds the revocation for that token. It accepts tokens
// signed by a suspended key version, because the version may be reactivated. Error:
// errs.BadRequest.
func (f *revokeItem) findToken(r *revoker, u *keyring.Use, text string) error {
	f.audited.Input = r.s.node.Hash(gate.HashToken, r.issuer.UUID, []byte(text))
	t, err := r.issuer.signedBy(u, text)
	switch {
	case err != nil:
		return err
	case t == nil && r.issuer.outlivedKey(r.c, text):
		f.out.Expired = true
		return nil
	case t == nil:
		why := cmp.Or(DescribeNonJWT(text), "its format, key or signature is invalid; if it is another issuer's, revoke it there")
		if _, err := jose.ParseEncrypted(text); err == nil {
			why = "it is encrypted; revoke the inner token by its jti, or send this one to jwt/revocation"
		}
		return errs.Errorf(errs.BadRequest, "this is not a token of the issuer %s: %s", r.issuer.Name, why)
	}
	if err := cmp.Or(rejectOtherIssuer(r.c, r.issuer, t.claims), refuseIDToken(errs.BadRequest, t.claims)); err != nil {
		return err
	}
	f.setToken(r, t)
	return nil
}

// setToken builds the revocation for a token of the issuer.
func (f *revokeItem) setToken(r *revoker, t *checkedToken) {
	f.id = r.issuer.entryOf(t.claims)
	f.out.JTI, f.audited.JTI, f.audited.KeyVersion = t.claims.JTI, t.jti(), t.number()
	exp := t.claims.Expires.Unix() + 1 // Unix drops any fraction of exp, so add a second to cover the token's whole life
	if f.exp = exp; expiredEverywhere(r.c, exp) {
		f.out.Expired = true
		return
	}
	f.entry = issuerstate.Revocation{ID: f.id[:], Exp: min(exp, issuerstate.MaxCutOff)}
}

// outlivedKey reports whether text claims to be a token of the issuer whose key version is gone, as every
// token is some time after a rotation. Its signature cannot be checked, and nobody accepts it any more.
func (i *IssuerView) outlivedKey(c *node.Call, text string) bool {
	text, _, _ = i.openOpaque(text) // "" if it does not open
	t, err := jose.Parse(text)
	if err != nil || t.Header.KID == "" {
		return false
	}
	claims, err := jose.ParseClaims(t.Payload)
	if err != nil || claims.Issuer != i.URL {
		return false
	}
	if v := i.byKID[t.Header.KID]; v != nil {
		return v.State == keystate.Destroyed && !v.IsLost() // a backup can bring a lost version back
	}
	return expiredEverywhere(c, claims.Expires.Unix()+1)
}

// rejectOtherIssuer returns errs.BadRequest if the token's iss names another issuer in this
// cluster. Two issuers may have imported the same key, so the signature does not tell them apart.
// Revoking the token at the wrong issuer would leave it active.
func rejectOtherIssuer(c *node.Call, i *IssuerView, claims *jose.Claims) error {
	if claims.Issuer == i.URL || !c.View.IssuerURLTaken(claims.Issuer) {
		return nil
	}
	return errs.Errorf(errs.BadRequest, "the token's iss does not match the issuer %s: revoke it at the issuer that it names", i.Name)
}

// quoted returns text as a JSON string, the form in which claims are hashed.
func quoted(text string) []byte {
	b, _ := jsontext.AppendQuote(nil, text)
	return b
}

// record adds the revoked items to the audit records.
func (r *revoker) record(a *gate.Admission) {
	if !r.batch {
		audited := &r.found[0].audited
		a.Record.Input, a.Record.JTI, a.Record.KeyVersion, a.Record.Claims = audited.Input, audited.JTI, audited.KeyVersion, audited.Claims
		return
	}
	a.Record.Items = len(r.found)
	items := make([]audit.ItemHash, len(r.found))
	for n := range r.found {
		items[n] = r.found[n].audited
	}
	recordItems(r.c, a, items)
}

// results builds each item's result from the current state.
func (r *revoker) results() []RevokeResult {
	out := make([]RevokeResult, len(r.found))
	for n := range r.found {
		f := &r.found[n]
		if out[n] = f.out; len(f.entry.ID) == 0 {
			continue
		}
		if expiredEverywhere(r.c, f.exp) { // the token turned out to be expired when the write was applied
			out[n].Expired = true
			continue
		}
		out[n].IssuedBefore = max(0, r.c.View.RevokedBefore(f.id)-r.c.View.AheadSeconds())
		until := r.c.View.KeptUntil(f.id)
		if until == 0 { // nothing is stored: this repeats an earlier request, whose revocation expired or was never made
			out[n] = RevokeResult{Err: errs.Errorf(errs.BadRequest, "no revocation is stored for this item; try again with another idempotency key")}
			continue
		}
		out[n].KeptUntil = time.Unix(0, until-r.c.View.Ahead).UTC()
	}
	return out
}

// warnOfClients warns about client ids that match no application. The warning reveals which
// applications exist, so it is given only if the caller may read an application of that name. Ids
// with a colon are skipped: they belong to callers without an application.
func warnOfClients(c *node.Call, ids []string) {
	var missing []string
	for _, id := range ids {
		if !strings.Contains(id, ":") && c.View.Application(id) == nil && c.Caller.Allow("identity/applications/"+id, policy.Read) {
			missing = append(missing, stateerr.Quote(id))
		}
	}
	c.Warn(errs.Missing("application", missing, "is revoked anyway, in case it was ever the client_id of a token")...)
}
