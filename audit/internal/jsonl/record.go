package jsonl

import (
	"cmp"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/mountpath"
)

const (
	// MaxRecord is the size of the longest line, newline included, in bytes.
	MaxRecord = 32 << 10

	// ChunkItems is the number of batch items (ItemHash values) guaranteed to fit in one record. It
	// assumes that each item has two hashes and a code of up to 32 bytes.
	ChunkItems = 100
)

// Record is one line of the audit log. Every field is optional, and empty fields are omitted. The
// Log sets Seq, Time and Node. JSON names are the Go names in snake_case, except that Duration is
// written as duration_us, in whole microseconds.
//
// Records are not encrypted. Never put a token, share, key, plaintext, header or body in one;
// record its hash from Log.Hash instead.
type Record struct {
	Seq  uint64    // sequence number, from 1 without gaps; 0 if the log refused the record
	Time time.Time // timestamp of the record, in UTC

	Type      string // one of the Type constants
	Node      string // node that wrote the record
	RequestID string // ID shared by all records of one request
	Operation string // the action, such as "transit/sign"
	Method    string
	Path      string

	Accessor    string // accessor of the caller's token, never the token itself
	DisplayName string
	Application string
	Policies    []string
	Remote      string // address the request came from

	Key        string // name of the key
	KID        string // key ID of the key version; "kid" in JSON
	KeyVersion uint32
	Alg        string

	Issuer  string  // issuer of the token that was issued or verified
	Profile string  // name of the issuer's profile that the request used
	JTI     string  // ID of the JWT; "jti" in JSON
	Claims  []Claim // token claims, most important first; names must be unique

	Outcome  string        // one of the Outcome constants
	Code     string        // the stable error code of a refusal or failure
	Detail   string        // short human-readable text; never client-controlled
	Duration time.Duration // time the operation took

	Input  string // keyed hash of the operation's input, from Log.Hash
	Output string // keyed hash of the operation's output, from Log.Hash

	Items  int        // total number of items in the batch
	Chunk  int        // chunk number within the batch, from 1
	Hashes []ItemHash // items in this chunk

	Proposal string            // ID of the raft proposal that carries the write
	Count    int64             // number of events in a summary
	Late     bool              // true if writing the record was delayed; Time is still that of the event
	Fields   map[string]string // additional operation-specific values

	// Trace is nil unless the caller sent one. It is written as part of Fields, which is where a parsed record has it.
	Trace *Trace
}

// ItemHash is the audit data for one batch item.
type ItemHash struct {
	Index      int    // position in the caller's batch, from 0
	Input      string // keyed hash of the item's input, from Log.Hash
	Output     string // keyed hash of the item's output, from Log.Hash
	Code       string // error code of an item that failed
	KeyVersion uint32
	JTI        string  // token ID
	Claims     []Claim // token claims, as in Record
}

// Claim is one claim of a JWT. Its value is hashed with Log.Hash, unless the issuer's profile
// allows the claim to be logged in clear. A list of claims is encoded as a JSON object.
type Claim struct {
	Name, Value string
}

// KeyName returns the key or issuer that the record is about, or "". A request that was refused
// before it reached the key names it only in its path.
func (r *Record) KeyName() string {
	if name := cmp.Or(r.Key, r.Issuer); name != "" || r.Outcome == OutcomeOK {
		return name
	}
	path := atTransit(r.Path)
	if area, _, _ := strings.Cut(cmp.Or(r.Operation, path), "/"); area != "transit" && area != "jwt" {
		return ""
	}
	parts := strings.SplitN(path, "/", 5) // mount, verb, name
	switch {
	case len(parts) < 3:
		return ""
	case parts[1] == "hash" || parts[1] == "random" || parts[1] == "config":
		return ""
	case parts[1] == "datakey" || parts[1] == "export": // a type precedes the name
		return append(parts, "")[3]
	}
	return parts[2]
}

// atTransit returns a path of any transit mount as it would be at transit/.
func atTransit(path string) string {
	if mount, rest, ok := mountpath.CutTransit(path); ok && mount != mountpath.Transit {
		return mountpath.Transit + "/" + rest
	}
	return path
}

// Mount returns the path of the transit engine or auth method that the request went to, or that it
// changed. It returns "" for any other request.
func (r *Record) Mount() string {
	if mount, _, ok := mountpath.CutTransit(r.Path); ok {
		return mount
	}
	if mount, _, ok := mountpath.CutAppRole(r.Path); ok {
		return mount
	}
	return r.Fields["mount"]
}

// OperationName returns the record's operation. A request refused before its policy check has none,
// so its path stands in, as it would be at the built-in mount and without the name of a key or issuer.
func (r *Record) OperationName() string {
	if r.Operation != "" {
		return r.Operation
	}
	if parts := strings.SplitN(atTransit(r.Path), "/", 3); len(parts) == 3 && (parts[0] == "transit" || parts[0] == "jwt") {
		return parts[0] + "/" + parts[1]
	}
	// Every auth method but AppRole names the operation of a refusal. An unsupported path may be meant for any.
	if mount, rest, ok := mountpath.CutAppRole(r.Path); ok && mount != mountpath.AppRole && r.Code != "unsupported_path" {
		return mountpath.AppRole + "/" + rest
	}
	return r.Path
}

// Lists reports whether the request asked for a list.
func (r *Record) Lists() bool { return r.Method == "LIST" || strings.HasSuffix(r.Operation, "/list") }

// IsRefusedEmptyList reports whether r is an empty list as releases up to 0.5.0 recorded it: as a
// refusal. Their records of secret ids do not show whether the role existed, so these stay refusals.
func (r *Record) IsRefusedEmptyList() bool {
	return r.Code == "not_found" && r.Lists() && r.Operation != "" && r.Fields["role"] == ""
}

// WithSample returns r, or for an alarm a copy with the caller, request ID and jti of its sample
// request. The alarm's record has these only in Fields, because it is no request of that caller.
func (r *Record) WithSample() *Record {
	if r.Operation != "alarm/raised" {
		return r
	}
	c, f := *r, r.Fields
	c.RequestID, c.Remote, c.JTI = f["request_id"], f["remote"], f["jti"]
	c.Accessor, c.DisplayName, c.Application = f["accessor"], f["display_name"], f["application"]
	return &c
}

// Encryption returns the key that encrypted or decrypted the record's JWT, if any. A recipient's own
// public key has only a kid.
func (r *Record) Encryption() (key, kid string, version uint32) {
	if text := r.Fields["encrypted_version"]; text != "" {
		n, _ := strconv.ParseUint(text, 10, 32)
		version = uint32(n)
	}
	return r.Fields["encrypted_key"], r.Fields["encrypted_kid"], version
}

// Address returns Remote without port, zone or IPv4 mapping. It is invalid if there is none.
func (r *Record) Address() netip.Addr {
	a, err := netip.ParseAddr(r.Remote)
	if err != nil {
		withPort, _ := netip.ParseAddrPort(r.Remote)
		a = withPort.Addr()
	}
	return a.Unmap().WithZone("")
}

// OutcomeOK is the outcome of a success. Package audit lists the others.
const OutcomeOK = "ok"
