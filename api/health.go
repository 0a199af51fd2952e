package api

import (
	"cmp"
	"net/http"
	"strconv"
	"strings"

	"github.com/signet-kms/signet/client/wire"
)

// healthQuery lets a load balancer choose the HTTP status of each state. A status must be from 200 to 599.
type healthQuery struct {
	StandbyOK     Param `json:"standbyok" type:"boolean"`     // Respond with the leader's status at a serving follower too.
	PerfStandbyOK Param `json:"perfstandbyok" type:"boolean"` // The same as standbyok.

	Active      Param `json:"activecode" type:"integer" default:"200"`      // The status of the leader.
	Standby     Param `json:"standbycode" type:"integer" default:"429"`     // The status of a serving follower.
	Sealed      Param `json:"sealedcode" type:"integer" default:"503"`      // The status of a sealed node.
	Uninit      Param `json:"uninitcode" type:"integer" default:"501"`      // The status of a node that is not initialized.
	Removed     Param `json:"removedcode" type:"integer" default:"503"`     // The status of a node that was removed from its cluster.
	HAUnhealthy Param `json:"haunhealthycode" type:"integer" default:"503"` // The status of a node without a leader or a lease.

	DRSecondary Param `json:"drsecondarycode" type:"integer" api:"compat"`        // No effect: no node is a DR secondary.
	PerfStandby Param `json:"performancestandbycode" type:"integer" api:"compat"` // No effect: no node is a performance standby.
}

// health reports the node's state in the HTTP status: 200 for the leader, 429 for a serving
// follower, 501 if uninitialized, and 503 if sealed, not serving or stopping. Vault's query
// parameters replace the status of each state that Vault has.
func health(rq *request, q *healthQuery, _ *nothing) (bare[*wire.Health], error) {
	rq.s.kms.Core.Count("sys/health")
	followerOK, asked := q.acceptsFollower(), askedStatuses(rq, q)
	h := rq.s.kms.Sys.Health()
	switch reason := wire.Code(h.Reason); {
	case !h.Initialized:
		rq.status = cmp.Or(asked["uninitcode"], http.StatusNotImplemented)
	case h.Removed && asked["removedcode"] != 0:
		// Vault's clients take an unsealed node that is no standby for the active one.
		rq.status, h.Standby = asked["removedcode"], true
	case h.Sealed:
		rq.status = cmp.Or(asked["sealedcode"], http.StatusServiceUnavailable)
	case !h.Serving && !h.Removed && (reason == wire.NoLeader || reason == wire.NoLease) && asked["haunhealthycode"] != 0:
		rq.status, h.Standby = asked["haunhealthycode"], true
	case !h.Serving:
		rq.status = http.StatusServiceUnavailable
	case rq.s.Draining():
		rq.status, h.Reason, h.Why = http.StatusServiceUnavailable, string(reasonStopping), whyStopping
	case h.Standby && !followerOK:
		rq.status = cmp.Or(asked["standbycode"], http.StatusTooManyRequests)
	default:
		rq.status = cmp.Or(asked["activecode"], http.StatusOK)
	}
	if !h.Serving || h.Reason == string(reasonStopping) { // the metrics count only these cases as failures
		rq.outcome = wire.Code(h.Reason)
	}
	out := &wire.Health{
		Initialized: h.Initialized, Sealed: h.Sealed, Standby: h.Standby, ServerTimeUTC: h.Now.Unix(), Version: h.Version, ClusterName: h.ClusterName, ClusterID: h.ClusterID,
		NodeID: h.NodeID, Reason: wire.Code(h.Reason), Why: h.Why, FeatureLevel: h.Level,
		AuditAdoptionLeft: h.AuditAdoptionLeft, AuditFindings: h.AuditFindings,
	}
	out.SealTokenTTL, out.SealWarning = rq.s.kms.Sealing.SealTokens()
	return bare[*wire.Health]{Value: out}, nil
}

// askedStatuses returns the valid status parameters by name.
func askedStatuses(rq *request, q *healthQuery) map[string]int {
	asked := map[string]int{}
	for _, p := range []Param{q.Active, q.DRSecondary, q.HAUnhealthy, q.PerfStandby, q.Removed, q.Sealed, q.Standby, q.Uninit} {
		if n, err := strconv.Atoi(strings.TrimSpace(p.Text())); err == nil && n >= 200 && n <= 599 {
			asked[p.Name()] = n
		} else if p.Given() {
			rq.warnings().Warn(p.Name() + " was ignored: it must be a status from 200 to 599")
		}
	}
	return asked
}

// acceptsFollower reads ?standbyok and ?perfstandbyok. It refuses no value, because that would take every
// node out of its balancer.
func (q *healthQuery) acceptsFollower() bool {
	standby := q.StandbyOK.SwitchedOn()
	return q.PerfStandbyOK.SwitchedOn() || standby
}
