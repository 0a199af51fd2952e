package jwt

import (
	"encoding/hex"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/state/grant"
	"github.com/signet-kms/signet/kms/state/issuerstate"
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

// MaxRevokedName is the maximum size in bytes of a jti, subject or client id to revoke.
const MaxRevokedName = 1024

// revokeTarget is the kind of thing that a RevokeRequest revokes.
type revokeTarget int

const (
	targetUnclear revokeTarget = iota // the request names nothing, or too much
	targetToken
	targetJTI
	targetSubject
	targetClient
	targetGrant  // a subject at one client
	targetLogins // a subject's logins with one sid or family
)

// target decides what a request revokes. An empty sid or family still selects targetLogins, whose check rejects it, so
// that an unset variable can't log the user out everywhere.
func (it *RevokeRequest) target() revokeTarget {
	if it.SID != "" || it.Family != "" || it.EmptyLogin {
		return targetLogins
	}

	type fields struct{ token, jti, subject, client bool }
	given := fields{token: it.Token != "", jti: it.JTI != "", subject: it.Subject != "", client: it.ClientID != ""}
	switch given {
	case fields{token: true}:
		return targetToken
	case fields{jti: true}:
		return targetJTI
	case fields{subject: true}:
		return targetSubject
	case fields{client: true}:
		return targetClient
	case fields{subject: true, client: true}:
		return targetGrant
	}
	return targetUnclear
}

// check decides whether a request is a valid revocation at an issuer. It rejects fields that would be ignored, because
// a revocation can't be undone (invariant 11: anything that was revoked stays that way). Errors: it.Err,
// errs.BadRequest.
func (it *RevokeRequest) check(i *IssuerView) error {
	if it.Err != nil {
		return it.Err
	}

	target := it.target()
	namesClientOrLogin := it.ClientID != "" || target == targetLogins
	if i.foreign != nil && namesClientOrLogin {
		return errs.Errorf(errs.BadRequest, "%s is a foreign issuer, whose clients and logins Signet does not know: "+
			"revoke by 'token', 'jti' or 'sub'", i.Name)
	}
	if target == targetLogins {
		return it.checkLogins()
	}

	takesIssuedBefore := target == targetSubject || target == targetClient
	switch {
	case target == targetUnclear:
		return errs.Errorf(errs.BadRequest,
			"specify exactly one of 'token', 'jti', 'sub' and 'client_id', or 'sub' and 'client_id' together")
	case it.IssuedBefore != 0 && target == targetGrant:
		return errs.Errorf(errs.BadRequest, "'sub' and 'client_id' together remove the whole grant: omit issued_before")
	case max(len(it.JTI), len(it.Subject), len(it.ClientID)) > MaxRevokedName:
		return errs.Errorf(errs.BadRequest, "'jti', 'sub' and 'client_id' must be at most %d bytes", MaxRevokedName)
	case it.IssuedBefore != 0 && !takesIssuedBefore:
		return errs.Errorf(errs.BadRequest, "issued_before requires 'sub' or 'client_id'")
	case it.Expires != 0 && target != targetJTI:
		return errs.Errorf(errs.BadRequest, "exp requires 'jti'")
	case !isStorableTime(it.IssuedBefore) || !isStorableTime(it.Expires):
		return errs.Errorf(errs.BadRequest, "issued_before and exp must be seconds since 1970")
	}
	return checkNotSecret(it.JTI)
}

func isStorableTime(seconds int64) bool { return seconds >= 0 && seconds <= issuerstate.MaxCutOff }

// checkNotSecret rejects a credential that was sent as a jti, because the audit log shows a jti as it is (invariant 3:
// no token appears in plaintext).
func checkNotSecret(jti string) error {
	if gate.LooksSecret(jti) {
		return errs.Errorf(errs.BadRequest, "'jti' looks like a token; send tokens as 'token', "+
			"and if you pasted a credential by mistake, replace that credential")
	}
	return nil
}

// checkLogins is the part of check for targetLogins.
func (it *RevokeRequest) checkLogins() error {
	hasSID := it.SID != ""
	hasFamily := it.Family != ""
	if hasSID == hasFamily {
		return errs.Errorf(errs.BadRequest, "set exactly one of 'sid' and 'family' to revoke one login, "+
			"or omit both to revoke all of the user's logins")
	}

	hasOtherFields := it.Token != "" || it.JTI != "" || it.Expires != 0 || it.IssuedBefore != 0
	if it.Subject == "" || hasOtherFields {
		return errs.Errorf(errs.BadRequest,
			"'sid' and 'family' require 'sub', and can't be combined with any other field except 'client_id'")
	}

	if _, valid := parseFamily(it.Family); hasFamily && !valid {
		return errs.Errorf(errs.BadRequest,
			"'family' must be 16 hexadecimal digits, as jwt/grants lists it (signet grant list)")
	}

	nameTooLong := max(len(it.Subject), len(it.ClientID)) > MaxRevokedName
	if nameTooLong || len(it.SID) > grant.MaxSID {
		return errs.Errorf(errs.BadRequest, "'sub' and 'client_id' must be at most %d bytes, and 'sid' at most %d",
			MaxRevokedName, grant.MaxSID)
	}
	return nil
}

// parseFamily is the inverse of grant.Family.ID.
func parseFamily(text string) (hash grant.FamilyHash, valid bool) {
	decoded, err := hex.DecodeString(text)
	if err != nil || len(decoded) != len(hash) {
		return hash, false
	}
	return grant.FamilyHash(decoded), true
}

// checkIssuedBefore rejects a revoked-before time in the future, which would also revoke tokens that aren't issued
// yet. It allows the next second, which covers the tokens of the current one. Both times are in Unix seconds.
func checkIssuedBefore(issuedBefore, now int64) error {
	if ahead := issuedBefore - now; ahead > 1 {
		return errs.Errorf(errs.BadRequest,
			"issued_before is %d s ahead of the current time: omit it to revoke all tokens issued so far", ahead)
	}
	return nil
}
