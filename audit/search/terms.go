package search

import (
	"maps"
	"slices"
	"strings"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/operation"
)

// terms returns lists of terms, the most selective first. Every batch that matches or raises a doubt has a term from
// each list. A mistake here silently hides records.
func (m *matcher) terms() [][]audit.Term {
	all := [][]audit.Term{
		termsOf("request_id", m.RequestID),
		termsOf("jti", m.jti.forms("jti")...),
		termsOf(audit.FieldTraceID, m.TraceID),
		termsOf(audit.FieldCorrelationID, m.correlationID.forms(audit.FieldCorrelationID)...),
		termsOf("", m.Hashes...),
		termsOf("accessor", m.Accessors...),
		termsOf("operation", slices.Sorted(maps.Keys(m.Operations))...),
		m.kidTerms(),
		m.whoTerms(),
		m.roleTerms(),
		termsOf("", m.Accessor),
		termsOf("", m.Application),
		termsOf("", m.Code),
		termsOf("", m.Key),
		m.keyVersionTerms(),
		termsOf("", m.Type),
		m.addressTerms(),
		operationTerms(m.Operation),
		m.mountTerms(),
		audit.KindTerms(operation.Kind(m.Kind)),
		m.outcomeTerms(),
	}
	return slices.DeleteFunc(all, func(list []audit.Term) bool { return len(list) == 0 })
}

// termsOf returns a term for each value. It returns nil if one is empty, because the index has no empty values.
func termsOf(field string, values ...string) (terms []audit.Term) {
	if slices.Contains(values, "") {
		return nil
	}

	for _, value := range values {
		terms = append(terms, audit.Term{Field: field, Value: value})
	}
	return terms
}

func (m *matcher) kidTerms() []audit.Term {
	terms := termsOf("", m.kid.forms("kid", "encrypted_kid")...)
	if terms == nil {
		return nil
	}
	if m.MayHaveKID == nil {
		return append(terms, termsOf("", m.KIDKey)...)
	}

	// These are all the records that can name a version without its kid.
	return slices.Concat(terms, termsOf("type", audit.TypeChunk, audit.TypeIntent, audit.TypeOutcome),
		operationTerms(operationRewrap), operationTerms("jwt/revoke"), operationTerms("jwt/revocation"),
		[]audit.Term{{Field: "outcome", Value: audit.OutcomeRefused, Respelled: true}})
}

func (m *matcher) whoTerms() []audit.Term {
	terms := termsOf("", m.who.forms("display_name")...)
	if terms == nil {
		return nil
	}

	for _, role := range m.WhoRoles {
		terms = append(terms, audit.RoleTerm(role))
	}
	return append(terms, audit.Term{Value: m.token})
}

func (m *matcher) roleTerms() []audit.Term {
	if m.Role == "" {
		return nil
	}

	// See matchesRole.
	if name, isAppRole := strings.CutPrefix(m.Role, "approle/"); isAppRole {
		return []audit.Term{audit.RoleTerm(m.Role), audit.RoleTerm(name)}
	}
	return []audit.Term{audit.RoleTerm(m.Role), audit.RoleNameTerm(m.Role)}
}

// keyVersionTerms includes all rewraps, because they may have decrypted with a version that they don't name.
func (m *matcher) keyVersionTerms() []audit.Term {
	if m.Key == "" || m.KeyVersion == 0 {
		return nil
	}
	return append(audit.KeyVersionTerms(m.Key, m.KeyVersion), operationTerms(operationRewrap)...)
}

func (m *matcher) addressTerms() []audit.Term {
	if !m.network.IsSingleIP() {
		return nil
	}
	return []audit.Term{{Value: m.network.Addr().String(), Respelled: true}}
}

// operationTerms returns the term for an OperationName, or nil for a prefix. The line of a rejected request has only
// its path, which may begin with any mount.
func operationTerms(name string) []audit.Term {
	if strings.HasSuffix(name, "*") {
		return nil
	}

	for _, mount := range []string{"transit", "auth/approle"} {
		if strings.HasPrefix(name, mount+"/") {
			return []audit.Term{{Value: name, Skip: len(mount)}}
		}
	}
	return termsOf("", name)
}

func (m *matcher) mountTerms() []audit.Term {
	if m.Mount == "" || m.mountIncludesIssuers() {
		return nil
	}
	return []audit.Term{audit.MountTerm(m.Mount)}
}

func (m *matcher) outcomeTerms() []audit.Term {
	switch m.Outcome {
	case audit.OutcomeRefused: // an item has only a code
		return []audit.Term{{Value: m.Outcome, Respelled: true}}
	case audit.OutcomeOK: // see asMatched
		return append(termsOf("outcome", m.Outcome), termsOf("code", operation.MissingCodes()...)...)
	}
	return termsOf("outcome", m.Outcome)
}
