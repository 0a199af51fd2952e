package sys

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
)

// RotateAuditLog starts a new segment of this node's audit log. It returns the node ID and the new
// segment's first sequence number.
//
// It requires the update and sudo capabilities. If the rotation fails, the error is
// errs.AuditUnavailable and includes the cause.
func (s *Service) RotateAuditLog(c *node.Call) (out wire.AuditRotation, err error) {
	out.Node = s.store.Identity().NodeID
	err = s.node.Read(c, node.Operation{Name: "sys/audit-rotate", Need: policy.Update | policy.Sudo}, func(*gate.Admission) (err error) {
		out.FirstSeq, err = s.audit.Rotate(audit.ReasonCommand)
		return err
	})
	return out, err
}

// RotateAuditLogOnSignal rotates the audit log on SIGHUP, even if the node is sealed. Package audit
// reports the result in the server log.
func (s *Service) RotateAuditLogOnSignal() { _, _ = s.audit.Rotate(audit.ReasonSignal) }

// auditCollectors returns the audit log's metrics.
func (s *Service) auditCollectors() []prometheus.Collector {
	gauge := func(name, help string, pick func(audit.Stats) int64) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, func() float64 { return float64(pick(s.audit.Stats())) })
	}
	counter := func(name, help string, pick func(audit.Stats) uint64) prometheus.Collector {
		return prometheus.NewCounterFunc(prometheus.CounterOpts{Name: name, Help: help}, func() float64 { return float64(pick(s.audit.Stats())) })
	}
	return []prometheus.Collector{
		gauge("signet_audit_size_bytes", "Size of all segments of the audit log, with their indexes.", func(a audit.Stats) int64 { return a.Size }),
		gauge("signet_audit_free_bytes", "Space left on the file system of the audit log.", func(a audit.Stats) int64 { return a.Free }),
		gauge("signet_audit_oldest_segment_timestamp_seconds",
			"Time of the oldest audit record that this node still stores.",
			func(a audit.Stats) int64 { return a.Oldest.Unix() }),
		gauge("signet_audit_segments", "Number of rotated audit log files (segments).",
			func(a audit.Stats) int64 { return int64(a.Segments) }),
		gauge("signet_audit_damaged_segments", "Rotated audit log files that failed their last integrity check.",
			func(a audit.Stats) int64 { return int64(a.Damaged) }),
		counter("signet_audit_records_total", "Audit records written.", func(a audit.Stats) uint64 { return a.Records + a.Rotations }),
		counter("signet_audit_groups_total", "Writes to the audit log, each with one or more records.", func(a audit.Stats) uint64 { return a.Groups }),
		counter("signet_audit_syncs_total", "Times the audit log was synced to disk.", func(a audit.Stats) uint64 { return a.Syncs }),
		counter("signet_audit_rotations_total", "Rotations of the audit log.", func(a audit.Stats) uint64 { return a.Rotations }),
		counter("signet_audit_pruned_segments_total",
			"Rotated audit log files that were deleted because of keep_for or keep_size.",
			func(a audit.Stats) uint64 { return a.Pruned }),
		counter("signet_audit_missing_records_total",
			"Audit records that are missing because another program moved or truncated a log file.",
			func(a audit.Stats) uint64 { return a.Missing }),
		counter("signet_audit_foreign_files_total",
			"Times that the node found another program's file in place of its audit log.",
			func(a audit.Stats) uint64 { return a.Foreign }),
		counter("signet_audit_maintenance_failures_total",
			"Failed attempts to rotate, compress, or prune the audit log.",
			func(a audit.Stats) uint64 { return a.Failures }),
	}
}
