package profile

import (
	"slices"

	"github.com/signet-kms/signet/client/rawjson"
)

// Levels maps each member of a definition, such as "claims.allowed", to the feature level from which
// every node knows it. A node cannot sign with a stored profile that has a member it does not know.
type Levels map[string]uint64

// omitTargetsLevel is the feature level from which omit may have sub and aud.
const omitTargetsLevel = 11

// MemberLevels returns the levels of all members. DESIGN.md has the steps for a new one.
func MemberLevels() Levels {
	return Levels{
		"typ":                 0,
		"ttl":                 0,
		"max_ttl":             0,
		"audience":            0,
		"subject":             0,
		"scopes":              0,
		"claims":              0,
		"claims.forced":       0,
		"claims.required":     0,
		"claims.allowed":      0,
		"claims.forbidden":    0,
		"claims.schema":       0,
		"claims.per_login":    10,
		"max_nbf":             0,
		"max_token_bytes":     0,
		"encrypt":             0,
		"encrypt.recipient":   0,
		"encrypt.transit_key": 0,
		"encrypt.alg":         0,
		"encrypt.enc":         0,
		"format":              10,
		"audit_claims":        0,
		"omit":                10,
		"backdate":            10,
		"scope_format":        10,
		"header":              10,
	}
}

// Of returns the lowest feature level at which a definition may be stored: that of its newest member,
// or of a newer value of one. definition must come from [Profile.Canonical].
func (l Levels) Of(definition []byte) uint64 { return l.below("", definition) }

func (l Levels) below(prefix string, object []byte) (level uint64) {
	for m := rawjson.Members(object); ; {
		quoted, value, ok := m.Next()
		if !ok {
			return level
		}
		name := prefix + string(rawjson.Name(quoted))
		need, isMember := l[name] // names inside forced claims, a schema or a JWK are not members
		if name == "omit" {
			if omitted, _ := rawjson.Texts(value); slices.ContainsFunc(omitted, isTarget) {
				need = max(need, omitTargetsLevel)
			}
		}
		if level = max(level, need); isMember && value[0] == '{' {
			level = max(level, l.below(name+".", value))
		}
	}
}
