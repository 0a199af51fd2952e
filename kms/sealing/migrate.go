package sealing

import (
	"context"
	"strings"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/seal"
)

func wrappedBy(r *seal.Record) []wire.SealWrapping {
	out := make([]wire.SealWrapping, 0, len(r.Wrappings))
	for _, w := range r.Wrappings {
		out = append(out, wire.SealWrapping{Type: w.Type, Name: w.Name, Version: w.Version})
	}
	return out
}

// MaxWrapTime is the longest that Init and MigrateSeal wait for the configured seals, by
// their timeouts. The deadline of the request should allow for it.
func (s *Service) MaxWrapTime() time.Duration {
	var total time.Duration
	for _, w := range s.cfg.Seals {
		if timed, ok := w.(interface{ MaxWrapTime() time.Duration }); ok {
			total += timed.MaxWrapTime()
		}
	}
	return total
}

// located is a wrapper that knows which cluster of Signet or Vault it asks.
type located interface {
	// Cluster returns the other side's cluster id, "" if it has none.
	Cluster(ctx context.Context) (string, error)
}

// wrap has wrappers wrap the root key of what is open. Nothing leaves before rec,
// which says so, is durable. Errors: errs.AuditUnavailable, errs.SealUnavailable,
// errs.BadRequest when a wrapper leads back to this cluster.
func (s *Service) wrap(ctx context.Context, rec *audit.Record, opened *seal.Opened, wrappers []seal.Wrapper, clusterID string) ([]seal.Wrapping, error) {
	for _, w := range wrappers {
		l, ok := w.(located)
		if !ok {
			continue
		}
		id, err := l.Cluster(ctx)
		if err != nil {
			return nil, errs.SealFailure(w, err)
		}
		if id == clusterID {
			return nil, errs.Errorf(errs.BadRequest, "the %s seal %s leads back to this cluster, which could then never unseal by itself; choose another", w.Type(), w.Name())
		}
	}
	rec.Type, rec.Operation, rec.Outcome = audit.TypeNode, "seal/wrap", audit.OutcomeOK
	rec.Fields = map[string]string{"seals": sealNames(wrappers)}
	if err := s.audit.Append(rec); err != nil {
		return nil, translate.Error(err)
	}
	out, err := opened.Wrap(ctx, wrappers)
	if err != nil {
		return nil, errs.SealFailure(nil, err)
	}
	for _, w := range out {
		if w.Type == "transit" && !w.Bound {
			s.log.Info("the external KMS does not authenticate associated data (Vault 1.12 or older, or an RSA key); the root key is wrapped without it", "name", w.Name)
		}
	}
	return out, nil
}

func sealNames(wrappers []seal.Wrapper) string {
	names := make([]string, 0, len(wrappers))
	for _, w := range wrappers {
		names = append(names, w.Type()+" "+w.Name())
	}
	return strings.Join(names, ", ")
}

// MigrateSeal puts the root key under the seals of this node's configuration, and
// under no others; with the same ones as before it is wrapped anew. to narrows that
// to one type, "" does not; seal.TypeShamir takes all wrappings away. The shares
// stay what they are, and open the seal before, after and at each step between.
//
// It needs update and sudo on sys/migrate-seal. Errors: errs.BadRequest,
// errs.SealUnavailable when another side does not do its part; nothing was changed
// then. errs.Busy.
func (s *Service) MigrateSeal(ctx context.Context, c *node.Call, to string) (wire.SealMigration, error) {
	release := func() {}
	defer func() { release() }()
	_, err := s.node.Write(ctx, c, node.Operation{Name: "sys/migrate-seal", Need: policy.Update | policy.Sudo}, func(a *gate.Admission) (state.Command, error) {
		wrappers, err := s.sealsFor(to)
		if err != nil {
			return nil, err
		}
		a.Note("to", sealNames(wrappers))
		if len(wrappers) == 0 {
			a.Note("to", seal.TypeShamir)
		}
		if release, err = s.settleSeal(ctx); err != nil {
			return nil, err
		}
		s.node.Refresh(c)
		record := s.machine.SealRecord()
		a.Note("from", record.Type)
		if len(wrappers) == 0 && !record.AutoUnseal() {
			return nil, nil
		}
		opened, err := s.machine.Opened()
		if err != nil {
			return nil, err
		}
		var wrappings []seal.Wrapping
		if len(wrappers) > 0 {
			rec := a.Record
			if wrappings, err = s.wrap(ctx, &rec, opened, wrappers, record.ClusterID); err != nil {
				return nil, err
			}
		}
		return s.machine.NextSeal(wrappings)
	})
	if err != nil {
		return wire.SealMigration{}, err
	}
	record := s.machine.SealRecord()
	return wire.SealMigration{Type: record.Type, Revision: record.Revision, Wrappings: wrappedBy(record)}, nil
}

// sealsFor are the configured wrappers of a type, or all.
func (s *Service) sealsFor(to string) ([]seal.Wrapper, error) {
	var out []seal.Wrapper
	for _, w := range s.cfg.Seals {
		if to == "" || w.Type() == to {
			out = append(out, w)
		}
	}
	switch {
	case len(out) == 0 && to == "":
		return nil, errs.Errorf(errs.BadRequest, "the configuration of this node has no seal, and nothing was changed: ask a node whose configuration has one, or say --to %s ('to' of the request), to have the shares alone unseal the server", seal.TypeShamir)
	case len(out) == 0 && to != seal.TypeShamir:
		return nil, errs.Errorf(errs.BadRequest, "the configuration of this node has no seal of the type that was asked for; put it there and start the node again")
	}
	return out, nil
}
