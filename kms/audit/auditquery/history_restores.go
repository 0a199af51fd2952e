package auditquery

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/changes"
)

const noteUnrecordedSettings = "The log doesn't have the restored settings, so earlier changes don't show what " +
	"applied afterward."

// describeRestore fills in a restore into the running cluster, unless that certainly didn't change the subject.
func (h *history) describeRestore(r *record, change *wire.AuditChange) {
	names, all := changes.Restored(r.Fields, h.Kind)
	names = slices.DeleteFunc(names, func(name string) bool { return !h.isSubject(h.kind.cut(name)) })

	switch {
	case len(names) > 0:
		change.Action = wire.AuditWritten
		change.Kind = h.Kind
		change.Name = names[0]
		change.Summary = fmt.Sprintf("restored a backup, which changed %s %s", h.kind.noun, strings.Join(names, ", "))
		change.Notes = append(change.Notes, noteUnrecordedSettings)
	case all, h.Absent: // a restore deletes nothing that has a history, so it can't have changed a missing object
		return
	default:
		change.Summary = "restored a backup, which may have reverted this object"
		change.Notes = append(change.Notes, whyUnnamed(r))
	}
	change.Incomplete = true
	h.Of = "" // the restore explains why the next change starts from other settings
}

// summarizeRestore fills in a restore for the history of all objects.
func summarizeRestore(r *record, change *wire.AuditChange) {
	var notes []string
	unnamed := false
	for _, kind := range slices.Sorted(maps.Keys(objectKinds)) {
		names, all := changes.Restored(r.Fields, kind)
		if len(names) > 0 {
			notes = append(notes, fmt.Sprintf("It changed %s %s.", objectKinds[kind].noun, strings.Join(names, ", ")))
		}
		unnamed = unnamed || !all
	}

	if len(notes) > 0 {
		notes = append(notes, noteUnrecordedSettings)
	}
	if unnamed {
		notes = append(notes, whyUnnamed(r))
	}
	change.Summary = "restored a backup"
	change.Incomplete = len(notes) > 0
	change.Notes = append(change.Notes, notes...)
}

func whyUnnamed(r *record) string {
	switch {
	case changes.NamesRestored(r.Fields):
		return "The restore changed more objects than its record can name."
	case r.isCertain():
		return "The record doesn't name the changed objects, because the node ran a release before 0.8.0."
	}
	return "Only the record of a successful restore names the changed objects."
}

// describeRecovery fills in a disaster recovery, which can't know the state that it replaces.
func (h *history) describeRecovery(change *wire.AuditChange) {
	const summary = "recovered the cluster from a backup, which "
	switch {
	case h.Absent:
		change.Summary = summary + "didn't have this object"
		return
	case h.Kind == allKinds:
		change.Summary = summary + "may have reverted any object"
	default:
		change.Summary = summary + "may have reverted this object"
	}
	change.Incomplete = true
	change.Notes = append(change.Notes, noteUnrecordedSettings)
}
