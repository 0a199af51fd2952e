package alarm

import (
	"strconv"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/auditstate"
	"github.com/signet-kms/signet/kms/state/feature"
)

// stall is a time in which this node has published no checkpoint, although records wait for one.
type stall struct {
	since   time.Time // on the monotonic clock; zero if there is no stall
	waiting time.Time // the value of checkpoint.Service.Waiting, which changes with any progress
}

func (s stall) length() time.Duration {
	if s.since.IsZero() {
		return 0
	}
	return time.Since(s.since)
}

// alarmOf returns the alarm for a kind of finding. A kind of a later release counts as tampering.
func alarmOf(kind string) string {
	switch kind {
	case wire.AuditReplaced:
		return auditReplaced
	case wire.AuditMissing:
		return auditMissing
	}
	return auditTampered
}

// openFindings returns the findings that nobody has acknowledged, by alarm and node. Every node that
// has a tree has all its keys.
func openFindings(st *state.State) map[key][]auditstate.Finding {
	open := map[key][]auditstate.Finding{}
	for _, t := range st.Trees.All() {
		for _, alarm := range []string{auditTampered, auditReplaced, auditMissing} {
			k := key{alarm, t.Node}
			findings := open[k]
			for _, f := range t.Findings {
				if f.Acknowledged == nil && alarmOf(f.Problem.Kind) == alarm {
					findings = append(findings, f)
				}
			}
			open[k] = findings
		}
	}
	return open
}

// checkAuditLogs adds the findings against the audit logs of all nodes. Each node raises them all, so
// that the alarm does not depend on the node whose files were changed.
func (s *Service) checkAuditLogs(found map[key]finding) {
	v, err := s.node.Replica.LeasedView()
	if err != nil { // the state is sealed or may be stale, and says nothing of an acknowledgement
		s.mu.Lock()
		defer s.mu.Unlock()
		for k := range s.active {
			if k.Alarm == auditTampered || k.Alarm == auditReplaced || k.Alarm == auditMissing {
				found[k] = finding{}
			}
		}
		return
	}
	for k, open := range openFindings(v.State) {
		if len(open) > 0 {
			first := open[0].Problem
			found[k] = finding{true, map[string]string{
				"count": strconv.Itoa(len(open)), "finding": strconv.FormatUint(open[0].Number, 10),
				"reason": wire.AuditProblem{Kind: first.Kind, AuditSeqs: wire.AuditSeqs(first.Seqs)}.String(),
			}}
		}
	}
}

// ownTree returns the tree that this node adds to. It is nil while the node is sealed or has none.
func (s *Service) ownTree() *auditstate.Tree {
	v, self := s.node.Replica.View(), s.node.Store.Identity()
	if v == nil {
		return nil
	}
	return v.Trees.Current(self.NodeID, self.Incarnation)
}

// checkCheckpoints adds a finding if this node's records have waited too long for a checkpoint. The
// time starts again with each published checkpoint, so an adoption may take as long as it needs.
func (s *Service) checkCheckpoints(found map[key]finding) {
	v, waiting := s.node.Replica.View(), s.checkpoints.Waiting()
	waits := v != nil && v.AtLevel(feature.AuditTrees) && !waiting.IsZero()
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case !waits:
		s.stall = stall{}
	case !waiting.Equal(s.stall.waiting):
		s.stall = stall{time.Now(), waiting}
	case s.stall.length() >= s.maxStall:
		found[key{Alarm: checkpointOld}] = finding{true, map[string]string{"waiting_since": s.stall.since.UTC().Format(time.RFC3339)}}
	}
}

// checkWitnesses adds the witnesses for which this node's checkpoints have waited too long.
func (s *Service) checkWitnesses(found map[key]finding) {
	witnesses := s.cosign.Current()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, w := range witnesses {
		if waited := clock.Now().Sub(w.Waiting); !w.Waiting.IsZero() && waited >= s.maxStall {
			found[key{witnessSilent, w.Name}] = finding{true, map[string]string{"waiting_since": w.Waiting.Format(time.RFC3339), "reason": w.Error}}
		}
	}
}
