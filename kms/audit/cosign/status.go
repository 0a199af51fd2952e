package cosign

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/signet-kms/signet/audit/witness"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/state/auditstate"
)

// Cosigned is a head of one of this node's trees, with what the witnesses have said.
type Cosigned struct {
	Tree         *auditstate.Tree
	Cosignatures []byte // lines to append to its signed checkpoint
	Witnesses    []wire.AuditWitness
}

// Now returns the head of t with the cosignatures that it has.
func (s *Service) Now(t *auditstate.Tree) Cosigned {
	return s.describe(t, func(l *log) *head {
		if l.latest != nil && l.latest.tree.Head.Size == t.Head.Size {
			return l.latest
		}
		return nil
	})
}

// Settled returns the latest head of t that the witnesses have had their time to cosign.
func (s *Service) Settled(t *auditstate.Tree) Cosigned {
	return s.describe(t, func(l *log) *head { return l.settled })
}

// Await gives the witnesses up to five seconds to cosign. For each tree it returns a head that is no
// older than the last that checkpoint.Service.Checkpoint has returned, and may be newer than the tree's.
func (s *Service) Await(ctx context.Context, trees ...*auditstate.Tree) (all []Cosigned) {
	heads := s.await(ctx, maxWait)
	for _, t := range trees {
		if h := heads[t.ID]; h != nil {
			all = append(all, s.describe(t, func(*log) *head { return h }))
		} else {
			all = append(all, s.Now(t))
		}
	}
	return all
}

// describe calls pick under the lock. If that returns nil, the head is that of t, without cosignatures.
func (s *Service) describe(t *auditstate.Tree, pick func(*log) *head) Cosigned {
	c := Cosigned{Tree: t}
	if len(s.witnesses) == 0 {
		return c
	}
	l := s.logOf(t)
	s.mu.Lock()
	defer s.mu.Unlock()
	h := pick(l)
	if h != nil {
		if c.Cosignatures = slices.Concat(h.lines...); h.tree.Head.Size != t.Head.Size {
			c.Tree = h.tree
		}
	}
	for i, k := range l.links {
		w := wire.AuditWitness{
			Name: s.witnesses[i].Name, Key: s.witnesses[i].Key, Size: k.size, Time: k.time, Cosigned: h != nil && h.lines[i] != nil,
			Waiting: k.waiting, Unregistered: errors.Is(k.err, witness.ErrUnregistered),
		}
		if k.err != nil {
			w.Error = k.err.Error()
		}
		c.Witnesses = append(c.Witnesses, w)
	}
	return c
}

// Warnings has a sentence for each witness whose cosignature a checkpoint of a node lacks.
func Warnings(node string, witnesses []wire.AuditWitness) (warnings []string) {
	for _, w := range witnesses {
		if w.Error == "" {
			w.Error = "the witness has not responded yet"
		}
		if !w.Cosigned {
			warnings = append(warnings, fmt.Sprintf("the checkpoint of node %s has no cosignature of witness %s: %s", node, w.Name, w.Error))
		}
	}
	return warnings
}

// Current returns the witnesses of the tree that this node adds to, or nil while it is sealed or has none.
func (s *Service) Current() []wire.AuditWitness {
	v, self := s.node.Replica.View(), s.node.Store.Identity()
	if v == nil {
		return nil
	}
	if t := v.Trees.Current(self.NodeID, self.Incarnation); t != nil {
		return s.Now(t).Witnesses
	}
	return nil
}

// Collectors returns the metrics of each witness.
func (s *Service) Collectors() (all []prometheus.Collector) {
	for i, w := range s.witnesses {
		gauge := func(name, help string, value func(wire.AuditWitness) float64) prometheus.Collector {
			return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help, ConstLabels: prometheus.Labels{"witness": w.Name}}, func() float64 {
				if now := s.Current(); now != nil {
					return value(now[i])
				}
				return 0
			})
		}
		all = append(all,
			gauge("signet_audit_witness_waiting_seconds",
				"How long audit checkpoints have been waiting for the witness's cosignature, or 0 if none is waiting.", func(w wire.AuditWitness) float64 {
					if w.Waiting.IsZero() {
						return 0
					}
					return clock.Now().Sub(w.Waiting).Seconds()
				}),
			gauge("signet_audit_witness_cosigned_records",
				"Number of audit records in the last checkpoint that the witness cosigned.",
				func(w wire.AuditWitness) float64 { return float64(w.Size) }),
		)
	}
	return all
}
