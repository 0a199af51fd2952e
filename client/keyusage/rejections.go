package keyusage

import (
	"cmp"
	"strconv"

	"github.com/signet-kms/signet/client/wire"
)

// unrecordedVersion stands for the version of a rejection whose record has none.
const unrecordedVersion = 0

// ColumnsWithOutcome is like [Columns], for a count that isn't limited to successful requests.
func ColumnsWithOutcome(detail string) []string {
	return append([]string{"outcome", "code"}, Columns(detail)...)
}

// AddWithOutcome adds groups whose values are those of [ColumnsWithOutcome]. Besides successes, it counts the requests
// that needed a disabled version. It ignores other failures, in which callers can make up names and versions.
func (c *Counts) AddWithOutcome(groups []wire.AuditGroup) {
	for _, group := range groups {
		if len(group.Values) < 2 {
			continue
		}

		outcome := group.Values[0]
		code := wire.Code(group.Values[1])
		group.Values = group.Values[2:]

		versionDisabled := code == wire.VersionTooOld || code == wire.VersionState
		switch {
		case outcome == "ok":
			c.Add([]wire.AuditGroup{group})
		case outcome == "refused" && versionDisabled:
			c.addRejections(group)
		}
	}
}

func (c *Counts) addRejections(group wire.AuditGroup) {
	var values [5]string
	copy(values[:], group.Values)
	mount, key, encryptingKey, recorded := values[0], values[1], values[2], values[4]

	version, err := strconv.Atoi(recorded)
	if err != nil {
		version = unrecordedVersion
	}

	if c.rejections == nil {
		c.rejections = &Counts{}
	}
	u := c.rejections.of(cmp.Or(encryptingKey, fullName(mount, key)))
	u.Add(group.AuditTally)
	addTo(u.versions, version, group.AuditTally)
}

// applyRejections corrects the usage of keys and versions, which so far reflects only successful requests.
func (c *Counts) applyRejections(keys []wire.AuditKey) {
	if c.rejections == nil {
		return
	}
	c.rejections.followMoves(keys)

	for i := range keys {
		key := &keys[i]
		rejected := c.rejections.uses[key.Name]
		if rejected == nil {
			continue
		}
		if ofEarlierKey := key.Reused && rejected.Last.Before(inSignetSince(key)); ofEarlierKey {
			continue
		}

		setRejected(&key.Usage, rejected.AuditTally)
		if HasOneVersion(key) {
			key.Versions[0].Usage = key.Usage
			continue
		}

		for j := range key.Versions {
			v := &key.Versions[j]
			setRejected(&v.Usage, rejected.versions[v.Version])
			setPossiblyRejected(key, v, rejected.versions[unrecordedVersion])
		}
	}
}

// setRejected uses an existing status, so that released clients don't take a needed version for an unused one.
func setRejected(usage *wire.KeyUsage, rejected wire.AuditTally) {
	if rejected.Items > 0 {
		usage.Rejected = rejected
		usage.Status = wire.UsageUsed
	}
}

// setPossiblyRejected accounts for the key's rejections whose records have no version.
func setPossiblyRejected(key *wire.AuditKey, v *wire.AuditKeyVersion, rejected wire.AuditTally) {
	inService := v.Version == key.Version && v.State == wire.StateActive
	createdLater := v.Created.After(rejected.Last.Add(clockSlack))
	if rejected.Items == 0 || inService || createdLater {
		return
	}

	v.Usage.PossiblyRejected = rejected
	if v.Usage.Status != wire.UsageUsed {
		v.Usage.Status = wire.UsageUnknown
		v.Usage.Reason = cmp.Or(v.Usage.Reason, "some rejected requests don't say which version of the key they needed")
	}
}
