package snapshot

import (
	"fmt"
	"slices"
	"strings"

	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// restoreAdvice returns warnings about the backup's keys that a restore leaves unusable, each with
// its remedy. The restore turns the state before into after.
func restoreAdvice(before, after, backup *state.State) (warnings []string) {
	var keys, issuers, mounts, waiting, displaced, pathTaken, urlTaken []string
	backup.Keys(func(o *keystate.Key) {
		k, label := after.Key(o.Mount, o.Name), after.Mounts().Label(o.Mount, o.Name)
		switch m, t := after.Mounts().Find(o.Mount), after.Tombstone(o.Mount, o.Name); {
		case m == nil:
			pathTaken = append(pathTaken, backup.Mounts().Find(o.Mount).Path)
		case k == nil:
			if i := backup.Issuer(o.Issuer); i != nil && after.LostKey(o.Mount, o.Name) != nil && after.IssuerURLTaken(i.URL) {
				urlTaken = append(urlTaken, i.Name)
			}
		case k.Created != o.Created:
			if t != nil && t.LastDestroyed() < o.MinAvailable && o.MinAvailable <= t.Last {
				displaced = append(displaced, label)
			}
		case k.Deleted == 0:
			gained := false
			after.EachVersion(k, func(v *keystate.KeyVersion) {
				if old := before.Version(v.Mount, v.Name, v.Number); after.AwaitsEnable(v) && (old == nil || old.IsLost()) {
					gained = true
				}
			})
			if gained {
				waiting = append(waiting, label)
			}
		case o.Deleted != 0 && before.Key(o.Mount, o.Name) != nil: // as in the backup
		case m.Deleted != 0:
			mounts = append(mounts, m.Path+" ("+m.Accessor+")")
		case k.Issuer != "":
			issuers = append(issuers, k.Issuer)
		default:
			keys = append(keys, label)
		}
	})
	warn := func(names []string, format string) {
		const shown = 10
		if len(names) > shown {
			names = append(names[:shown], fmt.Sprintf("and %d more", len(names)-shown))
		}
		if len(names) != 0 {
			warnings = append(warnings, fmt.Sprintf(format, strings.Join(names, ", ")))
		}
	}
	warn(keys, "a restore does not bring back deleted keys: %s; use 'signet key undelete' before their grace period ends")
	warn(issuers, "a restore does not bring back deleted issuers: %s; use 'signet issuer undelete' before their grace period ends")
	warn(slices.Compact(mounts), "a restore does not bring back disabled engines: %s; use 'signet mount undelete' before their grace period ends")
	warn(waiting, "key versions from before the disaster recovery are restored as suspended: %s; enable them with "+
		"'signet operator snapshot enable NAME'")
	warn(displaced, "these keys can't be restored because newer keys have the same names: %s; to use them, restore "+
		"this backup into a separate cluster")
	warn(slices.Compact(pathTaken), "these engines can't be restored because other mounts have the same paths: %s; "+
		"move those mounts and restore again, or restore this backup into a separate cluster")
	warn(urlTaken, "these issuers can't be restored because other issuers have the same URLs: %s; restore this "+
		"backup into a separate cluster, or, if you don't need the other issuers, destroy them and restore again")
	return warnings
}
