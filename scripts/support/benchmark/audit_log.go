package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/test/harness/daemon"
)

const (
	auditNodeID         = "n1"
	smallSegmentRecords = 10
	segmentsFactor      = 100     // how many times as many segments the second log has as the first
	fullSegmentRecords  = 100_000 // about 64 MiB, which is the default rotate_size
)

// auditResults has the figures of the section "Old audit log".
type auditResults struct {
	Few, Many segmentsResult
	Long      longLogResult
}

// segmentsResult describes a log of small segments.
type segmentsResult struct {
	Segments int
	Search   float64 // ms
	Verify   float64 // µs per record
	Busy     bool    // the node never became idle, so the times are elapsed times
	Partial  bool    // the verification didn't finish, so its time covers the records that it reached
}

// longLogResult describes a log of full segments.
type longLogResult struct {
	Verify, History, Role float64 // ms
	Size                  float64 // MB
}

// SearchRatio compares the two logs of small segments.
func (r *auditResults) SearchRatio() float64 { return r.Many.Search / r.Few.Search }

// VerifyRatio compares the two logs of small segments.
func (r *auditResults) VerifyRatio() float64 { return r.Many.Verify / r.Few.Verify }

// oldAuditLog measures queries on large audit logs, and the disk space of a record.
func (b *bench) oldAuditLog(ctx context.Context) error {
	samples, err := b.sampleRecords(ctx)
	if err != nil {
		return err
	}

	r := new(auditResults)
	r.Few.Segments = b.Segments / segmentsFactor
	r.Many.Segments = b.Segments
	b.Audit = r

	few := smallSegments(r.Few.Segments)
	many := smallSegments(r.Many.Segments)
	long := &oldLog{records: b.OldRecords, perSegment: fullSegmentRecords, interval: 10 * time.Millisecond}
	if err := b.buildLogs(ctx, samples, few, many, long); err != nil {
		return err
	}

	// Sizes don't depend on the load, so they are measured while those nodes run their self-checks.
	if err := b.logRecordSizes(ctx); err != nil {
		return err
	}

	if err := b.measureSegments(ctx, many, &r.Many); err != nil {
		return err
	}
	if err := b.measureSegments(ctx, few, &r.Few); err != nil {
		return err
	}
	return b.measureLongLog(ctx, long, &r.Long)
}

// smallSegments describes a log whose segments each span as much time as a full one at 100 requests a second.
func smallSegments(count int) *oldLog {
	return &oldLog{
		records:    count * smallSegmentRecords,
		perSegment: smallSegmentRecords,
		interval:   100 * time.Second,
		noTotals:   true,
	}
}

// buildLogs gives each log its own node. The nodes work concurrently, because nothing is measured yet.
func (b *bench) buildLogs(ctx context.Context, samples *recordSamples, logs ...*oldLog) (err error) {
	for _, l := range logs {
		if l.node, err = b.newServer(ctx, signet, auditNodeID); err != nil {
			return err
		}
	}

	var builders errgroup.Group // without its own context, whose end would kill the nodes
	for _, l := range logs {
		builders.Go(func() error { return l.build(ctx, samples) })
	}
	return builders.Wait()
}

// build replaces the log of a node that isn't initialized yet, so that the node's first hash tree adopts the records.
func (l *oldLog) build(ctx context.Context, samples *recordSamples) error {
	s := l.node
	s.http1.CloseIdleConnections()
	if err := s.Stop(daemon.StopTimeout); err != nil {
		return err
	}
	if err := os.RemoveAll(s.auditDir()); err != nil {
		return err
	}
	if err := l.write(ctx, s.auditDir(), samples); err != nil {
		return err
	}
	if l.noTotals { // a file in the place of their directory keeps the node from building them
		if err := os.WriteFile(filepath.Join(s.auditDir(), audit.TotalsDir), nil, 0o600); err != nil {
			return err
		}
	}

	log.Printf("compressing a log of %d records", l.records)
	if err := s.start(ctx); err != nil {
		return err
	}
	if err := s.awaitCompression(ctx); err != nil {
		return err
	}

	log.Printf("hashing a log of %d records", l.records)
	if err := s.initialize(ctx); err != nil {
		return err
	}
	return s.awaitCheckpoint(ctx, l.records)
}

// measureSegments measures a log of small segments, and stops its node.
func (b *bench) measureSegments(ctx context.Context, l *oldLog, r *segmentsResult) error {
	log.Printf("measuring %d segments", r.Segments)
	s := l.node
	defer s.Kill()

	// Release 0.8.0 needs an hour for the self-check of 33,000 segments, and as long for their verification.
	idle, err := b.becomesIdle(ctx, s, 40*time.Second)
	if err != nil {
		return err
	}
	patience := 2 * time.Minute
	if !idle {
		r.Busy = true
		patience = roundsBudget
	}
	timer := queryTimer{node: s, rounds: b.Rounds, elapsed: r.Busy}

	if err := s.signOnce(ctx); err != nil {
		return err
	}
	lastMinute := "operation=transit/sign&from=" + time.Now().Add(-time.Minute).UTC().Format(time.RFC3339)
	if r.Search, err = timer.median(func() error { return s.searchAudit(ctx, lastMinute, 1) }); err != nil {
		return err
	}

	var verified uint64
	ms, err := timer.median(func() (err error) {
		verified, err = s.verifyAudit(ctx, patience)
		return err
	})
	r.Verify = 1000 * ms / float64(verified)
	r.Partial = verified < uint64(l.records)
	return err
}

// measureLongLog measures a log of full segments, and stops its node.
func (b *bench) measureLongLog(ctx context.Context, l *oldLog, r *longLogResult) error {
	log.Printf("measuring %d records", l.records)
	s := l.node
	defer s.Kill()

	size, err := b.settledSize(ctx, s)
	if err != nil {
		return err
	}
	r.Size = size.Sum() / 1e6

	timer := queryTimer{node: s, rounds: b.Rounds}
	if r.History, err = timer.median(func() error { return s.readHistory(ctx) }); err != nil {
		return err
	}
	if r.Role, err = timer.median(func() error { return s.searchAudit(ctx, "role="+rareRole, rareUses) }); err != nil {
		return err
	}

	r.Verify, err = timer.median(func() error {
		verified, err := s.verifyAudit(ctx, backgroundLimit)
		if err == nil && verified < uint64(l.records) {
			return fmt.Errorf("the verification covered only %d of %d records", verified, l.records)
		}
		return err
	})
	return err
}
