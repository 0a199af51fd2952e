package external

import (
	"cmp"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
)

// Prepare serves a request without a token that precedes a login and changes nothing. check chooses a
// role and reports failures as a [Verify] does. Anybody can send such requests, so their audit records are
// throttled whatever their outcome. Errors: errs.NoMount, the refusal, and those of node.Node.Confirm.
func (x *Method) Prepare(c *node.Call, rest string, check func(*Attempt)) error {
	m, err := x.Mount(c, rest)
	var a *Attempt
	if err = cmp.Or(x.auth.CheckSpace(), err); err == nil {
		a = &Attempt{Call: c, Mount: m, Config: c.View.ExternalConfig(m)}
		if check(a); a.Failed() {
			err = a.refuse()
		}
	}
	if x.node.NeedsLatest(c, err) {
		return errs.Stale(err)
	}
	if err == nil {
		err = x.node.Confirm(c)
	}
	if err != nil {
		x.node.Reject(c.Origin, c, err)
		return err
	}
	x.node.Audit.Refuse(&audit.Record{
		Type: audit.TypeRequest, RequestID: c.RequestID, Trace: c.Trace,
		Operation: x.operation(rest, 0).Name, Method: c.Method, Path: gate.ScrubPath(c.Path), Remote: c.Remote,
		Outcome: audit.OutcomeOK, Fields: map[string]string{"mount": m.Name(), "role": c.View.Mounts().RoleLabel(a.Role.Name)},
	}, c.Source())
	return nil
}
