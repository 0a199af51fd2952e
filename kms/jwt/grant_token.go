package jwt

import (
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/grant"
)

// OpenGrantToken decrypts a code or a refresh token of the issuer. It returns nil for any other text.
func (i *IssuerView) OpenGrantToken(c *node.Call, text string) *credential.GrantToken {
	return credential.OpenGrantToken(c.View.Cluster.TokenKey, i.UUID, text)
}

// JoinWrapped repairs a code or a refresh token that has white space in it. The rest after the first
// word may be more lines of the token, or other text; only the right reading opens. All other text is
// returned unchanged. Error: errs.BadRequest.
func (i *IssuerView) JoinWrapped(c *node.Call, text string) (string, error) {
	words := strings.Fields(text)
	if len(words) < 2 || !credential.IsGrantToken(text) {
		return text, nil
	}
	for _, reading := range [...]string{words[0], strings.Join(words, "")} {
		if i.OpenGrantToken(c, reading) != nil {
			return reading, nil
		}
	}
	return "", errs.Errorf(errs.BadRequest, "the code or refresh token has white space in it, or other text after it: send it alone, on one line")
}

// Grant returns a user's grant to a client, or nil. client may be nil.
func (i *IssuerView) Grant(c *node.Call, client *grant.Client, subject string) *grant.Grant {
	if client == nil {
		return nil
	}
	// Use the state's time, not this node's clock: only the log decides that a family has expired.
	return c.View.Grants.Grant(client, &i.issued, subject, grant.Seconds(c.View.Time))
}

// NoteFamily names a token's user and family in the audit record.
func (s *Service) NoteFamily(a *gate.Admission, i *IssuerView, t *credential.GrantToken) {
	hash := t.FamilyHash()
	a.Record.Profile, a.Record.Claims = t.Profile, s.AuditSubject(gate.HashClaim, i, t.Subject)
	a.Note("client_id", t.Client)
	a.Note("family", hex.EncodeToString(hash[:]))
	a.Note("generation", fmt.Sprint(t.Generation))
}
