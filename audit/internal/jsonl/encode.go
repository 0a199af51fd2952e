package jsonl

import (
	"maps"
	"slices"
	"strconv"
	"time"
	"unicode/utf8"
)

// Each line has two parts. The stamp is the prefix with the "seq" and "time" fields. The body is
// the rest, including the newline.
//
// The appender encodes the body before taking any lock. The time is added under the lock that
// orders records. The sequence number is assigned just before the write: if the log rotates first,
// the new segment's header takes the next number.

// MaxStamp is the maximum length of a line's prefix, with a seq of 20 digits and a time of 30
// characters.
const MaxStamp = len(`{"seq":,"time":""`) + 20 + 30

// StampSeconds is the time layout for a timestamp without its fractional seconds.
const StampSeconds = "2006-01-02T15:04:05"

// Stamper formats timestamps. It caches the formatted date and time, so that records within the
// same second need no calendar arithmetic. The zero value is ready to use.
type Stamper struct {
	second int64
	text   []byte // the latest timestamp in the StampSeconds layout; empty before first use
}

// AppendSeq appends the start of a line: the opening brace and the "seq" field.
func AppendSeq(b []byte, seq uint64) []byte {
	return strconv.AppendUint(append(b, `{"seq":`...), seq, 10)
}

// Append appends the time of one record: RFC 3339, UTC, always nine digits of
// nanoseconds.
func (s *Stamper) Append(b []byte, at time.Time) []byte {
	if sec := at.Unix(); sec != s.second || len(s.text) == 0 {
		s.second = sec
		s.text = at.UTC().AppendFormat(s.text[:0], StampSeconds)
	}
	b = append(b, `,"time":"`...)
	b = append(b, s.text...)
	b = append(b, '.')
	for ns, unit := at.Nanosecond(), 100_000_000; unit > 0; unit /= 10 {
		b = append(b, byte('0'+ns/unit%10))
	}
	return append(b, 'Z', '"')
}

// AppendBody appends the body of r. If the line would exceed MaxRecord, fields are shortened and
// the record is marked "truncated":true.
func AppendBody(b []byte, r *Record, node string) []byte {
	start := len(b)
	if validKeys(r.Fields) && validNames(r) {
		b = appendFields(b, r, node, false)
		if len(b)-start+MaxStamp <= MaxRecord {
			return b
		}
	}
	// This loop terminates, because the limit eventually falls to 32 bytes per field, at which
	// every record fits in MaxRecord.
	for limit := 8192; ; limit /= 4 {
		cut, lost := shrink(r, limit)
		b = appendFields(b[:start], cut, node[:min(len(node), limit)], lost)
		if len(b)-start+MaxStamp <= MaxRecord {
			return b
		}
	}
}

// appendFields defines the record format. The field order is fixed and must match parse.
func appendFields(b []byte, r *Record, node string, truncated bool) []byte {
	b = appendText(b, `,"type":`, r.Type)
	b = appendText(b, `,"node":`, node)
	b = appendText(b, `,"request_id":`, r.RequestID)
	b = appendText(b, `,"operation":`, r.Operation)
	b = appendText(b, `,"method":`, r.Method)
	b = appendText(b, `,"path":`, r.Path)
	b = appendText(b, `,"accessor":`, r.Accessor)
	b = appendText(b, `,"display_name":`, r.DisplayName)
	b = appendText(b, `,"application":`, r.Application)
	b = appendList(b, `,"policies":`, r.Policies)
	b = appendText(b, `,"remote":`, r.Remote)
	b = appendText(b, `,"key":`, r.Key)
	b = appendText(b, `,"kid":`, r.KID)
	b = appendInt(b, `,"key_version":`, int64(r.KeyVersion))
	b = appendText(b, `,"alg":`, r.Alg)
	b = appendText(b, `,"issuer":`, r.Issuer)
	b = appendText(b, `,"profile":`, r.Profile)
	b = appendText(b, `,"jti":`, r.JTI)
	b = appendClaims(b, r.Claims)
	b = appendText(b, `,"outcome":`, r.Outcome)
	b = appendText(b, `,"code":`, r.Code)
	b = appendText(b, `,"detail":`, r.Detail)
	b = appendInt(b, `,"duration_us":`, int64(r.Duration/time.Microsecond))
	b = appendText(b, `,"input":`, r.Input)
	b = appendText(b, `,"output":`, r.Output)
	b = appendInt(b, `,"items":`, int64(r.Items))
	b = appendInt(b, `,"chunk":`, int64(r.Chunk))
	b = appendHashes(b, r.Hashes)
	b = appendText(b, `,"proposal":`, r.Proposal)
	b = appendInt(b, `,"count":`, r.Count)
	b = appendTrue(b, `,"late":true`, r.Late)
	b = appendTracedMap(b, r.Fields, r.Trace)
	b = appendTrue(b, `,"truncated":true`, truncated)
	return append(b, '}', '\n')
}

func appendText(b []byte, name, value string) []byte {
	if value == "" {
		return b
	}
	return AppendQuoted(append(b, name...), value)
}

func appendInt(b []byte, name string, value int64) []byte {
	if value == 0 {
		return b
	}
	return strconv.AppendInt(append(b, name...), value, 10)
}

func appendTrue(b []byte, text string, value bool) []byte {
	if !value {
		return b
	}
	return append(b, text...)
}

func appendList(b []byte, name string, list []string) []byte {
	if len(list) == 0 {
		return b
	}
	b = append(b, name...)
	sep := byte('[')
	for _, s := range list {
		b = AppendQuoted(append(b, sep), s)
		sep = ','
	}
	return append(b, ']')
}

func appendHashes(b []byte, items []ItemHash) []byte {
	if len(items) == 0 {
		return b
	}
	b = append(b, `,"hashes":`...)
	sep := byte('[')
	for i := range items {
		it := &items[i]
		b = append(append(b, sep), `{"index":`...)
		b = strconv.AppendInt(b, int64(it.Index), 10)
		b = appendText(b, `,"input":`, it.Input)
		b = appendText(b, `,"output":`, it.Output)
		b = appendText(b, `,"code":`, it.Code)
		b = appendInt(b, `,"key_version":`, int64(it.KeyVersion))
		b = appendText(b, `,"jti":`, it.JTI)
		b = appendClaims(b, it.Claims)
		b = append(b, '}')
		sep = ','
	}
	return append(b, ']')
}

// appendClaims appends claims in order. Their names must be distinct; see validClaims.
func appendClaims(b []byte, claims []Claim) []byte {
	if len(claims) == 0 {
		return b
	}
	b = append(b, `,"claims":`...)
	sep := byte('{')
	for i := range claims {
		b = append(AppendQuoted(append(b, sep), claims[i].Name), ':')
		b = AppendQuoted(b, claims[i].Value)
		sep = ','
	}
	return append(b, '}')
}

// appendTracedMap is like appendMap, but includes the IDs of trace, which may be nil. It doesn't change m, because
// several records may share it.
func appendTracedMap(b []byte, m map[string]string, trace *Trace) []byte {
	if trace == nil {
		return appendMap(b, m)
	}

	all := map[string]string{}
	maps.Copy(all, m)
	trace.addTo(all)
	return appendMap(b, all)
}

// appendMap appends m as a JSON object with sorted keys. The keys must be valid UTF-8; see
// validKeys.
func appendMap(b []byte, m map[string]string) []byte {
	if len(m) == 0 {
		return b
	}
	var few [8]string
	keys := few[:0]
	for k := range m {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	b = append(b, `,"fields":`...)
	sep := byte('{')
	for _, k := range keys {
		b = append(AppendQuoted(append(b, sep), k), ':')
		b = AppendQuoted(b, m[k])
		sep = ','
	}
	return append(b, '}')
}

// validKeys reports whether all keys are valid UTF-8. Invalid keys must be repaired before
// encoding. Replacing their bad bytes during encoding could produce duplicate JSON keys.
func validKeys(m map[string]string) bool {
	for k := range m {
		if !utf8.ValidString(k) {
			return false
		}
	}
	return true
}
