package authstate

import (
	"encoding/binary"
	"encoding/hex"
	"maps"
	"slices"
	"strings"

	"github.com/signet-kms/signet/kms/state/stored"
)

// Values of a role's TokenType. The empty string means DefaultService.
const (
	ServiceType    = "service"
	BatchType      = "batch"
	DefaultService = "default-service"
	DefaultBatch   = "default-batch"
)

// NamesBatch reports whether a role's TokenType is one that needs feature.BatchTokens.
func NamesBatch(tokenType string) bool { return tokenType == BatchType || tokenType == DefaultBatch }

// Batch is the part of a batch token that is checked against the state. The token itself is not
// stored, so a command carries its encoded Batch in place of a token hash.
type Batch struct {
	Generation         uint64 // State.Generation when the token was issued
	Recovered          int64  // DisasterRecovery.Time when the token was issued, or 0
	ApplicationCreated int64  // tells Application from a later one with the same name
	Expire             int64  // Unix nanoseconds; never 0

	Parent      string // hash of the parent token; empty for an orphan
	Application string
	Path        string // API path that issued the token, which names its auth mount
	AppRole     string // stored name of the role that was logged in to; empty unless the token came from a login
	MoveID      string // Mount.MoveID of that role's mount at the login
	Policies    []string
}

// An encoded Batch is a format byte, four numbers of 8 bytes each, the texts, and the list of
// policies. It is therefore always longer than a token hash. A text follows its length, and a list
// its count, both as varints.
//
// The content of a batch token is its Batch, the creation time, the display name, the token role,
// the list of bound addresses, and a list of metadata names and values. From feature.BatchTokenProofs, the
// token's Proof follows as a text, unless it is empty.
const (
	batchFormat = 1
	batchHead   = 1 + 4*8
)

// IsBatchCaller reports whether a command's caller is an encoded Batch instead of a token hash.
func IsBatchCaller(caller []byte) bool { return len(caller) > batchHead }

func (b *Batch) texts() [5]*string {
	return [...]*string{&b.Parent, &b.Application, &b.Path, &b.AppRole, &b.MoveID}
}

// Encode returns the form in which a command carries b.
func (b *Batch) Encode() []byte {
	out := append(make([]byte, 0, 256), batchFormat)
	for _, n := range []uint64{b.Generation, uint64(b.Recovered), uint64(b.ApplicationCreated), uint64(b.Expire)} {
		out = binary.BigEndian.AppendUint64(out, n)
	}
	for _, text := range b.texts() {
		out = appendBatchText(out, *text)
	}
	return appendBatchList(out, b.Policies)
}

// DecodeBatch is the inverse of Encode. It returns nil for any other input.
func DecodeBatch(encoded []byte) *Batch {
	r := batchReader{rest: string(encoded)}
	if b := r.batch(); r.done() {
		return b
	}
	return nil
}

// BatchContent returns the plaintext of the batch token that t describes. b must be made from t.
func BatchContent(b *Batch, t *Token) []byte {
	out := binary.BigEndian.AppendUint64(b.Encode(), uint64(t.Created))
	out = appendBatchList(appendBatchText(appendBatchText(out, t.DisplayName), t.Role), t.BoundCIDRs)
	meta := make([]string, 0, 2*len(t.Meta))
	for _, name := range slices.Sorted(maps.Keys(t.Meta)) {
		meta = append(meta, name, t.Meta[name])
	}
	out = appendBatchList(out, meta)
	if len(t.Proof) != 0 {
		out = appendBatchText(out, string(t.Proof))
	}
	return out
}

// batchAccessor starts the name under which a batch token appears in audit records, rate limits and
// idempotency records. No accessor of a stored token has a colon.
const batchAccessor = "batch:"

// IsBatchAccessor reports whether accessor is the name of a batch token.
func IsBatchAccessor(accessor string) bool { return strings.HasPrefix(accessor, batchAccessor) }

// BatchToken is the inverse of BatchContent, and returns nil for any other content. hash is the
// 32-byte hash of the token's text.
func BatchToken(content, hash []byte) *Token {
	r := batchReader{rest: string(content)}
	b := r.batch()
	t := &Token{
		Hash:        hash,
		Accessor:    batchAccessor + hex.EncodeToString(hash[:12]),
		Policies:    b.Policies,
		Path:        b.Path,
		Expire:      b.Expire,
		Application: b.Application,
		Created:     int64(r.number()),
		DisplayName: r.text(),
		Role:        r.text(),
		BoundCIDRs:  r.list(),
		batch:       b,
	}
	meta := r.list()
	if r.rest != "" {
		t.Proof = stored.Secret(r.text())
		r.bad = r.bad || len(t.Proof) == 0
	}
	if !r.done() || len(meta)%2 != 0 {
		return nil
	}
	if len(meta) != 0 {
		t.Meta = make(map[string]string, len(meta)/2)
	}
	for i := 0; i < len(meta); i += 2 {
		t.Meta[meta[i]] = meta[i+1]
	}
	if b.Parent != "" {
		t.Parent = []byte(b.Parent)
	}
	t.TTL = (t.Expire - t.Created) / 1e9
	t.Derive()
	return t
}

// Batch returns nil unless t is a batch token.
func (t *Token) Batch() *Batch { return t.batch }

func appendBatchText(out []byte, text string) []byte {
	return append(binary.AppendUvarint(out, uint64(len(text))), text...)
}

func appendBatchList(out []byte, list []string) []byte {
	out = binary.AppendUvarint(out, uint64(len(list)))
	for _, text := range list {
		out = appendBatchText(out, text)
	}
	return out
}

// batchReader reads from a string, so that the texts it returns need no allocation. After an error
// it returns zero values.
type batchReader struct {
	rest string
	bad  bool
}

func (r *batchReader) done() bool { return !r.bad && r.rest == "" }

func (r *batchReader) take(n int) string {
	if r.bad || n > len(r.rest) {
		r.bad = true
		return ""
	}

	out := r.rest[:n]
	r.rest = r.rest[n:]
	return out
}

func (r *batchReader) number() (n uint64) {
	for _, digit := range []byte(r.take(8)) {
		n = n<<8 | uint64(digit)
	}
	return n
}

// length reads a varint in its shortest form. It never returns more than the number of bytes left.
func (r *batchReader) length() int {
	n, width := binary.Uvarint([]byte(r.rest[:min(len(r.rest), binary.MaxVarintLen32)]))
	malformed := width <= 0
	padded := width > 1 && r.rest[width-1] == 0
	tooLong := n > uint64(len(r.rest)-width)
	if r.bad || malformed || padded || tooLong {
		r.bad = true
		return 0
	}
	r.rest = r.rest[width:]
	return int(n)
}

func (r *batchReader) text() string { return r.take(r.length()) }

func (r *batchReader) list() []string {
	n := r.length()
	if n == 0 {
		return nil
	}
	list := make([]string, n)
	for i := range list {
		list[i] = r.text()
	}
	return list
}

func (r *batchReader) batch() *Batch {
	if format := r.take(1); format == "" || format[0] != batchFormat {
		r.bad = true
	}
	b := &Batch{Generation: r.number(), Recovered: int64(r.number()), ApplicationCreated: int64(r.number()), Expire: int64(r.number())}
	for _, text := range b.texts() {
		*text = r.text()
	}
	b.Policies = r.list()
	return b
}
