package jwt

import (
	"encoding/hex"
	"fmt"
	"maps"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/profile"
	"github.com/signet-kms/signet/kms/state/grant"
	"github.com/signet-kms/signet/kms/state/stored"
)

// session issues the tokens of one consent or turn. Everything that can be refused is checked before
// the command is proposed. The access token is signed after the commit, with the time of the log
// entry and the grant as it was then.
type session struct {
	s      *Service
	c      *node.Call
	use    *keyring.Use
	issuer *issuerView
	client *stored.Client
	token  *credential.GrantToken // the code or refresh token that was presented, or the family's first
	minter *minter
	login  bool // the request is the login itself, and not a turn
	reused bool // the presented token was outdated already before the command was proposed

	former []byte // rights of the user's other logins, which this login replaces; nil if there is none

	scope    string   // scope that the request narrows the access token to; empty for all
	audience []string // audiences of the access token

	out     wire.ConsentData
	granted string // scope of the access token
	issued  int64  // its iat
}

func (w *session) close() {
	if w.minter != nil {
		w.minter.encrypter.close()
	}
	if w.use != nil {
		w.use.Close()
	}
}

// grantRef names a user's grant in a command that holds only while the client stays as it is.
func grantRef(client *stored.Client, subject string) grant.Ref {
	return grant.Ref{Subject: subject, Client: client.Name, ClientUpdated: client.Updated}
}

// prepare checks that an access token can be issued under a grant with this scope and these rights,
// and describes the family in the audit record. It waits if the user's tokens were revoked in the
// current second.
func (w *session) prepare(a *gate.Admission, scope string, rights []byte) (err error) {
	w.minter, err = w.s.newMinter(w.c, a, w.issuer, w.use, w.token.Profile, applicationFacts(w.c, w.issuer, w.client.Name))
	if err != nil {
		return err
	}
	at, err := w.s.issueAt(w.issuer, w.c, w.minter.now, w.token.Subject, w.token.Client)
	if err != nil {
		return err
	}
	claims, err := w.claims(a, scope, rights, at)
	if m := w.minter; err == nil && m.encrypter != nil { // only encrypting tells whether the result is too long
		_, err = m.encrypter.encrypt(make([]byte, m.header.CompactLen(len(claims.Payload), m.sig)), m.rules.MaxTokenBytes())
	}
	return err
}

// noteFamily names a token's user and family in the audit record.
func (s *Service) noteFamily(a *gate.Admission, i *issuerView, t *credential.GrantToken) {
	hash := t.FamilyHash()
	a.Record.Profile, a.Record.Claims = t.Profile, s.auditSubject(gate.HashClaim, i, t.Subject)
	a.Note("client_id", t.Client)
	a.Note("family", hex.EncodeToString(hash[:]))
	a.Note("generation", fmt.Sprint(t.Generation))
}

// auditSubject returns the claim sub as a keyed hash of the given kind.
func (s *Service) auditSubject(kind string, i *issuerView, subject string) []audit.Claim {
	return []audit.Claim{{Name: "sub", Value: s.node.Gate.Hash(audit.Domain{Kind: kind, Key: i.UUID, Name: "sub"}, quoted(subject))}}
}

// claims builds the access token's claims. Its scope is what the family, the grant and the profile
// have in common. Errors: errs.InvalidScope, errs.ClaimNotAllowed.
func (w *session) claims(a *gate.Admission, grantScope string, rights []byte, at int64) (*profile.Issued, error) {
	w.granted = w.minter.rules.Grantable(profile.CommonScopes(w.token.Scope, grantScope))
	switch {
	case w.granted == "" && w.token.Scope != "":
		return nil, errs.Errorf(errs.InvalidScope, "none of the token's scopes is granted any longer")
	case profile.CommonScopes(w.scope, w.granted) != w.scope:
		return nil, errs.Errorf(errs.InvalidScope, "the scope exceeds what is granted: %s", w.granted)
	case w.scope != "":
		w.granted = w.scope
	}
	q := &profile.Request{Subject: w.token.Subject, HasSubject: true, Audience: w.audience, Scope: w.granted, Claims: profile.JoinClaims(w.token.Identity, rights)}
	if rules := w.minter.rules; !w.login {
		// The profile may have changed, and the rights may come from a login under another one. Leave
		// out what it does not allow, because a refusal would log the user out.
		q.Audience, q.Claims = rules.AllowedAudiences(q.Audience), rules.AllowedClaims(q.Claims)
	}
	claims, err := w.minter.build(q, at)
	if err != nil {
		err = notAllowed(err, &SignRequest{})
		noteClaim(a, err)
	}
	return claims, err
}

// issue makes the code, or the tokens, that a committed command allows.
func (w *session) issue(a *gate.Admission, r *grant.Result) error {
	next := *w.token
	if next.Generation = r.Generation; r.Generation != 0 {
		next.RedirectURI, next.Challenge = "", ""
	}
	text, err := next.Seal(w.c.View.Cluster.TokenKey, w.issuer.UUID)
	if err != nil {
		return err
	}
	w.issued = r.At
	w.c.Require(w.stillGranted)
	sealed, ends := wire.SecretOf(text.Reveal()), time.Unix(r.Ends, 0).UTC()
	if r.Generation == 0 {
		w.out = wire.ConsentData{Code: sealed, ExpiresAt: ends}
		a.Record.KID, a.Record.KeyVersion, a.Record.Alg = "", 0, "" // nothing is signed yet
		return nil
	}
	claims, err := w.claims(a, r.Scope, r.Rights, r.At)
	if err != nil {
		return err
	}
	var access SignResult
	audited, err := w.minter.sign(claims, &access)
	if err != nil {
		return err
	}
	a.Record.JTI, a.Record.Claims, a.Record.Output = audited.JTI, audited.Claims, audited.Output
	w.out = wire.ConsentData{Token: wire.SecretOf(string(access.Token)), JTI: access.JTI, KID: access.KID, ExpiresAt: access.Expires}
	if w.client.May(stored.RefreshToken) {
		w.out.RefreshToken, w.out.RefreshExpiresAt = sealed, ends
	}
	return nil
}

// stillGranted withholds the response if its tokens were revoked, or if the client or its application
// was changed or blocked. Node.Confirm checks only the caller's application, which for a login is
// another one, and only for changes after the commit.
func (w *session) stillGranted(now *node.Call) error {
	client := now.View.Grants.Client(w.client.Issuer, w.client.Name)
	if client == nil || client.Updated != w.client.Updated {
		return errs.ChangedMeanwhile("client", w.client.Name)
	}
	if err := access.CheckApplication(now.View, client.Name); err != nil {
		return err
	}
	if app, was := now.View.Application(client.Name), w.minter.facts; app.Owner != was.Owner || !maps.Equal(app.Metadata, was.Metadata) {
		return errs.ChangedMeanwhile("application", client.Name)
	}
	if w.issued < w.issuer.revokedBefore(now.View, w.token.Subject, w.client.Name) {
		return errs.InvalidGrant
	}
	return nil
}

// confirm checks that the response may still be sent. It waits out an election, because the code or
// the token before is used up. Error: errs.OutcomeUnknown.
func (w *session) confirm() error {
	err := w.s.node.ConfirmWaiting(w.c)
	if err == nil {
		return nil
	}
	w.s.node.Withhold(w.c, errs.OutcomeUnknown)
	return withheld(err)
}

// afterCommit replaces an error that says that nothing happened. A client would send its code again,
// which is reuse and revokes the user's tokens.
func afterCommit(err error) error {
	if err = translate.Error(err); wire.Code(errs.Code(err)).NothingHappened() {
		return withheld(err)
	}
	return err
}

func withheld(cause error) error {
	return errs.Errorf(errs.OutcomeUnknown, "the change is done, but its tokens are withheld (%s); send a refresh again, or begin a login again", errs.Code(cause))
}
