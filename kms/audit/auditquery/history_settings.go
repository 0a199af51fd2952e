package auditquery

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/audit/safeurl"
	"github.com/signet-kms/signet/client/wire"
)

// readSettings fills in a change's action, settings, and differences from its record.
func readSettings(r *record, change *wire.AuditChange) {
	settings, previous := r.Fields[wire.AuditSettings], r.Fields[wire.AuditPrevious]
	var after, replaced map[string]string
	err := errors.Join(
		json.Unmarshal([]byte(cmp.Or(settings, "null")), &after),
		json.Unmarshal([]byte(cmp.Or(previous, "null")), &replaced),
	)

	if err != nil || settings+previous == "" {
		change.Action = wire.AuditWritten
		if strings.HasSuffix(r.Operation, "/delete") && r.Operation != "auth/cert/crl/delete" {
			change.Action = wire.AuditDeleted
		}

		note := "The settings weren't recorded, because the node ran an earlier release."
		if err != nil || r.Truncated {
			note = "The settings are missing, because the record was too large."
		}
		change.Incomplete = true
		change.Notes = append(change.Notes, note)
		return
	}

	changed := replaced
	switch {
	case previous == "":
		change.Action = wire.AuditCreated
		changed = after
	case settings == "":
		change.Action = wire.AuditDeleted
	default:
		change.Action = wire.AuditUpdated
	}

	change.Settings = after
	for _, name := range slices.Sorted(maps.Keys(changed)) {
		difference := wire.AuditDifference{Setting: name, Before: replaced[name], After: after[name]}
		change.Differences = append(change.Differences, difference)
	}

	if omitted := r.Fields[wire.AuditIncomplete]; omitted != "" {
		change.Incomplete = true
		change.Notes = append(change.Notes, "The record was too large, so it lacks "+omitted+" of the settings.")
	} else if change.Action == wire.AuditUpdated && len(changed) == 0 {
		change.Notes = append(change.Notes, "No recorded setting changed. Comments aren't recorded.")
	}
}

// checkContinuity adds a note if a change didn't leave the settings that the next one replaced. Reading only the
// differences would otherwise give a wrong picture. Call it for each change, newest first.
func (c *historyCursor) checkContinuity(change *wire.AuditChange) {
	canCompare := c.Of == change.Name && !change.Incomplete && !showsURLCredentials(change.Settings)
	if canCompare && c.Expected != fingerprintOf(change.Settings) {
		change.Notes = append(change.Notes, "The next change started from different settings, "+
			"for example because of a restore, a concurrent write, or a missing record.")
	}

	before := map[string]string{}
	maps.Copy(before, change.Settings)
	for _, d := range change.Differences {
		before[d.Setting] = d.Before
	}
	maps.DeleteFunc(before, func(_, value string) bool { return value == "" })

	c.Expected = fingerprintOf(before)
	c.Of = change.Name
	if change.Incomplete || change.Action == wire.AuditCreated {
		c.Of = ""
	}
}

// showsURLCredentials reports whether a release before 0.8.0 recorded a part of a URL that later records hide.
func showsURLCredentials(settings map[string]string) bool {
	for _, value := range settings {
		if safeurl.Redact(value) != value {
			return true
		}
	}
	return false
}

func fingerprintOf(settings map[string]string) string {
	return fmt.Sprintf("%.12x", sha256.Sum256(fmt.Appendf(nil, "%q", settings))) // fmt sorts a map's keys
}
