package audit

import (
	"strconv"
	"strings"

	"github.com/signet-kms/signet/audit/operation"
	"github.com/signet-kms/signet/client/mountpath"
	"github.com/signet-kms/signet/client/wire"
)

// A facet is a class of terms that not every index contains. Each member lists its facets as a bit set, and its Bloom
// filter can rule out only their terms.
//
// The numbers and what they cover are part of the index format. To change what a facet covers, give it a new number.
type facet uint32

const (
	facetRole       facet = 1 << iota // a role, as it is recorded
	facetRoleName                     // a role's name, if it is recorded with a mount
	facetMount                        // each mount that a record may be said to belong to
	facetKeyVersion                   // see keyVersionName
	facetAuthAction                   // the part of an operation's name that follows auth/TYPE/
	facetTrait                        // one of the trait constants

	allFacets = facetRole | facetRoleName | facetMount | facetKeyVersion | facetAuthAction | facetTrait
)

// Traits help to find the records of an operation.Kind. The kind itself isn't indexed, because it depends on the table
// of operations, which changes with each release.
const (
	traitEncrypted = "encrypted"
	traitRenewSelf = "renew-self"
	traitMayChange = "may change"
)

// hash returns what a Bloom filter contains for the value. For the zero facet, that is hashValue.
func (f facet) hash(value string) uint64 { return hashValue(value) ^ mix(uint64(f)) }

// term returns a term that only the index can look for.
func (f facet) term(value string) Term { return Term{Value: value, Respelled: true, facet: f} }

// appendFacets appends the hashes of a record's terms in all facets.
func appendFacets(hashes []uint64, r *Record) []uint64 {
	add := func(f facet, value string) {
		if value != "" {
			hashes = append(hashes, f.hash(value))
		}
	}

	for _, role := range [...]string{r.Fields["role"], r.Fields[wire.AuditCallerRole]} {
		add(facetRole, role)
		if slash := strings.LastIndexByte(role, '/'); slash >= 0 {
			add(facetRoleName, role[slash+1:])
		}
	}

	area, _, _ := strings.Cut(r.Path, "/")
	add(facetMount, area)
	add(facetMount, r.Mount())
	if strings.HasPrefix(r.Path, mountpath.Token+"/") {
		add(facetMount, mountpath.Token)
	}
	if r.Fields["mount"] != "" {
		add(facetMount, r.Fields["to"])
	}

	encryptionKey, _, encryptionVersion := r.Encryption()
	add(facetKeyVersion, keyVersionName(encryptionKey, encryptionVersion))
	add(facetKeyVersion, keyVersionName(r.KeyName(), r.KeyVersion))
	if r.Issuer != "" {
		add(facetKeyVersion, keyVersionName(r.Issuer, r.KeyVersion))
	}
	for i := range r.Hashes {
		add(facetKeyVersion, keyVersionName("", r.Hashes[i].KeyVersion))
	}

	if below, isAuth := strings.CutPrefix(r.OperationName(), "auth/"); isAuth {
		_, action, _ := strings.Cut(below, "/")
		add(facetAuthAction, action)
	}

	if encryptionKey != "" {
		add(facetTrait, traitEncrypted)
	}
	if r.Path == "auth/token/renew-self" {
		add(facetTrait, traitRenewSelf)
	} else if mayChange(r) {
		add(facetTrait, traitMayChange)
	}
	return hashes
}

// keyVersionName names a version together with its key, because nearly every member has a version 1 of some key. The
// key is "" for the item of a batch, whose key is in another record.
func keyVersionName(key string, version uint32) string {
	if version == 0 {
		return ""
	}
	return key + "/" + strconv.FormatUint(uint64(version), 10)
}

// mayChange reports false for the frequent records that are certainly not changes.
func mayChange(r *Record) bool {
	name := r.OperationName()
	switch name {
	case "transit/sign", "transit/verify", "transit/hmac", "transit/encrypt", "transit/decrypt", "transit/rewrap",
		"transit/datakey", "transit/reserve-encryptions", "jwt/sign", "jwt/verify", "jwt/decrypt", "jwt/spend",
		"jwt/authorize", "jwt/introspect", "jwt/userinfo", "jwt/token", "jwt/grant", "auth/token/use":
		return false
	}

	switch {
	case mountpath.IsLogin(name):
		return false
	case r.Type == TypeIntent || r.Proposal != "":
		return true
	case r.Method == "":
		return r.Type == TypeOutcome
	}
	return r.Method != "GET" && r.Method != "HEAD" && r.Method != "LIST"
}

// RoleTerm returns the term of the records that have exactly this role, in fields.role or as their caller's role.
func RoleTerm(role string) Term { return Term{Value: role, Field: "role", facet: facetRole} }

// RoleNameTerm is like RoleTerm, for the roles that are recorded as MOUNT/name.
func RoleNameTerm(name string) Term { return Term{Value: name, facet: facetRoleName} }

// MountTerm returns the term of the requests to a mount, and of the changes to it. The first segment of a path counts
// as a mount too.
func MountTerm(mount string) Term { return Term{Value: mount, facet: facetMount} }

// KeyVersionTerms returns terms of which a record or batch has one if it names this version of a key or an issuer.
func KeyVersionTerms(key string, version uint32) []Term {
	return []Term{
		facetKeyVersion.term(keyVersionName(key, version)),
		facetKeyVersion.term(keyVersionName("", version)),
	}
}

// KindTerms returns terms of which every record of the kind has one, or nil if the index can't help.
func KindTerms(kind operation.Kind) []Term {
	var terms []Term
	switch kind {
	case operation.Change:
		return []Term{facetTrait.term(traitMayChange)}
	case operation.Use:
		terms = append(terms, facetTrait.term(traitEncrypted))
	case operation.Login:
		terms = append(terms, facetTrait.term(traitRenewSelf))
	default:
		return nil
	}

	for _, op := range operation.All() {
		if op.Kind != kind {
			continue
		}

		if action, ofAnyMethod := strings.CutPrefix(op.Name, "auth/*/"); ofAnyMethod {
			terms = append(terms, facetAuthAction.term(action))
		} else {
			terms = append(terms, Term{Value: op.Name, Respelled: true})
		}
	}
	return terms
}
