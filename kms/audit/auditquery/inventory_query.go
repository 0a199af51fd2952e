package auditquery

import (
	"cmp"
	"maps"
	"math"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/keyusage"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// maxChoices limits each list in wire.AuditKeyTotals.
const maxChoices = 200

// inventoryQuery is the parsed query string of an inventory.
type inventoryQuery struct {
	detailed bool
	keysOnly bool

	mount, key, find, owner, tag, only string
	sort                               string
	descending                         bool
	offset, limit                      int

	usage       string // a level of package keyusage, or ""
	from, to    time.Time
	nodes       []string
	skipRemoved bool

	after    string
	identity string // all parameters except after
}

func parseInventoryQuery(raw string) (*inventoryQuery, error) {
	values, err := url.ParseQuery(raw)
	if err != nil {
		return nil, badRequest("the query string is malformed; percent-encode its values")
	}
	detailed := len(values) > 0
	if slices.Equal(values["offset"], []string{"0"}) {
		values.Del("offset")
	}

	p := &parameters{values: values}
	q := &inventoryQuery{
		detailed:    detailed,
		keysOnly:    p.flag("keys_only"),
		find:        strings.ToLower(p.text("find")),
		owner:       p.text("owner"),
		tag:         p.text("tag"),
		only:        hyphenated(p.text("only")),
		offset:      int(p.number("offset", math.MaxInt32)),
		limit:       int(p.number("limit", math.MaxInt32)),
		usage:       p.choice("usage", keyusage.ByKey, keyusage.ByOperation, keyusage.ByVersion),
		from:        p.time("from"),
		to:          p.time("to"),
		nodes:       p.list("node"),
		skipRemoved: p.flag("skip_removed"),
		after:       p.text("after"),
	}
	q.mount, q.key = cutMount(p.text("mount"), p.text("key"))
	q.sort, q.descending = strings.CutPrefix(cmp.Or(hyphenated(p.text("sort")), "name"), "-")

	p.require(q.only == "" || keyGroups()[q.only] != nil, "the 'only' parameter must be one of %s",
		namesIn(keyGroups()))
	p.require(keyOrders()[q.sort] != nil, "the 'sort' parameter must be one of %s", namesIn(keyOrders()))
	p.require(!strings.ContainsAny(q.key, "*,/"), "key must be the name of one key or issuer, without a wildcard")
	p.require(q.usage != keyusage.ByVersion || q.key != "", "usage=versions requires the key parameter")
	if q.usage == "" {
		for _, name := range []string{"from", "to", "node", "skip_removed", "after"} {
			p.require(!values.Has(name), "%s requires the usage parameter", name)
		}
		p.require(!dependsOnUsage(q.only), "only=%s requires the usage parameter", q.only)
		p.require(!dependsOnUsage(q.sort), "sort=%s requires the usage parameter", q.sort)
	}
	if err := p.finish(); err != nil {
		return nil, err
	}

	values.Del("after")
	q.identity = values.Encode()
	return q, nil
}

// hyphenated accepts a name as a table heading or a JSON field spells it.
func hyphenated(name string) string {
	return strings.NewReplacer("_", "-", " ", "-").Replace(strings.ToLower(name))
}

func namesIn[T any](m map[string]T) string { return strings.Join(slices.Sorted(maps.Keys(m)), ", ") }

func dependsOnUsage(groupOrColumn string) bool {
	return slices.Contains([]string{"unused", "unknown", "last-used", "requests"}, groupOrColumn)
}

// keyGroups returns the test for each value of the only parameter.
func keyGroups() map[string]func(*wire.AuditKey) bool {
	type key = *wire.AuditKey
	return map[string]func(key) bool{
		"signing":          func(k key) bool { return k.Kind == "issuer" || keystate.KeyType(k.Type).Signs() },
		"encryption":       encrypts,
		"hmac":             func(k key) bool { return k.Type == wire.KeyHMAC },
		"never-rotated":    func(k key) bool { return k.LastRotation.IsZero() },
		"not-quantum-safe": func(k key) bool { return !k.QuantumSafe.Value },
		"unknown":          func(k key) bool { return k.Usage.Status == wire.UsageUnknown },
		"unused": func(k key) bool {
			return k.Usage.Status == wire.UsageUnused || k.Usage.Status == wire.UsageNever
		},
	}
}

// keyOrders returns the comparison for each value of the sort parameter.
func keyOrders() map[string]func(a, b *wire.AuditKey) int {
	type key = *wire.AuditKey
	unscheduled := time.Unix(0, math.MaxInt64)
	return map[string]func(a, b key) int{
		"name":          func(a, b key) int { return strings.Compare(a.Name, b.Name) },
		"type":          func(a, b key) int { return strings.Compare(a.Type, b.Type) },
		"owner":         func(a, b key) int { return strings.Compare(a.Owner, b.Owner) },
		"created":       func(a, b key) int { return a.Created.Compare(b.Created) },
		"last-used":     func(a, b key) int { return a.Usage.Last.Compare(b.Usage.Last) },
		"requests":      func(a, b key) int { return cmp.Compare(a.Usage.Requests, b.Usage.Requests) },
		"last-rotation": func(a, b key) int { return a.LastRotation.Compare(b.LastRotation) },
		"next-rotation": func(a, b key) int {
			return cmp.Or(a.NextRotation, unscheduled).Compare(cmp.Or(b.NextRotation, unscheduled))
		},
	}
}

// matches applies the filters other than only.
func (q *inventoryQuery) matches(k *wire.AuditKey) bool {
	tagName, wantedValue, wantsValue := strings.Cut(q.tag, "=")
	value, hasTag := k.Tags[tagName]

	switch {
	case q.mount != "" && q.mount != k.Mount,
		q.key != "" && q.key != path.Base(k.Name),
		q.owner != "" && !strings.EqualFold(q.owner, k.Owner),
		q.tag != "" && !hasTag,
		wantsValue && value != wantedValue:
		return false
	}
	return q.find == "" || strings.Contains(strings.ToLower(k.Name+" "+k.Description), q.find)
}

// page filters and sorts the keys, and returns the requested part of them.
func (q *inventoryQuery) page(keys []wire.AuditKey) (page []wire.AuditKey, totals wire.AuditKeyTotals) {
	groups := keyGroups()
	if q.usage == "" {
		delete(groups, "unused")
		delete(groups, "unknown")
	}

	totals = choicesOf(keys)
	totals.Groups = map[string]int{"all": 0}
	for name := range groups {
		totals.Groups[name] = 0
	}

	var selected []*wire.AuditKey
	for i := range keys {
		k := &keys[i]
		if !q.matches(k) {
			continue
		}

		totals.Groups["all"]++
		for name, contains := range groups {
			if contains(k) {
				totals.Groups[name]++
			}
		}
		if q.only == "" || groups[q.only](k) {
			selected = append(selected, k)
		}
	}
	totals.Matching = len(selected)

	compare := keyOrders()[q.sort]
	slices.SortFunc(selected, func(a, b *wire.AuditKey) int {
		order := compare(a, b)
		if q.descending {
			order = -order
		}
		return cmp.Or(order, strings.Compare(a.Name, b.Name))
	})

	selected = selected[min(q.offset, len(selected)):]
	if q.limit > 0 {
		selected = selected[:min(q.limit, len(selected))]
	}
	for _, k := range selected {
		page = append(page, *k)
	}
	return page, totals
}

// choicesOf lists the values by which the keys can be filtered.
func choicesOf(keys []wire.AuditKey) wire.AuditKeyTotals {
	mounts, owners, tags := map[string]bool{}, map[string]bool{}, map[string]bool{}
	for i := range keys {
		mounts[keys[i].Mount] = true
		owners[keys[i].Owner] = true
		for tag, value := range keys[i].Tags {
			if value != "" {
				tag += "=" + value
			}
			tags[tag] = true
		}
	}

	first := func(set map[string]bool) []string {
		delete(set, "")
		return slices.Sorted(maps.Keys(set))[:min(len(set), maxChoices)]
	}
	return wire.AuditKeyTotals{Mounts: first(mounts), Owners: first(owners), Tags: first(tags)}
}

// encrypts reports whether a key can encrypt. An RSA key can't if it belongs to an issuer or is in a device.
func encrypts(k *wire.AuditKey) bool {
	return k.Kind != "issuer" && k.Device == "" && keystate.KeyType(k.Type).Encrypts()
}
