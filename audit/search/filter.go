package search

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// ErrInvalid is wrapped by the errors for a malformed question. They quote none of its values.
var ErrInvalid = errors.New("invalid audit search")

// ErrNoKey means that a filter has a URL whose HMACs can't be computed.
var ErrNoKey = errors.New("can't search the audit log for this URL because the node is sealed")

// Filter selects records. A record must meet every field that is set. Only Texts is not compared exactly.
//
// A batch is matched as a whole: its chunks have the caller, address and outcome of its request
// record, and the request record matches if one of its items does. An item with an error code is
// refused, even if its batch is ok.
type Filter struct {
	Who         string   `json:"who,omitempty"` // accessor, application, display name, or the name that a token was given
	Accessor    string   `json:"accessor,omitempty"`
	Application string   `json:"application,omitempty"`
	Address     string   `json:"address,omitempty"` // IP address or CIDR block
	RequestID   string   `json:"request_id,omitempty"`
	Type        string   `json:"type,omitempty"`
	Operation   string   `json:"operation,omitempty"` // a final * matches any ending
	Key         string   `json:"key,omitempty"`       // name of a key or an issuer
	Mount       string   `json:"mount,omitempty"`     // path of a transit engine or an AppRole method
	KeyVersion  uint32   `json:"key_version,omitzero"`
	KID         string   `json:"kid,omitempty"`
	JTI         string   `json:"jti,omitempty"`
	Outcome     string   `json:"outcome,omitempty"`
	Code        string   `json:"code,omitempty"`
	Hashes      []string `json:"hashes,omitempty"` // any one of these keyed hashes, as input, output or claim
	Kind        string   `json:"kind,omitempty"`   // one of Kinds
	Texts       []string `json:"texts,omitempty"`  // each is a part of some value, in any case

	// TraceID and CorrelationID are the parts of an audit.Trace.
	TraceID       string `json:"trace_id,omitempty"`
	CorrelationID string `json:"correlation_id,omitempty"`

	// Role is MOUNT/NAME, or a name on any mount. It matches the role's logins and the requests of its tokens.
	Role string `json:"role,omitempty"`

	// Accessors matches the requests of any of these tokens.
	Accessors []string `json:"accessors,omitempty"`

	// Operations matches the records with any of these operations. Each maps to a text that the record's path must
	// contain, in any case, or to "".
	Operations map[string]string `json:"operations,omitempty"`

	// WhoRoles are roles, as in Fields["role"], whose logins also meet Who. A login has no caller yet.
	WhoRoles []string `json:"who_roles,omitempty"`

	// SkipReads leaves out successful reads other than backups, and renewals of console sessions.
	SkipReads bool `json:"skip_reads,omitzero"`

	// Exclude leaves out the requests and items that one of these filters matches. They have no
	// Exclude or seqs of their own.
	Exclude []Filter `json:"exclude,omitempty"`

	// FromSeq and ToSeq are inclusive; 0 for no bound.
	FromSeq uint64 `json:"from_seq,omitzero"`
	ToSeq   uint64 `json:"to_seq,omitzero"`

	// KIDKey and KIDVersion name the key version that has KID. Batch items record a version but no
	// kid, so KID alone finds only the batches whose request record has it. The other KID fields
	// apply only to the remaining batches.
	KIDKey     string `json:"kid_key,omitempty"`
	KIDVersion uint32 `json:"kid_version,omitzero"`
	KIDMount   string `json:"kid_mount,omitempty"` // set if other mounts have had a key of that name

	// KIDSince is when the key's mount came to the path KIDMount. Earlier batches are another key's,
	// unless KIDMoved is set: then those on any mount may be this key's, which is DoubtMoved.
	KIDSince time.Time `json:"kid_since,omitzero"`
	KIDMoved bool      `json:"kid_moved,omitzero"`

	// MayHaveKID stands in for KIDKey if no single key version has KID. A record without a kid is
	// DoubtKID if it used a version for which this reports true.
	MayHaveKID func(key string, version uint32) bool `json:"-"`

	From time.Time `json:"from,omitzero"` // inclusive
	To   time.Time `json:"to,omitzero"`   // exclusive
}

// The most values in the lists of a Filter.
const (
	MaxHashes   = 64
	MaxTexts    = 8
	MaxExcluded = 32
)

// Validate returns an error that wraps ErrInvalid if the filter is malformed.
func (f *Filter) Validate() error {
	if _, ok := parseNetwork(f.Address); f.Address != "" && !ok {
		return invalid("the address must be an IP address or a CIDR block, such as 10.0.0.7 or 10.0.0.0/8")
	}
	if !f.From.IsZero() && !f.To.IsZero() && f.To.Before(f.From) {
		return invalid("the time range ends before it begins")
	}
	if slices.Contains(f.Hashes, "") {
		return invalid("a hash cannot be empty")
	}
	if len(f.Hashes) > MaxHashes {
		return invalid("a search accepts at most %d hashes", MaxHashes)
	}
	switch {
	case f.Kind != "" && !slices.Contains(Kinds(), f.Kind):
		return invalid("the kind must be one of %s", strings.Join(Kinds(), ", "))
	case len(f.Texts) > MaxTexts || slices.Contains(f.Texts, ""):
		return invalid("a search accepts at most %d text filters, and none can be empty", MaxTexts)
	case len(f.Exclude) > MaxExcluded:
		return invalid("at most %d values can be excluded", MaxExcluded)
	case f.ToSeq != 0 && f.ToSeq < f.FromSeq:
		return invalid("the range of sequence numbers ends before it begins")
	}
	for _, x := range f.Exclude {
		if len(x.Exclude) > 0 || x.FromSeq != 0 || x.ToSeq != 0 {
			return invalid("an exclusion can't contain other exclusions or sequence numbers")
		}
		if err := x.Validate(); err != nil {
			return err
		}
	}
	return nil
}

// narrow applies the filter's seqs to the exclusive bounds of a query.
func (f *Filter) narrow(after, before uint64) (uint64, uint64) {
	if f.ToSeq != 0 && (before == 0 || f.ToSeq < before) {
		before = f.ToSeq + 1 // the largest seq wraps to 0, which is no bound
	}
	return max(after, max(f.FromSeq, 1)-1), before
}

func invalid(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrInvalid, fmt.Sprintf(format, args...))
}

// parseNetwork parses a CIDR block or a single address. IPv4-mapped addresses become IPv4.
func parseNetwork(text string) (netip.Prefix, bool) {
	p, err := netip.ParsePrefix(text)
	if err != nil {
		a, err := netip.ParseAddr(text)
		if err != nil {
			return p, false
		}
		p = netip.PrefixFrom(a, a.BitLen())
	}
	if p.Addr().Is4In6() && p.Bits() >= 96 {
		p = netip.PrefixFrom(p.Addr().Unmap(), p.Bits()-96)
	}
	return p.Masked(), true
}
