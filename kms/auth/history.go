package auth

import (
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/changes"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/settings"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// notePolicy records a policy's parsed rules, and never its text, whose comments may contain anything.
func notePolicy(a *gate.Admission, before, after *authstate.Policy) {
	changes.Note(a, before, after, func(p *authstate.Policy) changes.Object {
		parsed, err := policy.Parse(p.Name, p.Text)
		if err != nil {
			return changes.Object{More: map[string]any{"(invalid policy)": true}}
		}

		rules := map[string]any{}
		for path, words := range parsed.Summary() {
			rules[path] = words
		}
		return changes.Object{More: rules}
	})
}

func noteTokenRole(a *gate.Admission, before, after *authstate.TokenRole) {
	changes.Note(a, before, after, func(r *authstate.TokenRole) changes.Object {
		return changes.Object{Declared: settings.For[wire.TokenRoleRequest](), Data: describeTokenRole(r), ID: r.Name}
	})
}

func noteApplication(c *node.Call, a *gate.Admission, before, after *authstate.Application) {
	changes.Note(a, before, after, func(app *authstate.Application) changes.Object {
		return changes.Object{
			Declared: settings.For[wire.ApplicationRequest](),
			Data:     describeApplication(c, app, nil),
			More:     map[string]any{"blocked": app.Blocked != 0},
			ID:       app.Name,
		}
	})
}

// noteBlock records the blocking or unblocking of an existing application.
func noteBlock(c *node.Call, a *gate.Admission, cmd *authstate.SetApplicationState) {
	before := c.View.Application(cmd.Name)
	after := *before
	after.Blocked = 0
	if cmd.Blocked {
		after.Blocked = c.Now()
	}
	noteApplication(c, a, before, &after)
}
