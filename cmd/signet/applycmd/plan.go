package applycmd

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

// change is one write or removal. Its object is the file's, or for a removal the cluster's.
type change struct {
	*object
	old      *object // the cluster's; nil for a creation and for a removal
	remove   bool
	names    []string // the settings that differ
	widening []string // those of them that may widen access
	warnings []string // of the server
}

// makePlan compares the files with the cluster, and returns the changes in the order in which they can be made. It
// writes nothing, and fails with every problem that it finds.
func makePlan(c *cluster, r *reader, prune bool) ([]*change, error) {
	var all []*change
	values := map[id]settings{}
	for _, o := range r.objects {
		if err := r.findKind(c, o); err != nil {
			return nil, err
		}
		if o.kind == nil {
			continue
		}
		if v, ok := r.values(o); ok {
			all, values[o.id] = append(all, &change{object: o}), v
		}
	}
	if err := r.err(); err != nil {
		return nil, err
	}
	err := inParallel(all, func(ch *change) (err error) {
		ch.old, err = c.read(ch.kind, ch.id)
		return ch.explain(err)
	})
	if err != nil {
		return nil, err
	}
	c.findOutbound(all, values)
	for _, ch := range all {
		r.settle(ch.object, values[ch.id], ch.old)
	}
	if err := r.err(); err != nil {
		return nil, err
	}
	plan := slices.DeleteFunc(all, func(ch *change) bool { return !ch.compare() })
	slices.SortStableFunc(plan, func(a, b *change) int { return cmp.Compare(c.rank(a), c.rank(b)) })
	var removals []*change
	if prune {
		if removals, err = r.removals(c); err != nil {
			return nil, err
		}
	}
	if err := r.checkPlan(c, plan, removals); err != nil {
		return nil, err
	}
	return append(plan, removals...), r.err()
}

// findOutbound tells each profile the kind of its issuer, on which its default typ and its rules depend.
func (c *cluster) findOutbound(all []*change, values map[id]settings) {
	outbound := map[string]*bool{} // by issuer
	for _, ch := range all {
		if ch.block == "issuer" {
			outbound[ch.name] = new(!isZero(values[ch.id]["outbound"]) || ch.old != nil && ch.old.settings["outbound"] != nil)
		}
	}
	for _, ch := range all {
		if ch.block != "profile" {
			continue
		}
		if _, asked := outbound[ch.parent]; !asked {
			outbound[ch.parent] = nil
			if s, err := c.get("jwt/issuers/" + ch.parent); err == nil { // the token need not read it, and checkPlan finds a missing one
				outbound[ch.parent] = new(!isZero(s["outbound"]))
			}
		}
		ch.outbound = outbound[ch.parent]
	}
}

func (c *cluster) rank(ch *change) int { return slices.Index(c.kinds, ch.kind) }

// compare finds what differs, and reports whether the object needs a write.
func (ch *change) compare() bool {
	if ch.old == nil {
		ch.names = ch.withoutDefaults().differences(nil)
		return true
	}
	ch.names = ch.settings.differences(ch.old.settings)
	ch.widening = widening(ch)
	return len(ch.names) != 0 || ch.old.closed
}

// removals returns what the cluster has and the files do not, in the reverse order of kinds. An auth method stays if the
// files have its roles or its configuration.
func (r *reader) removals(c *cluster) (removals []*change, err error) {
	listed, err := c.listAll()
	implied := map[id]bool{}
	for _, o := range r.objects {
		for _, ref := range o.references() {
			implied[ref.id] = implied[ref.id] || ref.block == "auth"
		}
	}
	var staying []string
	issuerKeys := map[id]bool{}
	for _, o := range slices.Backward(listed) { // an issuer comes before its key
		issuerKeys[idOf("key", o.name)] = issuerKeys[idOf("key", o.name)] || o.block == "issuer"
		if r.byID[o.id] == nil && !o.kind.kept && !o.builtIn() && !implied[o.id] {
			removals = append(removals, &change{object: o, remove: true})
		}
		if r.byID[o.id] == nil && (o.block == "issuer" || o.block == "key" && !issuerKeys[o.id]) {
			staying = append(staying, o.String())
		}
	}
	if len(staying) != 0 { // a misspelt label would otherwise only show as a new key
		r.env.Note(fmt.Sprintf("keys and issuers that are not in the files stay: %d, such as %s", len(staying), staying[0]))
	}
	if err != nil || removals == nil {
		return nil, err
	}
	// Without its own rights, a run could neither end nor be repeated. A token need not be able to look itself up.
	self, _ := c.client.Token().LookupSelf(c.ctx)
	for _, ch := range removals {
		if ch.block == "policy" && slices.Contains(self.Policies, ch.name) || ch.id == idOf("application", self.Application) ||
			ch.block == "auth" && self.Path == "auth/"+ch.name+"/login" {
			r.problem("--prune", "%s is not in the files, and your token depends on it; add it, or use another token", ch)
		}
	}
	return removals, nil
}

// checkPlan finds what the server would refuse, as far as it can tell without a write.
func (r *reader) checkPlan(c *cluster, plan, removals []*change) error {
	exists := map[id]bool{}
	for _, ch := range removals {
		exists[ch.id] = false
	}
	for _, o := range r.objects {
		for _, ref := range o.references() {
			if there, known := exists[ref.id]; known && !there {
				r.problem(o.where(ref.setting), "%s names %s, which is not in the files, and which --prune would remove", o, ref)
			}
		}
	}
	for _, ch := range plan {
		role := r.byID[idOf("role", ch.settings.text("approle"))]
		if role != nil && role.settings.text("application") != ch.name {
			r.problem(ch.where("approle"), "%s gets its secrets from %s, which needs application = %q", ch, role, ch.name)
		}
		for _, ref := range ch.references() {
			if _, known := exists[ref.id]; known || r.byID[ref.id] != nil {
				continue
			}
			k := c.kinds[slices.IndexFunc(c.kinds, func(k *kind) bool { return k.block == ref.block })]
			found, err := c.read(k, ref.id)
			if exists[ref.id] = true; found == nil && cli.CodeOf(err) != wire.PermissionDenied { // then the write will tell
				if err != nil && !errors.Is(err, client.ErrBadName) {
					return ch.explain(err)
				}
				if ref.block == "policy" { // the server allows it, so an export may have it
					r.env.Note(fmt.Sprintf("warning: %s: %s is neither in the files nor in the cluster, and grants nothing", ch.where(ref.setting), cli.Printable(ref.String())))
					continue
				}
				r.problem(ch.where(ref.setting), "%s needs %s, which is neither in the files nor in the cluster", ch, ref)
			}
		}
		if ch.block != "policy" {
			continue
		}
		_, err := c.client.Raw(c.ctx, "POST", "sys/policies/check", ch.settings.nested())
		if code := cli.CodeOf(err); code == wire.BadPolicy {
			r.problem(ch.where("policy"), "%s: %s", ch, cli.Describe(err))
		} else if err != nil && code != wire.PermissionDenied {
			return ch.explain(err)
		}
	}
	return nil
}

// explain puts the object and its place in front of an error. err may be nil.
func (o *object) explain(err error) error {
	if err == nil {
		return nil
	}
	return cli.WithPrefix(strings.TrimPrefix(o.at+": "+o.String(), ": "), err)
}
