package jwt

import (
	"context"
	"strings"
	"time"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/keysource"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/revocation"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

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
	cmd := r.issuer.revokeCommand()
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

func (i *IssuerView) revokeCommand(entries ...issuerstate.Revocation) *issuerstate.RevokeIssued {
	return &issuerstate.RevokeIssued{Issuer: i.Name, UUID: i.UUID, Entries: entries}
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

		var f revokeItem
		if err := f.find(r, u, &r.items[n]); err != nil {
			err = translate.Error(err)
			if !r.batch || !affectsOneItem(err) {
				return err
			}
			f = revokeItem{out: RevokeResult{Err: err}}
		}

		f.audited.Index = n
		f.audited.Code = errs.Code(f.out.Err)
		r.found[n] = f
	}
	return nil
}

// find validates one item of the request, and builds its revocation.
func (f *revokeItem) find(r *revoker, u *keyring.Use, it *RevokeRequest) error {
	if err := it.check(r.issuer); err != nil {
		return err
	}

	target := it.target()
	if target == targetLogins {
		f.findLogins(r, it)
		return nil
	}
	if err := r.issuer.checkEmptySubject(r.c, it); err != nil {
		return err
	}
	if err := checkIssuedBefore(it.IssuedBefore, wallSeconds(r.c)); err != nil {
		return err
	}

	switch target {
	case targetToken:
		return f.findToken(r, u, it.Token)
	case targetGrant:
		f.findGrant(r, it)
		return nil
	case targetJTI:
		f.findJTI(r, it)
	case targetSubject:
		f.setRevokedBefore(r.issuer.issued.Subject(it.Subject), it.IssuedBefore)
		f.audited.Claims = r.s.AuditSubject(gate.HashClaim, r.issuer, it.Subject)
	case targetClient:
		f.setRevokedBefore(r.issuer.issued.Application(it.ClientID), it.IssuedBefore)
		f.audited.Claims = []audit.Claim{{Name: "client_id", Value: gate.Scrub(it.ClientID)}}
		r.named = append(r.named, it.ClientID)
	}

	if r.issuer.foreign != nil && len(f.entry.ID) != 0 {
		f.spread(r.issuer.foreign, it)
	}
	return nil
}

// checkEmptySubject rejects an empty sub next to an OAuth client, so that an unset variable can't log out all of the
// client's users. Other applications are exempt, because older programs send "" for the fields that they don't use.
func (i *IssuerView) checkEmptySubject(c *node.Call, it *RevokeRequest) error {
	if !it.EmptySubject || it.ClientID == "" {
		return nil
	}
	if c.View.Grants.Client(i.Name, it.ClientID) == nil {
		c.NoteMissing() // the client may be newer than this node's state
		return nil
	}
	return errs.Errorf(errs.BadRequest, "'sub' is empty: name the user whose grant to remove, "+
		"or omit 'sub' to log out every user of the client %s", it.ClientID)
}

// setRevokedBefore builds the revocation for all tokens of a subject or an application that were issued before a time.
func (f *revokeItem) setRevokedBefore(id revocation.ID, before int64) {
	f.id = id
	f.entry = issuerstate.Revocation{ID: id[:], CutOff: true, Before: before}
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
		out[n] = r.found[n].result(r.c)
	}
	return out
}

// result decides what the caller is told about an item after the write. It reports a revocation only if the state has
// it (invariant 4: an acknowledged write survives).
func (f *revokeItem) result(c *node.Call) RevokeResult {
	out := f.out
	if len(f.entry.ID) == 0 {
		return out
	}
	if expiredEverywhere(c, f.exp) { // the token turned out to be expired when the write was applied
		out.Expired = true
		return out
	}

	until := c.View.KeptUntil(f.id)
	if until == 0 { // this repeats an earlier request, whose revocation expired or was never made
		return RevokeResult{Err: errs.Errorf(errs.BadRequest,
			"no revocation is stored for this item; try again with another idempotency key")}
	}

	out.IssuedBefore = max(0, c.View.RevokedBefore(f.id)-c.View.AheadSeconds())
	out.KeptUntil = time.Unix(0, until-c.View.Ahead).UTC()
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
