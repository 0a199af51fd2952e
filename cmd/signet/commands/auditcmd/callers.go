package auditcmd

import (
	"context"
	"slices"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
)

// countCallers is like CountAudit, but the column "who" names a role in place of "approle". Several groups may then
// have the same values. It doesn't use the column "caller", which a server before 0.7.0 rejects.
func (r *run) countCallers(ctx context.Context, f client.AuditFilter, by []string) (wire.AuditCounts, error) {
	who := slices.Index(by, "who")
	if who < 0 {
		return r.sys.CountAudit(ctx, f, by, 0)
	}

	counts, err := r.sys.CountAudit(ctx, f, append(slices.Clone(by), "fields."+wire.AuditCallerRole), 0)
	for i, g := range counts.Groups {
		if len(g.Values) > len(by) {
			g.Values[who] = wire.AuditCaller(g.Values[who], g.Values[len(by)])
			counts.Groups[i].Values = g.Values[:len(by)]
		}
	}
	return counts, err
}
