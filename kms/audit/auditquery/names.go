package auditquery

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/operation"
	"github.com/signet-kms/signet/audit/safeurl"
	"github.com/signet-kms/signet/audit/search"
	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

func quote(s string) string { return stateerr.Quote(gate.Scrub(s)) }

// resolveRoles lets who find the logins of a role. Call it after resolveKIDs, which copies the exclusions.
func (f *fanout) resolveRoles() {
	f.filter.WhoRoles = rolesOf(f.call, f.filter.Who)
	for i, x := range f.filter.Exclude {
		f.filter.Exclude[i].WhoRoles = rolesOf(f.call, x.Who)
	}
}

// rolesOf returns the labels of the roles that a name stands for: "role ci/deploy", as a report writes it,
// or the name of a role on any mount. An application of that name wins, because its logins carry it.
func rolesOf(c *node.Call, name string) (labels []string) {
	if label, ok := strings.CutPrefix(name, "role "); ok && label != "" {
		return []string{label}
	}
	if name == "" || c.View.Application(name) != nil {
		return nil
	}
	table := c.View.Mounts()
	stored := []string{table.RoleOfLabel(name)}
	for _, m := range table.All() {
		short := strings.TrimPrefix(strings.TrimPrefix(name, "auth/"), strings.TrimPrefix(m.Path, "auth/"))
		if (m.Type == mounts.AppRoleMount || m.IsExternal()) && !strings.Contains(short, "/") {
			stored = append(stored, m.RoleName(short))
		}
	}
	for _, role := range stored {
		if (c.View.AppRole(role) != nil || c.View.ExternalRole(role) != nil) && !slices.Contains(labels, table.RoleLabel(role)) {
			labels = append(labels, table.RoleLabel(role))
		}
	}
	return labels
}

// mayBeGivenName reports whether who may be the name that a token was given, rather than a word of the log.
func mayBeGivenName(c *node.Call, who string) bool {
	return who != "root" && !strings.HasPrefix(who, "token-") && c.View.Application(who) == nil && c.View.TokenByAccessor(who) == nil
}

// otherMeaning returns a clause that names the filter for what has this name now, or "".
func otherMeaning(c *node.Call, name string) string {
	for _, spelling := range []string{name, strings.ToLower(name)} {
		switch {
		case c.View.Application(spelling) != nil:
			return "; for the application, search by who=" + spelling
		case len(rolesOf(c, spelling)) > 0:
			return "; for the logins of the role, search by who=" + gate.Scrub(spelling)
		case len(mountsWith(c, spelling)) > 0:
			return "; for the key or issuer, search by key=" + spelling
		case c.View.Mounts().At(spelling+"/") != nil:
			return "; for the mount, search by mount=" + spelling
		case c.View.Mounts().At("auth/"+spelling+"/") != nil:
			return "; for the auth method, search by mount=auth/" + spelling
		case c.View.Policy(spelling) != nil:
			return "; for the tokens with that policy, search by text=" + spelling
		}
	}
	return ""
}

func (a *answer) isEmpty() bool { return len(a.Hits) == 0 && a.Counts.Total.Requests == 0 }

// explainFilters warns of values that select less than they seem to. The state does not know all names
// in the log, so most warnings come only if nothing was found.
func (f *fanout) explainFilters() {
	c, filter := f.call, &f.filter
	warn := c.Warnf
	if len(filter.WhoRoles) > 0 {
		warn("the who filter finds the logins of a role, but not the requests of its tokens; " +
			"to find both, use the role filter (--role)")
	}
	if slices.ContainsFunc(filter.Texts, func(text string) bool { return safeurl.Redact(text) != text }) {
		warn("records hide the user name, password, and query of a URL, so the text filter matches them only whole, " +
			"and not in an object's settings; to find more, search for the host and path")
	}
	for _, x := range append([]search.Filter{*filter}, filter.Exclude...) {
		if instead := pathAsOperation(c, x.Operation); instead != "" {
			warn("%s is a request path, but an operation's name contains no mount or key; search by %s", quote(x.Operation), instead)
		}
		if x.Code != "" && !slices.Contains(wire.Codes(), wire.Code(x.Code)) && !slices.Contains(jose.Reasons(), jose.Reason(x.Code)) {
			warn("%s isn't a known error code; use a code such as permission_denied, not an HTTP status", quote(x.Code))
		}
	}
	if slices.ContainsFunc(f.parts, func(p *part) bool { return p.answer != nil && !p.answer.isEmpty() }) {
		return
	}
	switch name := filter.Application; {
	case name != "" && c.View.Application(name) == nil:
		warn("no application is named %s now%s", quote(name), otherMeaning(c, name))
	case filter.Who != "" && filter.WhoRoles == nil && mayBeGivenName(c, filter.Who) && otherMeaning(c, filter.Who) != "":
		warn("no caller is named %s%s", quote(filter.Who), otherMeaning(c, filter.Who))
	case filter.Type == audit.TypeIntent && filter.Outcome+filter.Code != "":
		warn("intent records have no outcome or code; search by type=outcome")
	case filter.Outcome == audit.OutcomeOK && filter.Code != "" && !slices.Contains(operation.MissingCodes(), filter.Code):
		warn("successful requests have no error code; remove the outcome filter")
	case slices.Contains(jose.Reasons(), jose.Reason(filter.Code)):
		warn("only a batch records why a JWT was rejected as a code; for single requests, search by text=%s", filter.Code)
	}
	for _, name := range []string{
		filter.Who, filter.Accessor, filter.Application, filter.RequestID, filter.CorrelationID,
		filter.Key, filter.KID, filter.JTI,
	} {
		if strings.Contains(name, "*") {
			warn("only the operation filter accepts a wildcard; to match a part of %s, search by text", quote(name))
		}
		for _, r := range name {
			if r > unicode.MaxASCII && !unicode.IsLetter(r) {
				warn("%s has the character %U, which may have been pasted by accident", quote(name), r)
				break
			}
		}
	}
}

// pathAsOperation returns the filters to use if an operation is the path of a key, of an issuer or of a
// mount other than the built-in ones, and otherwise "".
func pathAsOperation(c *node.Call, operation string) string {
	r := audit.Record{Path: strings.TrimSuffix(operation, "*")}
	if name := r.KeyName(); name != "" && len(mountsWith(c, name)) > 0 {
		return fmt.Sprintf("key=%s and operation=%s*", name, r.OperationName())
	}
	// Operations begin with the type of their mount, which may also be its path.
	if m := c.View.Mounts().Covering(r.Path); m != nil && m.Type != mounts.TokenMount && strings.TrimPrefix(m.Name(), "auth/") != m.Type {
		return "mount=" + m.Name()
	}
	return ""
}
