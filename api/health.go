package api

import (
	"cmp"
	"net/http"
	"strconv"
	"strings"

	"github.com/signet-kms/signet/client/wire"
)

// health reports the node's state in the HTTP status: 200 for the leader, 429 for a serving
// follower, 501 if uninitialized, and 503 if sealed, not serving or stopping. Vault's query
// parameters replace the status of each state that Vault has.
func health(rq *request, _ *nothing) (bare[*wire.Health], error) {
	rq.s.kms.Core.Count("sys/health")
	followerOK, asked := acceptsFollower(rq), askedStatuses(rq)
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
	case rq.s.draining.Load():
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
	return bare[*wire.Health]{out}, nil
}

// askedStatuses returns the valid status parameters by name. No node is ever a DR secondary or a
// performance standby, but Vault's clients send those two as well.
func askedStatuses(rq *request) map[string]int {
	asked := map[string]int{}
	for _, name := range []string{"activecode", "drsecondarycode", "haunhealthycode", "performancestandbycode", "removedcode", "sealedcode", "standbycode", "uninitcode"} {
		if n, err := strconv.Atoi(strings.TrimSpace(rq.query().Get(name))); err == nil && n >= 200 && n <= 599 {
			asked[name] = n
		} else if rq.query().Has(name) {
			rq.warnings().Warn(name + " was ignored: it must be a status from 200 to 599")
		}
	}
	return asked
}

// acceptsFollower reads ?standbyok and ?perfstandbyok. It refuses no value, because that would take every
// node out of its balancer.
func acceptsFollower(rq *request) bool {
	standby := rq.query().switchedOn("standbyok", rq.warnings())
	return rq.query().switchedOn("perfstandbyok", rq.warnings()) || standby
}
