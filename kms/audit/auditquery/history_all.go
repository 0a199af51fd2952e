package auditquery

// This file selects the records for the history of all objects, and describes those that belong to no objectKind.

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/operation"
	"github.com/signet-kms/signet/client/mountpath"
	"github.com/signet-kms/signet/client/wire"
)

// The kinds of object that appear only in the history of all objects.
const (
	kindKey       = "key"
	kindIssuer    = "issuer"
	kindMount     = "mount"
	kindRateLimit = "rate-limit"
)

// placeholder matches a placeholder in the words of an operation, with any noun that says what {key} is.
var placeholder = regexp.MustCompile(`(?:key |issuer )?\{key\}|\{\w+\}`)

// allOperations returns the search.Filter.Operations for every change. It names each operation, because the nodes of
// earlier releases don't know which ones are routine.
func allOperations() map[string]string {
	all := map[string]string{}
	for _, op := range operation.All() {
		if !op.InHistory() {
			continue
		}
		for _, name := range forEachAuthType(op.Name) {
			all[name] = ""
		}
	}
	return all
}

// describeOperation fills in a change from the words of its operation and the values in its record. Such a record
// doesn't have the values that were replaced.
func describeOperation(r *record, change *wire.AuditChange) {
	change.Kind, change.Name = r.object()
	if change.Kind != "" {
		change.Action = actionOf(r.Operation)
	}

	op, _ := operation.Named(r.Operation)
	summary := placeholder.ReplaceAllStringFunc(op.PastWords(), r.expand)
	if r.writesNewObject() {
		change.Action = wire.AuditCreated
		summary = "created " + change.Kind + " " + change.Name
	}
	change.Summary = cmp.Or(strings.TrimSpace(summary), r.Operation) + r.keySource()

	values := r.values()
	for _, name := range slices.Sorted(maps.Keys(values)) {
		difference := wire.AuditDifference{Setting: name, After: cmp.Or(values[name], `""`)}
		change.Differences = append(change.Differences, difference)
	}

	if r.Truncated {
		change.Incomplete = true
		change.Notes = append(change.Notes, "Some values may be missing, because the record was too large.")
	}
}

// writesNewObject recognizes a creation that shares its operation with later changes to the object.
func (r *record) writesNewObject() bool {
	newIssuer := r.Operation == "jwt/issuers/write" && r.Fields["key_type"] != ""
	newMount := r.Operation == "sys/mounts/write" && r.Fields["mount_type"] != ""
	return newIssuer || newMount
}

func actionOf(name string) string {
	switch path.Base(name) {
	case "create", "import":
		return wire.AuditCreated
	case "delete", "destroy":
		return wire.AuditDeleted
	}
	return wire.AuditWritten
}

// object returns the kind and the full name of what a record changed, or nothing for a change to the cluster.
func (r *record) object() (kind, name string) {
	key := cmp.Or(r.Key, r.Issuer)
	mount, _, inTransit := mountpath.CutTransit(r.Path)

	switch {
	case key != "" && strings.HasPrefix(r.Operation, "jwt/"):
		return kindIssuer, key
	case key != "" && inTransit:
		return kindKey, path.Join(mount, key)
	case key != "":
		return kindKey, path.Join(r.Fields["mount"], key)
	case inTransit:
		return kindMount, mount
	case r.Fields["mount"] != "":
		return kindMount, r.Fields["mount"]
	case r.Fields["quota"] != "":
		return kindRateLimit, r.Fields["quota"]
	}
	return "", ""
}

// expand returns the text for a match of placeholder.
func (r *record) expand(match string) string {
	kind, name := r.object()
	object := cmp.Or(strings.TrimSpace(kind+" "+name), r.Path)

	_, field, _ := strings.Cut(strings.TrimSuffix(match, "}"), "{")
	switch field {
	case "key":
		return object
	case "version":
		if r.KeyVersion == 0 {
			return "a version of " + object
		}
		return fmt.Sprintf("version %d of %s", r.KeyVersion, object)
	case "name":
		return path.Base(r.Path)
	case "findings":
		return "findings against the audit log"
	}
	return cmp.Or(r.Fields[field], r.Path)
}

// keySource ends the summary of a change that added a key which Signet didn't generate. Someone else may be able to
// sign with such a key.
func (r *record) keySource() string {
	adopted := r.Fields[wire.AuditDevice] != "" && r.Fields["key_type"] != ""
	switch {
	case adopted:
		return " with a key in the device " + r.Fields[wire.AuditDevice]
	case r.Operation == "transit/restore":
		return " by importing a key backup"
	case r.Fields["imported"] == "true" && !strings.Contains(r.Operation, "import"):
		return " with an imported key"
	}
	return ""
}

// values returns what a record says about its change. It keeps every field that isn't known to be about something
// else, so that a new setting appears automatically.
func (r *record) values() map[string]string {
	others := []string{
		wire.AuditCallerRole, "login", "idempotent", "nonce", audit.FieldTraceID, audit.FieldCorrelationID,
		"mount", "quota", // these are in the change's name
	}

	values := map[string]string{}
	for name, value := range r.Fields {
		if !slices.Contains(others, name) && !strings.HasPrefix(name, "metadata.") {
			values[name] = value
		}
	}

	if r.KeyVersion != 0 {
		values["version"] = fmt.Sprint(r.KeyVersion)
	}
	if r.KID != "" {
		values["kid"] = r.KID
	}
	if r.Alg != "" {
		values["alg"] = r.Alg
	}
	return values
}
