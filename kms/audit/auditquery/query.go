package auditquery

import (
	"cmp"
	"math"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/search"
	"github.com/signet-kms/signet/client/mountpath"
	"github.com/signet-kms/signet/kms/errs"
)

// Limits on query parameters.
const (
	defaultLimit = 100
	maxLimit     = 1000
	maxText      = 512 // bytes of one filter value
	maxBy        = 6
	maxWait      = 30 * time.Second
)

// mode is the kind of a question.
type mode string

const (
	newestFirst mode = "newest"
	oldestFirst mode = "oldest"
	following   mode = "follow"
	counting    mode = "count"
)

// terms is the part of a query that all its pages share. Its JSON goes to peers and into the log.
type terms struct {
	Mode    mode          `json:"mode"`
	Filter  search.Filter `json:"filter"`
	By      []string      `json:"by,omitempty"`
	Seconds int64         `json:"every,omitzero"` // width of the time buckets

	// The node that handles the request turns these into filters. The other nodes only record them.
	DescendantsOf string  `json:"descendants_of,omitzero"` // an accessor
	History       subject `json:"history,omitzero"`
}

func (t terms) String() string {
	t.Filter.Accessors = nil // these two are long, and follow from DescendantsOf and History
	t.Filter.Operations = nil
	b, _ := json.Marshal(t) // parseQuery admits only valid UTF-8 and times that encode
	return string(b)
}

func (t terms) countQuery() search.CountQuery {
	return search.CountQuery{Filter: t.Filter, By: t.By, Every: time.Duration(t.Seconds) * time.Second}
}

// query is a parsed query string.
type query struct {
	terms
	after       string
	limit       int
	wait        time.Duration
	nodes       []string
	notNodes    []string // excluded nodes
	skipRemoved bool
	period      period // replaces the filter's times in deciding whether the answer is complete
}

func badRequest(format string, args ...any) error {
	return errs.Errorf(errs.BadRequest, format, args...)
}

// parseQuery parses the query string of a count or a search. It refuses unknown, repeated and empty
// parameters, because ignoring one would answer a different question.
func parseQuery(raw string, count bool) (*query, error) {
	p, err := parseParameters(raw)
	if err != nil {
		return nil, err
	}
	q := &query{terms: terms{Filter: p.filter()}, after: p.raw("after"), nodes: p.list("node"), skipRemoved: p.flag("skip_removed")}
	q.Filter.From, q.Filter.To, q.Filter.SkipReads = p.time("from"), p.time("to"), p.flag("skip_reads")
	q.Filter.FromSeq, q.Filter.ToSeq = p.number("from_seq", math.MaxInt64), p.number("to_seq", math.MaxInt64)
	hasSeqs := q.Filter.FromSeq != 0 || q.Filter.ToSeq != 0
	p.require(!hasSeqs || len(q.nodes) == 1, "from_seq and to_seq need exactly one node, because each node numbers its own records")
	q.Filter.Exclude, q.notNodes = p.exclusions()
	if count {
		every := p.duration("every", time.Second, 366*24*time.Hour)
		q.Mode, q.By, q.Seconds = counting, p.list("by"), int64(every/time.Second)
		for i, name := range q.By {
			q.By[i] = fieldName(name)
		}
		p.require(len(q.By) <= maxBy, "the by parameter accepts at most %d fields", maxBy)
	} else {
		order, follow := mode(p.choice("order", string(newestFirst), string(oldestFirst))), p.flag("follow")
		q.Mode, q.limit, q.wait = cmp.Or(order, newestFirst), cmp.Or(int(p.number("limit", maxLimit)), defaultLimit), p.duration("wait", 0, maxWait)
		p.require(follow || !p.values.Has("wait"), "wait needs follow=true")
		if follow {
			q.Mode = following
			p.require(order != newestFirst && q.Filter.To.IsZero(), "follow=true can't be combined with order=newest or the to parameter")
			p.require(!hasSeqs, "follow=true can't be combined with from_seq or to_seq")
		}
	}
	if p.flag("descendants") {
		q.DescendantsOf = q.Filter.Accessor
		p.require(q.DescendantsOf != "", "descendants=true needs the accessor of a token")
		p.require(q.Mode != following, "follow=true can't be combined with descendants=true; repeat the search instead")
	}
	if err := p.finish(); err != nil {
		return nil, err
	}
	whole := q.countQuery()
	if err := whole.Validate(); err != nil {
		return nil, badRequest("%v", err)
	}
	return q, nil
}

var keyedHash = regexp.MustCompile(`^` + audit.HashPrefix + `[0-9a-f]{64}$`)

// fieldName returns the parameter or column for a name as flags, records or table headings spell it.
func fieldName(name string) string {
	if strings.HasPrefix(name, "fields.") {
		return name
	}
	name = strings.ReplaceAll(strings.ToLower(strings.TrimSpace(name)), "-", "_")
	if name == "remote" {
		return "address"
	}
	return name
}

// roleName accepts a role as a caller is shown ("role ci/deploy"), or as its path ("auth/ci/role/deploy").
func roleName(text string) string {
	if parts := rolePath.FindStringSubmatch(text); parts != nil {
		return parts[1] + "/" + parts[2]
	}
	return cmp.Or(strings.TrimPrefix(strings.TrimPrefix(text, "role "), "auth/"), text)
}

// cutMount accepts a key that is written with its mount, as reports write it, or as the path of a request
// to it: "team/eu/web", "/v1/team/eu/keys/web".
func cutMount(mount, key string) (string, string) {
	mount, key = strings.TrimPrefix(mount, "/v1/"), strings.TrimPrefix(key, "/v1/")
	if at, rest, ok := mountpath.CutTransit(key); ok && mount == "" && strings.Count(rest, "/") == 1 {
		return at, (&audit.Record{Path: key}).KeyName()
	}
	if at := strings.LastIndexByte(key, '/'); mount == "" && at > 0 && at < len(key)-1 {
		mount, key = key[:at], key[at+1:]
	}
	return strings.Trim(mount, "/"), key
}

// exclusions reads each exclude=NAME:VALUE as the filter NAME=VALUE, or as a node not to ask.
func (p *parameters) exclusions() (filters []search.Filter, nodes []string) {
	values := p.repeated("exclude")
	if p.require(len(values) <= search.MaxExcluded, "at most %d values can be excluded", search.MaxExcluded); p.err != nil {
		return nil, nil
	}
	for _, text := range values {
		name, value, _ := strings.Cut(text, ":")
		name, value = fieldName(name), strings.TrimSpace(value)
		one := &parameters{values: url.Values{name: {value}}}
		if f, node := one.filter(), one.text("node"); node != "" {
			nodes = append(nodes, node)
		} else {
			filters = append(filters, f)
		}
		p.require(slices.Contains(one.known, name), "exclude must be NAME:VALUE, where NAME is one of %s", strings.Join(one.known, ", "))
		p.require(one.err == nil, "in exclude, %v", one.err)
	}
	return filters, nodes
}

// filter reads the parameters that can also be excluded.
func (p *parameters) filter() search.Filter {
	f := search.Filter{
		Who: p.text("who"), Accessor: p.text("accessor"), Application: p.text("application"), Address: p.text("address"),
		RequestID: p.text("request_id"), Operation: p.text("operation"), Code: p.text("code"), JTI: p.text("jti"),
		Key: p.text("key"), KeyVersion: uint32(p.number("key_version", math.MaxUint32)), KID: p.text("kid"),
		Type:    p.choice("type", audit.TypeRequest, audit.TypeIntent, audit.TypeOutcome, audit.TypeChunk, audit.TypeSummary, audit.TypeNode),
		Outcome: p.choice("outcome", audit.OutcomeOK, audit.OutcomeRefused, audit.OutcomeFailed, audit.OutcomeUnknown, audit.OutcomeWithheld),
		Hashes:  p.list("hash"), Kind: p.choice("kind", search.Kinds()...), Texts: p.repeated("text"),
	}
	f.Role = roleName(p.text("role"))
	p.require(!strings.ContainsAny(f.Role, "*,|"), "role must be the name of one role, without a wildcard")
	f.TraceID = p.traceID("trace_id")
	f.CorrelationID = p.correlationID("correlation_id")
	f.Mount, f.Key = cutMount(p.text("mount"), f.Key)
	f.Code = strings.NewReplacer(" ", "_", "-", "_").Replace(strings.ToLower(f.Code))
	if name := strings.Trim(strings.TrimPrefix(strings.TrimLeft(f.Operation, "/"), "v1/"), "/"); strings.Contains(name, "/") {
		f.Operation = name
	}
	for i, text := range f.Texts {
		f.Texts[i] = cmp.Or(strings.TrimPrefix(text, "/v1/"), text) // records have paths without it
	}
	p.require(!strings.ContainsAny(f.Mount, "*,|"), "mount must be the path of one mount, without a wildcard")
	for _, hash := range f.Hashes {
		p.require(keyedHash.MatchString(hash), "hash must be %s and 64 hex digits, from a record or from sys/audit-hash", audit.HashPrefix)
	}
	stem, open := strings.CutSuffix(f.Operation, "*")
	p.require(!strings.Contains(stem, "*") && (stem == "" || open || strings.Contains(stem, "/")),
		"operation must be a whole name such as transit/sign, or end in * as in jwt/*")
	p.require(!strings.ContainsAny(f.Key, "*,/"), "key must be the name of one key or issuer, without a wildcard; use MOUNT/NAME only if you leave out the mount parameter")
	for name, value := range map[string]string{"who": f.Who, "accessor": f.Accessor, "application": f.Application, "operation": f.Operation, "code": f.Code} {
		p.require(!strings.ContainsAny(value, ",|"), "the %s filter accepts only one value; run a separate search for each value", name)
	}
	return f
}
