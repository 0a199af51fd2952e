package api

import (
	"strings"

	"github.com/signet-kms/signet/client/wire"
)

// writeQuota writes a rate limit, and warns if its path covers no route.
func writeQuota(rq *request, in *wire.QuotaRequest) (nothing, error) {
	if err := rq.s.kms.Quota.Write(rq.context(), rq.call, rq.vars["name"], *in); err != nil {
		return nothing{}, err
	}
	path := strings.TrimSuffix(in.Path.Value, "/")
	if path != "" && !rq.serves(path) && (strings.HasSuffix(path, "*") || !rq.serves(path+"/*")) {
		rq.call.WarnMinor("nothing is served at or below this path, so the rate limit does nothing; check its spelling")
	}
	return nothing{}, nil
}
