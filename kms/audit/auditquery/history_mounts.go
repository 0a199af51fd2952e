package auditquery

import (
	"fmt"
	"path"
	"strings"
)

// mountTrail follows one mount back through its moves. It is the mount that was at the subject's path at the end of
// the period, which is the one that other records of that time mean. If none was there, it is the one that came next.
type mountTrail struct {
	Away     bool   `json:"a,omitzero"` // the mount wasn't at the subject's path
	Path     string `json:"m,omitzero"` // where it was instead, or "" if it had no path
	Disabled string `json:"d,omitzero"` // its accessor, between its undeletion and the older record that disabled it
	Later    string `json:"l,omitzero"` // a note about what happened to it after the period
}

// relation says which mount a record is about.
type relation int

const (
	unrelatedMount relation = iota
	ownMount
	predecessor // another mount, which left the subject's path before the subject's mount arrived
)

func isMountEvent(operation string) bool {
	return operation == operationMove || operation == operationDisable || operation == operationUndelete
}

// hasParent reports whether the subject was below a mount or an issuer at the time of the current record.
func (h *history) hasParent(parent string) bool {
	if h.Away {
		return h.Path != "" && h.Path == parent
	}
	return h.Parent == "" || h.Parent == parent
}

func (h *history) placeMountAt(parent string) {
	h.Away = parent != h.Parent
	h.Path = parent
	h.Disabled = ""
}

// followMount takes the trail to just before a mount event.
func (h *history) followMount(r *record, inPeriod bool) relation {
	from, isAuth := strings.CutPrefix(r.Fields["mount"], "auth/")
	to := strings.TrimPrefix(r.Fields["to"], "auth/")
	accessor := r.Fields["mount_accessor"]

	switch {
	case h.Kind == allKinds:
		return ownMount
	case isAuth != h.kind.inAuth:
		return unrelatedMount
	case h.Parent == "":
		return ownMount

	case r.Operation == operationUndelete && h.hasParent(to):
		h.placeMountAt("")
		h.Disabled = accessor
	case r.Operation == operationUndelete && !h.Away && from == h.Parent:
	case r.Operation == operationUndelete:
		return unrelatedMount

	case r.Operation == operationMove && h.hasParent(to):
		h.placeMountAt(from)
	case r.Operation == operationDisable && h.Disabled != "" && h.Disabled == accessor:
		h.placeMountAt(from)

	case from == h.Parent && h.Away && inPeriod:
		return predecessor
	case from == h.Parent:
		h.placeMountAt(from)
	case h.hasParent(from): // the subject's mount came to this former path only afterward
		h.placeMountAt("")
		return unrelatedMount
	default:
		return unrelatedMount
	}

	event := "disabled"
	if r.Operation != operationDisable {
		event = fmt.Sprintf("%sd to %s", path.Base(r.Operation), r.Fields["to"])
	}
	if !inPeriod {
		h.Later = "After this period, the mount was " + event + "."
	}
	decidesWhichMount := h.Away || !inPeriod
	if decidesWhichMount && !r.isCertain() {
		h.lacks = append(h.lacks, fmt.Sprintf("the log doesn't show whether the mount %s was really %s, so the "+
			"earlier changes may be those of another mount", r.Fields["mount"], event))
	}
	return ownMount
}

// describeMountEvent returns the summary of a move, a deletion, or an undeletion. which is "the mount", for example.
func describeMountEvent(r *record, which string) string {
	if r.Operation == operationDisable {
		return fmt.Sprintf("disabled %s %s and everything in it", which, r.Fields["mount"])
	}
	return fmt.Sprintf("%sd %s %s to %s", path.Base(r.Operation), which, r.Fields["mount"], r.Fields["to"])
}
