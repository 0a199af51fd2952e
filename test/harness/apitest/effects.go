package apitest

import (
	"fmt"
	"strings"

	"github.com/signet-kms/signet/audit"
)

// Effect is an operation that the server has acknowledged.
type Effect struct {
	Description string            // text that identifies the operation in failure messages
	RequestID   string            // request ID from the response; may be empty
	Operation   string            // operation name in the audit log; "" matches any
	Output      bool              // whether the audit record must contain a keyed hash of the output
	Verify      func(*Node) error // optional check that the result still exists; called on an unsealed node
}

// replied describes a response that Send received. It is kept to be checked against the audit log.
type replied struct {
	method, path string // the request's method, and its path without /v1/
	id           string // request ID; "" if the response had no body
	code         string // error code; "" on success
}

// missingRecords reports responses whose audit record is missing or does not match. The failed
// argument is true if the audit log became unwritable during the test.
func missingRecords(recs []audit.Parsed, effects []Effect, replies []replied, failed bool) []string {
	var out []string
	type place struct{ method, path string }
	all, byID, done := map[string][]audit.Parsed{}, map[string][]audit.Parsed{}, map[place]int{}
	for _, r := range recs {
		all[r.RequestID] = append(all[r.RequestID], r)
		if r.Outcome == audit.OutcomeOK {
			byID[r.RequestID] = append(byID[r.RequestID], r)
			done[place{r.Method, r.Path}]++
		}
	}
	wanted := map[place]int{}
	for _, r := range replies {
		switch {
		case r.code != "":
			out = append(out, r.checkErrorRecord(all[r.id], failed)...)
		case r.id == "":
			wanted[place{r.method, r.path}]++
		case len(byID[r.id]) == 0:
			out = append(out, fmt.Sprintf("%s %s was answered (request %s) and has no record with outcome ok", r.method, r.path, r.id))
		}
	}
	for p, n := range wanted {
		if done[p] < n {
			out = append(out, fmt.Sprintf("%s %s was answered %d times and has %d records with outcome ok", p.method, p.path, n, done[p]))
		}
	}
	for _, e := range effects {
		if e.RequestID != "" && !e.recordedIn(byID[e.RequestID]) {
			out = append(out, fmt.Sprintf("%s was acknowledged (request %s) and has no such record", e.Description, e.RequestID))
		}
	}
	return out
}

// checkErrorRecord compares an error response with its audit records.
//
// A missing record is usually tolerated, because the node rate-limits the records of
// unauthenticated requests. A permission_denied error must have a record, because its caller was
// authenticated, unless that may have been a public client or a request with only a wrapping token.
//
// The failed argument is true if the audit log became unwritable during the test. In that case,
// audit_unavailable and outcome_unknown errors are skipped, because their records may not have
// reached the disk.
func (r *replied) checkErrorRecord(recs []audit.Parsed, failed bool) []string {
	if failed && (r.code == "audit_unavailable" || r.code == "outcome_unknown") {
		return nil
	}
	if len(recs) == 0 && (r.code != "permission_denied" || atIssuer(r.path) || strings.Contains(r.path, "sys/wrapping/")) {
		return nil
	}
	for _, rec := range recs {
		// An issuer's endpoints do not tell a client that it is blocked.
		hidden := atIssuer(r.path) && r.code == "invalid_credentials" && rec.Code == "application_blocked"
		emptyList := r.code == "not_found" && rec.Lists() && rec.Outcome == audit.OutcomeOK
		if emptyList || (rec.Code == r.code || hidden) && rec.Outcome != audit.OutcomeOK {
			return nil
		}
	}
	codes := []string{}
	for _, rec := range recs {
		codes = append(codes, rec.Outcome+" "+rec.Code)
	}
	return []string{fmt.Sprintf("%s %s was answered with %s (request %s) and is recorded as %q", r.method, r.path, r.code, r.id, codes)}
}

func (e *Effect) recordedIn(recs []audit.Parsed) bool {
	for _, r := range recs {
		if (e.Operation == "" || r.Operation == e.Operation) && (!e.Output || r.Output != "") {
			return true
		}
	}
	return false
}

// openIntents reports writes that have an "intent" audit record but no "outcome" record. Only a
// killed server may leave such writes behind. The lives argument has one entry per run of the
// server, which is true if that run was killed. Each run starts with an audit/open record.
//
// If the audit log failed, the record that announces a restart after a seal may be missing, so that
// the restart looks like another run.
func openIntents(recs []audit.Parsed, lives []bool, auditFailed bool) []string {
	open := map[string]string{} // request ID and proposal ID of an unfinished write → operation name
	life := -1
	restarting := false // the node has stopped because of a seal, and will open the log again by itself
	var out []string
	settle := func() {
		if life >= 0 && life < len(lives) && lives[life] {
			clear(open)
		}
		for id, label := range open {
			out = append(out, fmt.Sprintf("intent %s (%s) has no outcome", label, id))
		}
		clear(open)
	}
	for _, r := range recs {
		id := r.RequestID + " " + r.Proposal
		switch {
		case r.Operation == "node/stop":
			restarting = r.Fields["reason"] == "seal"
		case r.Operation == "audit/open" && restarting:
			settle()
			restarting = false
		case r.Operation == "audit/open":
			settle()
			life++
		case r.Type == audit.TypeIntent:
			open[id] = r.Operation
		case r.Type == audit.TypeOutcome:
			delete(open, id)
		}
	}
	settle()

	unannouncedRestart := auditFailed && life+1 > len(lives)
	if life+1 != len(lives) && !unannouncedRestart {
		out = append(out, fmt.Sprintf("the audit log was opened %d times by %d processes", life+1, len(lives)))
	}
	return out
}
