package keyusage

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

// The levels of detail of a count, which are the values of the inventory's usage parameter.
const (
	ByKey       = "keys"
	ByOperation = "operations"
	ByVersion   = "versions" // requires a count that is filtered by key
)

// NotAUse is an operation of the kind "use" that signs nothing. A count must exclude it.
const NotAUse = "jwt/grant/replace"

// Columns returns the fields by which a count must be grouped. Fewer groups make better use of the log's totals.
func Columns(detail string) []string {
	columns := []string{"mount", "key", "fields.encrypted_key"}
	switch detail {
	case ByOperation:
		return append(columns, "operation")
	case ByVersion:
		return append(columns, "operation", "key_version", "fields.decrypted_version")
	}
	return columns
}

// versionRange contains the versions that a request may have used, including both ends.
type versionRange struct{ first, last int }

// use sums up the records that name one key.
type use struct {
	wire.AuditTally
	operations map[string]int64        // operation → items
	versions   map[int]wire.AuditTally // version → requests that certainly used it
	possible   map[versionRange]bool   // from records that don't name one version
}

// Counts sums up the pages of a count of uses. The zero value is ready to use.
type Counts struct {
	// FormerNodesUntil is set if the count lacks the logs of nodes that left the cluster during or after its period.
	// Those nodes can't have used a key or a version that was created after this time.
	FormerNodesUntil time.Time

	// NewNodes lists the nodes whose log is known to reach back to when they joined. Any other log that is younger
	// than a key may have replaced one that recorded a use.
	NewNodes []string

	uses map[string]*use // a key's name, with the path that its records have → its use

	rejections *Counts // the requests that needed a disabled version, or nil
}

// Len returns the number of keys that have been seen. A key with both successes and rejections counts twice.
func (c *Counts) Len() int {
	if c.rejections == nil {
		return len(c.uses)
	}
	return len(c.uses) + c.rejections.Len()
}

// Add adds groups whose values are those of [Columns].
func (c *Counts) Add(groups []wire.AuditGroup) {
	for _, group := range groups {
		var values [6]string
		copy(values[:], group.Values)
		mount, key, encryptingKey, operation := values[0], values[1], values[2], values[3]

		// An encrypted JWT uses both the issuer's key and a key of transit/.
		if encryptingKey != "" && encryptingKey != key {
			c.of(encryptingKey).add(operation, group.AuditTally)
		}
		if key == "" {
			continue
		}

		u := c.of(fullName(mount, key))
		u.add(operation, group.AuditTally)
		if len(group.Values) == len(values) {
			u.addVersions(operation, values[4], values[5], group.AuditTally)
		}
	}
}

// fullName returns the name that a key has in the inventory.
func fullName(mount, key string) string {
	if mount == "transit" || mount == "jwt" {
		return key
	}
	return mount + "/" + key
}

// Uses lists the keys that were used, with the most items first. Call [Counts.Apply] first to follow moved keys.
func (c *Counts) Uses() []wire.AuditKeyUse {
	var all []wire.AuditKeyUse
	for name, u := range c.uses {
		all = append(all, wire.AuditKeyUse{Name: name, Operations: u.operations, AuditTally: u.AuditTally})
	}

	slices.SortFunc(all, func(a, b wire.AuditKeyUse) int {
		return cmp.Or(cmp.Compare(b.Items, a.Items), strings.Compare(a.Name, b.Name))
	})
	return all
}

func (c *Counts) of(name string) *use {
	if c.uses == nil {
		c.uses = map[string]*use{}
	}
	if c.uses[name] == nil {
		c.uses[name] = &use{
			operations: map[string]int64{},
			versions:   map[int]wire.AuditTally{},
			possible:   map[versionRange]bool{},
		}
	}
	return c.uses[name]
}

func (u *use) add(operation string, tally wire.AuditTally) {
	u.Add(tally)
	if operation != "" {
		u.operations[operation] += tally.Items
	}
}

// addVersions also counts a rewrap as a use of the version that it decrypted with. The record of a batch names only
// the lowest and the highest of those versions, and the records of early releases name none.
func (u *use) addVersions(operation, recorded, decrypted string, tally wire.AuditTally) {
	anyVersion := versionRange{1, math.MaxInt}
	version, err := strconv.Atoi(recorded)
	if err != nil {
		u.possible[anyVersion] = true
		return
	}

	addTo(u.versions, version, tally)
	if operation != "transit/rewrap" {
		return
	}

	low, high, _ := strings.Cut(decrypted, "-")
	first, firstErr := strconv.Atoi(low)
	last, lastErr := strconv.Atoi(cmp.Or(high, low))
	if firstErr != nil || lastErr != nil {
		u.possible[anyVersion] = true
		return
	}

	u.possible[versionRange{first + 1, last - 1}] = true
	for _, end := range slices.Compact([]int{first, last}) {
		if end != version {
			addTo(u.versions, end, tally)
		}
	}
}

func (u *use) mayInclude(version int) bool {
	for r := range u.possible {
		if r.first <= version && version <= r.last {
			return true
		}
	}
	return false
}

func (u *use) merge(other *use) {
	u.Add(other.AuditTally)
	for operation, items := range other.operations {
		u.operations[operation] += items
	}
	for version, tally := range other.versions {
		addTo(u.versions, version, tally)
	}
	for r := range other.possible {
		u.possible[r] = true
	}
}

func addTo[K comparable](sums map[K]wire.AuditTally, key K, tally wire.AuditTally) {
	sum := sums[key]
	sum.Add(tally)
	sums[key] = sum
}
