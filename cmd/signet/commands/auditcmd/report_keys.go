package auditcmd

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

// keyUse counts the successful cryptographic operations with one key.
type keyUse struct {
	Name       string           `json:"name"`
	Operations map[string]int64 `json:"operations"` // operation → items
	wire.AuditTally
}

// unusedKey is a key for which no use was found.
type unusedKey struct {
	wire.AuditKey
	Finding string `json:"finding"`
}

// Values of unusedKey.Finding, from the strongest claim to the weakest.
const (
	neverUsed      = "never used"
	unusedInPeriod = "not used in the period"
	notInLogs      = "no use in the logs that were read"
)

// clockSlack is more than the clocks of a working cluster differ.
const clockSlack = time.Minute

// keyUses maps a key's name, with the path that its records have, to its use.
type keyUses map[string]*keyUse

// add adds groups of the kind "use". Their values are an operation, its two keys and its mount: an
// encrypted JWT uses the issuer's key and a transit key.
func (uses keyUses) add(groups []wire.AuditGroup) {
	for _, g := range groups {
		operation, mount := g.Values[0], g.Values[3]
		if operation == "jwt/grant/replace" { // signs nothing
			continue
		}
		for _, name := range g.Values[1:3] {
			if name == "" {
				continue
			}
			if mount != "transit" && strings.HasPrefix(operation, "transit/") {
				name = mount + "/" + name
			}
			use := uses.of(name)
			use.Add(g.AuditTally)
			use.Operations[operation] += g.Items
		}
	}
}

func (uses keyUses) of(name string) *keyUse {
	if uses[name] == nil {
		uses[name] = &keyUse{Name: name, Operations: map[string]int64{}}
	}
	return uses[name]
}

// atPathSince returns the time from which records with k's name are certainly k's.
func atPathSince(k wire.AuditKey) time.Time { return cmp.Or(k.Moved, k.Created) }

// followMoves gives each moved key its uses under earlier paths, if no other key can have had them.
// It returns the uses whose key remains in doubt, by the name without a path.
func (uses keyUses) followMoves(keys []wire.AuditKey) map[string]wire.AuditTally {
	holders, heirs := make(map[string]*wire.AuditKey, len(keys)), map[string]string{}
	for i, k := range keys {
		if holders[k.Name] = &keys[i]; !k.Moved.IsZero() && !k.Reused {
			heirs[path.Base(k.Name)] = k.Name
		}
	}
	doubtful := map[string]wire.AuditTally{}
	for _, name := range slices.Collect(maps.Keys(uses)) {
		use, holder, base := uses[name], holders[name], path.Base(name)
		switch {
		case holder == nil && heirs[base] != "":
			heir := uses.of(heirs[base])
			heir.Add(use.AuditTally)
			for operation, items := range use.Operations {
				heir.Operations[operation] += items
			}
			delete(uses, name)
		case holder == nil || holder.Reused && use.First.Before(atPathSince(*holder)):
			sum := doubtful[base]
			sum.Add(use.AuditTally)
			doubtful[base] = sum
		}
	}
	return doubtful
}

// addKeys sets KeysByUse, most used first, and UnusedKeys. A key is "never used" only if every node's
// log covers its whole life: a younger log may have replaced one that had a use.
func (rep *report) addKeys(inventory wire.AuditInventory, uses keyUses, nodesLeftOut bool) {
	for i, k := range inventory.Keys {
		if k.FormerName != "" && k.Moved.IsZero() { // from a node of an earlier release
			inventory.Keys[i].Moved, inventory.Keys[i].Reused = inventory.Time, true
		}
	}
	doubtful := uses.followMoves(inventory.Keys)
	rep.KeysByUse = slices.SortedFunc(maps.Values(uses), func(a, b *keyUse) int {
		return cmp.Or(cmp.Compare(b.Items, a.Items), strings.Compare(a.Name, b.Name))
	})
	var inDoubt []string
	for _, k := range inventory.Keys {
		use := uses[k.Name]
		if use != nil && !(k.Reused && use.Last.Before(atPathSince(k))) || !k.Created.Before(rep.To) && rep.To.Before(inventory.Time) {
			continue
		}
		born := k.Created.Add(-clockSlack)
		beginsLate := func(n wire.AuditNode) bool { return n.Oldest.After(k.Created) && n.Oldest.After(rep.From) }
		finding := neverUsed
		switch d := doubtful[path.Base(k.Name)]; {
		case d.First.Before(k.Moved) && d.Last.After(born):
			finding, inDoubt = notInLogs, append(inDoubt, k.Name)
		case rep.Incomplete || nodesLeftOut || use != nil && use.Last.After(born) || slices.ContainsFunc(rep.Nodes, beginsLate):
			finding = notInLogs
		case k.Created.Before(rep.From) || rep.To.Before(inventory.Time):
			finding = unusedInPeriod
		}
		rep.UnusedKeys = append(rep.UnusedKeys, unusedKey{k, finding})
	}
	if len(inDoubt) > 0 {
		rep.Incomplete, rep.Caveats = true, append(rep.Caveats, fmt.Sprintf("%d of the unused keys, such as %s, may have been used before their mount "+
			"was moved or undeleted, because other keys have had the same name; search by their kids, or ask for a later time", len(inDoubt), inDoubt[0]))
	}
}
