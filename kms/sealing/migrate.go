package sealing

import (
	"context"
	"slices"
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

func describeWrappings(r *seal.Record) []wire.SealWrapping {
	out := make([]wire.SealWrapping, 0, len(r.Wrappings))
	for _, w := range r.Wrappings {
		out = append(out, wire.SealWrapping{Type: w.Type, Name: w.Name, Version: w.Version})
	}
	return out
}

// MaxWrapTime returns the longest time that Init and MigrateSeal can wait for the configured seals.
// The request's deadline should allow for it.
func (s *Service) MaxWrapTime() time.Duration {
	var total time.Duration
	for _, w := range s.cfg.Seals {
		if timed, ok := w.(interface{ MaxWrapTime() time.Duration }); ok {
			total += timed.MaxWrapTime()
		}
	}
	return total
}

// clusterIdentifier is implemented by a seal.Wrapper whose external KMS is a Signet or Vault
// cluster.
type clusterIdentifier interface {
	// Cluster returns the cluster id of the external KMS, or "" if it has none.
	Cluster(ctx context.Context) (string, error)
}

// rootKey is the current root key (seal.Opened) or the next one (seal.Draft).
type rootKey interface {
	Wrap(context.Context, []seal.Wrapper) ([]seal.Wrapping, error)
}

// wrap wraps the root key with each wrapper. The audit record rec is made durable before the key
// leaves the process. Errors: errs.AuditUnavailable, errs.SealUnavailable, and errs.BadRequest if a
// wrapper points at this cluster.
func (s *Service) wrap(ctx context.Context, rec *audit.Record, root rootKey, wrappers []seal.Wrapper, clusterID string) ([]seal.Wrapping, error) {
	for _, w := range wrappers {
		l, ok := w.(clusterIdentifier)
		if !ok {
			continue
		}
		id, err := l.Cluster(ctx)
		if err != nil {
			return nil, errs.SealFailure(w, err)
		}
		if id == clusterID {
			return nil, errs.Errorf(errs.BadRequest, "the %s seal %s leads back to this cluster, which can't decrypt its own root key while it is sealed; use another cluster or KMS", w.Type(), w.Name())
		}
	}
	rec.Type, rec.Operation, rec.Outcome = audit.TypeNode, "seal/wrap", audit.OutcomeOK
	rec.Fields = map[string]string{"seals": sealNames(wrappers)}
	if err := s.audit.Append(rec); err != nil {
		return nil, translate.Error(err)
	}
	out, err := root.Wrap(ctx, wrappers)
	if err != nil {
		s.log.Warn("the seal failed to encrypt the root key", failureArgs(err)...)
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

// MigrateSeal wraps the root key with this node's configured seals, and discards all earlier
// wrappings. The last argument optionally selects one type of seal; passing seal.TypeShamir turns
// auto-unseal off. The existing shares stay valid throughout.
//
// It needs update and sudo on sys/migrate-seal. Errors: errs.BadRequest, errs.Busy, and
// errs.SealUnavailable if an external KMS fails, in which case nothing has changed.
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
		if release, err = s.lockSealRecord(ctx); err != nil {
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
		cmd, err := s.machine.NextSeal(wrappings)
		if s.machine.SharesRecord().Generation != record.Generation {
			return nil, errs.Errorf(errs.Busy, "a rekey replaced the root key while it was being wrapped; nothing was changed, try again")
		}
		return cmd, err
	})
	if err != nil {
		return wire.SealMigration{}, err
	}
	record := s.machine.SealRecord()
	return wire.SealMigration{Type: record.Type, Revision: record.Revision, Wrappings: describeWrappings(record)}, nil
}

// sealsFor returns the configured wrappers of the given seal type. An empty type selects all
// configured wrappers.
func (s *Service) sealsFor(to string) ([]seal.Wrapper, error) {
	var out []seal.Wrapper
	types := []string{seal.TypeShamir}
	for _, w := range s.cfg.Seals {
		if !slices.Contains(types, w.Type()) {
			types = append(types, w.Type())
		}
		if to == "" || w.Type() == to {
			out = append(out, w)
		}
	}
	switch {
	case len(out) == 0 && to == "":
		return nil, errs.Errorf(errs.BadRequest, "the configuration of this node has no seal block, so nothing was changed: use a node that has one, or pass --to %s ('to' in the request) to unseal with shares only", seal.TypeShamir)
	case len(out) == 0 && to != seal.TypeShamir:
		return nil, errs.Errorf(errs.BadRequest, "the configuration of this node has no seal of the requested type: choose one of %s, or add the seal and restart the node", strings.Join(types, ", "))
	}
	return out, nil
}
