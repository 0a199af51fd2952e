package raftstore

import (
	"context"
	"time"

	"github.com/signet-kms/signet/raftstore/lease"
)

// reportRequests tracks the leader's pending requests for one lease holder to report its applied
// index.
type reportRequests struct {
	inFlight int
	index    uint64 // highest index requested
}

// maxReportRequests limits the report requests in flight per lease holder. Allowing several lets a
// new revocation barrier send its request without waiting for an earlier request to finish.
const maxReportRequests = 3

// reportTimeout bounds one report request. A distant holder can need three round trips to apply the index, and a request that
// times out costs a new connection.
const reportTimeout = time.Second

// reportRetryDelay is the pause after a failed report request.
const reportRetryDelay = 50 * time.Millisecond

// requestReport asks a lease holder to report when it has applied the log up to index. It does
// nothing if a request in flight already covers that index. mu must be held.
func (g *leaseLeader) requestReport(holder string, index uint64) {
	if holder == g.self {
		return
	}
	p := g.reports[holder]
	if p == nil {
		p = &reportRequests{}
		g.reports[holder] = p
	}
	if p.inFlight > 0 && index <= p.index || p.inFlight == maxReportRequests { // a pending request covers index, or too many are pending
		return
	}
	p.inFlight++
	p.index = index
	go g.fetchReport(holder, p, index)
}

func (g *leaseLeader) fetchReport(holder string, p *reportRequests, index uint64) {
	ctx, cancel := context.WithTimeout(context.Background(), reportTimeout)
	var report lease.Report
	err := g.leases.callPeer(ctx, holder, opIndex, index, &report)
	cancel()
	if err != nil {
		time.Sleep(reportRetryDelay)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if err == nil {
		g.grantor.Report(holder, report)
	}
	if p.index == index { // no higher index was requested meanwhile; forget this one, so that a retry is not skipped as redundant
		p.index = 0
	}
	if p.inFlight--; p.inFlight == 0 {
		delete(g.reports, holder)
	}
	g.finishBarriers() // this also requests reports again for revocation barriers that are still waiting
}
