package auditcmd

import (
	"fmt"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

const progressInterval = 2 * time.Second

// noteProgress says on stderr how far a slow search has come. It writes whole lines, because results may be printed
// in between.
func (r *run) noteProgress(p wire.AuditProgress) {
	if p.Total == 0 || time.Since(r.lastProgress) < progressInterval {
		return
	}
	r.lastProgress = time.Now()

	step := "searching the audit log"
	if p.Step == wire.AuditStepDescendants {
		step = "finding the token's descendants"
	}
	r.Note(fmt.Sprintf("%s: %d%% of %d records", step, p.Done*100/p.Total, p.Total))
}
