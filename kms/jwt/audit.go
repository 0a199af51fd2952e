package jwt

import (
	"strings"
	"unicode/utf8"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/profile"
)

// maxClearClaim is the maximum size in bytes of a claim value that the audit log records in
// plaintext.
const maxClearClaim = 1024

// auditClaims returns a token's claims for its audit record. Claims listed in the profile's
// audit_claims come first, in clear. The rest follow as keyed hashes of their JSON.
//
// Claims that the server sets, such as iss and jti, appear only if audit_claims lists them. Other
// fields of the record already cover them.
func (s *Service) auditClaims(issuer string, claims []profile.AuditClaim) []audit.Claim {
	out := make([]audit.Claim, 0, len(claims))
	for i := range claims {
		if one := &claims[i]; one.Readable {
			out = append(out, audit.Claim{Name: one.Name, Value: s.clearClaim(issuer, one)})
		}
	}
	for i := range claims {
		switch one := &claims[i]; one.Name {
		case "iss", "iat", "nbf", "exp", "jti", "client_id":
		default:
			if !one.Readable {
				out = append(out, audit.Claim{Name: one.Name, Value: s.hashOfClaim(issuer, one.Name, one.Value)})
			}
		}
	}
	return out
}

// clearClaim formats a claim's value as plaintext for the audit log. Strings lose their quotes, and
// other values stay JSON. If the text is too long or could be mistaken for a hash, clearClaim
// returns the value's keyed hash instead.
func (s *Service) clearClaim(issuer string, c *profile.AuditClaim) string {
	text := string(c.Value)
	if strings.HasPrefix(text, `"`) {
		plain, err := jsontext.AppendUnquote(nil, c.Value)
		if err == nil {
			text = string(plain)
		}
	}
	if len(text) > maxClearClaim || strings.HasPrefix(text, audit.HashPrefix) {
		return s.hashOfClaim(issuer, c.Name, c.Value)
	}
	return text
}

// chunkBytes is the approximate maximum size of one audit record that lists a batch's items. Larger
// batches are split over several such records, called chunks.
const chunkBytes = audit.MaxRecord / 2

// recordItems audits the items of a batch, in records of at most about chunkBytes each.
func recordItems(c *node.Call, a *gate.Admission, items []audit.ItemHash) {
	for from, chunk := 0, 1; from < len(items); chunk++ {
		to, size := from, 0
		for to < len(items) && to-from < audit.ChunkItems {
			if size += itemSize(&items[to]); size > chunkBytes && to > from {
				break
			}
			to++
		}
		a.Chunks = append(a.Chunks, &audit.Record{
			Type: audit.TypeChunk, RequestID: c.RequestID, Trace: c.Trace, Operation: a.Record.Operation,
			Issuer: a.Record.Issuer, Profile: a.Record.Profile, Chunk: chunk, Hashes: items[from:to],
		})
		from = to
	}
}

// itemSize returns an upper bound on an item's size in JSON. Escaping can turn one byte into six.
func itemSize(it *audit.ItemHash) int {
	size := 128 + len(it.Input) + len(it.Output) + len(it.Code) + audit.HiddenSize(it.JTI)
	for i := range it.Claims {
		for _, text := range [...]string{it.Claims[i].Name, it.Claims[i].Value} {
			size += 3 + audit.HiddenSize(text)
			for j := range len(text) {
				if b := text[j]; b < ' ' || b > '~' || b == '"' || b == '\\' {
					size += 5
				}
			}
		}
	}
	return size
}

// Limits on the context field of a sign request.
const (
	maxContext      = 16
	maxContextName  = 64  // maximum length of an entry's name, in bytes
	maxContextValue = 256 // maximum length of an entry's value, in bytes
)

// NoteContext validates a sign request's "context" field and adds it to the audit record. API
// clients use that field to describe their end user's request.
func NoteContext(a *gate.Admission, context map[string]string) error {
	if len(context) > maxContext {
		return errs.Errorf(errs.BadRequest, "context has %d fields, but the limit is %d", len(context), maxContext)
	}
	for name, value := range context {
		switch {
		case !validContextName(name):
			return errs.Errorf(errs.BadRequest, "names in context must be 1 to %d characters of a-z, A-Z, 0-9, '.', '_' and '-'", maxContextName)
		case len(value) > maxContextValue || !utf8.ValidString(value):
			return errs.Errorf(errs.BadRequest, "the value of %s in context is longer than %d bytes", gate.Scrub(name), maxContextValue)
		}
	}
	for name, value := range context {
		a.Note("context."+name, value)
	}
	return nil
}

func validContextName(name string) bool {
	for i := range len(name) {
		switch c := name[i]; {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9', c == '.', c == '_', c == '-':
		default:
			return false
		}
	}
	return name != "" && len(name) <= maxContextName
}

// hashOfToken returns the HMAC that identifies one of the issuer's tokens in the audit log.
func (s *Service) hashOfToken(i *IssuerView, token []byte) string {
	return s.node.Hash(gate.HashToken, i.UUID, token)
}

// hashOfClaim returns the keyed hash of a claim's JSON value.
func (s *Service) hashOfClaim(issuer, name string, value []byte) string {
	return s.node.Gate.Hash(audit.Domain{Kind: gate.HashClaim, Key: issuer, Name: name}, value)
}

// AuditSubject returns the claim sub as a keyed hash of the given kind.
func (s *Service) AuditSubject(kind string, i *IssuerView, subject string) []audit.Claim {
	return []audit.Claim{{Name: "sub", Value: s.node.Gate.Hash(audit.Domain{Kind: kind, Key: i.UUID, Name: "sub"}, quoted(subject))}}
}
