package auditquery

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"maps"
	"math"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/operation"
	"github.com/signet-kms/signet/audit/search"
	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// The rate of sys/audit-hash on one node. All callers share it, because a limit for each token
// could be multiplied by creating tokens.
const (
	hashesPerSecond = 1
	hashBurst       = 30
)

// Hash returns the keyed hashes that stand for a value in the records of an operation with a key,
// followed by those that release 0.4 would have recorded.
// Together with Search it tests guesses, so it requires update and sudo and is rate-limited.
// Errors: errs.BadRequest, errs.IssuerNotFound, errs.RateLimited.
func (s *Service) Hash(_ context.Context, c *node.Call, req wire.AuditHashRequest) (out wire.AuditHashes, err error) {
	err = s.node.Read(c, node.Operation{Name: "sys/audit-hash", Need: policy.Update | policy.Sudo}, func(a *gate.Admission) error {
		value, err := req.Input.Value()
		if err != nil || !req.Input.IsSet() {
			return badRequest("input is missing; send the value to hash, in base64")
		}
		if req.Claim != "" && len(value) > maxClaimValue {
			return badRequest("a claim's value must be at most %d bytes", maxClaimValue)
		}
		if req.Key == "" || len(req.Key) > maxText || len(req.Mount) > maxText || len(req.Claim) > maxText {
			return badRequest("key must name a key or an issuer; key and claim must each be at most %d bytes", maxText)
		}
		req.Mount, req.Key = cutMount(req.Mount, req.Key)
		domains, err := domainsOf(c, req)
		if err != nil {
			return err
		}
		a.Note("for_key", path.Join(req.Mount, req.Key))
		a.Note("for_operation", cmp.Or(req.Operation, "*"))
		if req.Claim != "" {
			a.Note("for_claim", req.Claim)
		}
		if !s.hashes.Allow() {
			return &errs.Limited{After: time.Second, Text: "too many audit hash requests; the limit is one per second on each node"}
		}
		var legacy []string
		forms := map[string][][]byte{} // kind → the value's forms
		for _, d := range domains {
			if forms[d.Kind] == nil {
				forms[d.Kind] = hashedForms(d.Kind, value)
			}
			for _, form := range forms[d.Kind] {
				out.Hashes = append(out.Hashes, s.node.Gate.Hash(d, form))
			}
		}
		for _, kind := range slices.Sorted(maps.Keys(forms)) {
			for _, form := range forms[kind] {
				if h := audit.LegacyHash(c.View.Cluster.AuditKey.Reveal(), form); !slices.Contains(legacy, h) {
					legacy = append(legacy, h)
				}
			}
		}
		if room := search.MaxHashes - len(legacy); len(out.Hashes) > room {
			out.Hashes, out.Incomplete = out.Hashes[:room], true
			c.Warn("too many mounts have had a key with this name, so the hashes miss the records of some of them; specify the operation")
		}
		out.Hashes = append(out.Hashes, legacy...)
		out.Incomplete = req.Claim != "" && warnOfUnhashedClaim(c, req.Key, req.Claim) || out.Incomplete
		return nil
	})
	return out, err
}

// hashOwner is a key or an issuer under which values were hashed.
type hashOwner struct {
	family  string // prefix of its operations
	id      string // audit.Domain.Key
	derived bool
}

func domainsOf(c *node.Call, req wire.AuditHashRequest) (domains []audit.Domain, _ error) {
	owners, err := ownersOf(c, req.Mount, req.Key)
	if err != nil {
		return nil, err
	}
	issuer := slices.IndexFunc(owners, func(o hashOwner) bool { return o.family == "jwt/" })
	switch {
	case issuer < 0 && (req.Claim != "" || strings.HasPrefix(req.Operation, "jwt/")):
		return nil, errs.IssuerNotFound
	case len(owners) == 0:
		return nil, errs.NoMount
	}
	kinds := map[string][]string{} // operation → the kinds of value that it hashes
	for _, op := range operation.All() {
		if op.Hashes != "" && slices.ContainsFunc(owners, func(o hashOwner) bool { return strings.HasPrefix(op.Name, o.family) }) {
			kinds[op.Name] = strings.Fields(op.Hashes)
		}
	}
	operations := slices.Sorted(maps.Keys(kinds))
	if req.Operation != "" {
		if kinds[req.Operation] == nil {
			return nil, badRequest("for this key, operation must be left out or be one of %s", strings.Join(operations, ", "))
		}
		operations = []string{req.Operation}
	}
	if req.Claim != "" {
		for _, kind := range []string{gate.HashClaim, gate.HashListedSubject, gate.HashReplacedSubject} {
			if kind == gate.HashClaim || req.Claim == "sub" {
				domains = append(domains, audit.Domain{Kind: kind, Key: owners[issuer].id, Name: req.Claim})
			}
		}
		return domains, nil
	}
	for _, o := range owners {
		for _, name := range operations {
			if !strings.HasPrefix(name, o.family) || len(domains) > search.MaxHashes {
				continue
			}
			if o.derived {
				domains = append(domains, audit.Domain{Kind: gate.HashContext(name), Key: o.id})
			}
			for _, kind := range kinds[name] {
				if d := (audit.Domain{Kind: kind, Key: o.id}); !slices.Contains(domains, d) {
					domains = append(domains, d)
				}
			}
		}
	}
	return domains, nil
}

// ownersOf returns everything that may have hashed values under a key's name, the most likely first.
func ownersOf(c *node.Call, path, key string) (owners []hashOwner, _ error) {
	mounts, err := mountsOfKey(c, path, key)
	issuer := c.View.Issuer(key)
	foreign := c.View.Foreign(key)
	if foreign != nil {
		owners = append(owners, hashOwner{family: "jwt/", id: foreign.UUID})
	}
	for i, m := range mounts {
		k, destroyed := c.View.Key(m.UUID, key), c.View.Tombstone(m.UUID, key) != nil
		if issuer != nil && issuer.Mount == m.UUID {
			if owners = append(owners, hashOwner{family: "jwt/", id: issuer.UUID}); !destroyed {
				continue
			}
		} else if i == 0 && foreign == nil {
			warnOfUnknownKey(c, m.Name(), key)
		}
		owners = append(owners, hashOwner{"transit/", m.UUID + "/" + key, destroyed || k != nil && k.Derived})
	}
	return owners, err
}

// mountsOfKey returns the mounts that may have had a key at a path, or else the mount that is there.
// Records outlive their keys and mounts, and a mount that was moved may have had any path. An empty
// path stands for all paths, but only one mount may have the key now.
func mountsOfKey(c *node.Call, path, key string) ([]*mounts.Mount, error) {
	if n := len(mountsWith(c, key)); path == "" && n > 1 {
		return nil, badRequest("%d mounts have a key with this name, and their HMACs differ; name the mount in the mount field (--mount)", n)
	}
	var there, others []*mounts.Mount
	for _, m := range c.View.Mounts().All() {
		switch {
		case !hasHad(c, m, key):
		case m.Path == path+"/" || m.MovedFrom == path+"/" || path == "" && c.View.Key(m.UUID, key) != nil:
			there = append(there, m)
		case path == "" || m.MovedFrom != "":
			others = append(others, m)
		}
	}
	current := c.View.Mount(cmp.Or(path, "transit") + "/")
	if len(there)+len(others) == 0 && current != nil {
		return []*mounts.Mount{current}, nil
	}
	if len(there) > 1 {
		c.Warnf("%d mounts at this path have had a key with this name; the result includes the HMACs for all of them", len(there))
	}
	left := func(m *mounts.Mount) int64 {
		if m == current {
			return math.MaxInt64
		}
		return cmp.Or(m.Deleted, m.Enabled)
	}
	slices.SortStableFunc(there, func(a, b *mounts.Mount) int { return cmp.Compare(left(b), left(a)) })
	return append(there, others...), nil
}

// hashedForms returns the bytes that operations hash for a value of the given kind.
func hashedForms(kind string, value []byte) [][]byte {
	switch kind {
	case gate.HashSignature, gate.HashMAC, gate.HashCiphertext:
		return [][]byte{decodeResult(value)}
	case gate.HashSigned, gate.HashVerified, gate.HashMACed:
		return append([][]byte{value}, signedForms(value)...)
	case gate.HashToken:
		if token := []byte(savedtext.JWT(textOf(value))); !bytes.Equal(token, value) {
			return [][]byte{token, value} // a verifier may have sent it with the same wrapping
		}
	case gate.HashClaim, gate.HashListedSubject, gate.HashReplacedSubject:
		return claimSpellings(strings.TrimRight(textOf(value), "\r\n"))
	}
	return [][]byte{value}
}

// signedForms returns the inputs from which a transit key may have signed a JWT, or nil if value isn't a JWT. It
// leaves out the signature, which anyone can attach to forged claims.
func signedForms(value []byte) [][]byte {
	const maxSavedJWT = 4 * jose.MaxToken // allows for UTF-16 and line breaks
	if len(value) > maxSavedJWT {
		return nil
	}
	token, err := jose.Parse(savedtext.JWT(textOf(value)))
	if err != nil {
		return nil
	}

	hash := token.Header.Alg.Hash()
	if hash == 0 || token.Header.Alg.Symmetric() {
		return [][]byte{token.SigningInput}
	}

	digest := hash.New() // for a caller who sent the input with prehashed, as the SDK does
	digest.Write(token.SigningInput)
	return [][]byte{token.SigningInput, digest.Sum(nil)}
}

// decodeResult returns the bytes in "vault:v1:<base64>". Any other value is returned unchanged.
func decodeResult(value []byte) []byte {
	if rest, ok := strings.CutPrefix(savedtext.Secret(textOf(value)), "vault:v"); ok {
		_, encoded, _ := strings.Cut(rest, ":")
		for _, encoding := range []*base64.Encoding{base64.StdEncoding, base64.RawURLEncoding} {
			if raw, err := encoding.DecodeString(encoded); err == nil {
				return raw
			}
		}
	}
	return value
}

func textOf(value []byte) string {
	if text, err := savedtext.Decode(value); err == nil {
		return string(text)
	}
	return string(value)
}
