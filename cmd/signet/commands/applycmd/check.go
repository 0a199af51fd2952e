package applycmd

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/agext/levenshtein"

	"github.com/signet-kms/signet/client/mountpath"
	"github.com/signet-kms/signet/client/wire"
)

// fault is what is wrong with a setting.
type fault struct{ name, why string }

func (f *fault) Error() string { return strings.TrimSpace(f.name + " " + f.why) }

// findKind sets the kind of a block. That of a role depends on its auth method, which the files or the cluster have.
func (r *reader) findKind(c *cluster, o *object) error {
	if (o.block == "profile" || o.block == "client") && o.parent == "" {
		r.problem(o.at, `the name of %s must include its issuer: %s "ISSUER/%s"`, o, o.block, o.name)
		return nil
	}
	names := []string{o.name}
	if slices.Contains([]string{"mount", "auth", "auth_config"}, o.block) {
		names = strings.Split(o.name, "/")
	} else if o.parent != "" {
		names = append(names, strings.Split(o.parent, "/")...)
	}
	if slices.ContainsFunc(names, func(name string) bool { return !mountpath.ValidName(name) }) {
		r.problem(o.at,
			"%s %+q: a name must be 1 to 128 letters, digits, dots, underscores, or dashes, "+
				"and start with a letter or digit", o.block, o.label())
		return nil
	}
	if o.id == idOf("policy", "root") {
		r.problem(o.at, "the policy root is built in, and cannot be written")
		return nil
	}
	method, auth := "", idOf("auth", o.parent)
	if o.block == "auth_config" {
		auth = idOf("auth", o.name)
	}
	if declared := r.byID[auth]; declared != nil && (o.block == "role" || o.block == "auth_config") {
		method = settings{"type": declared.setting("type").value}.text("type")
	} else if o.block == "role" || o.block == "auth_config" {
		methods, err := c.methods()
		if err != nil {
			return err
		}
		if method = methods[auth.name]; method == "" {
			r.problem(o.at, "%s needs %s, which is neither in the files nor in the cluster", o, auth)
			return nil
		}
	}
	for _, k := range c.kinds {
		if k.block == o.block && (k.methods == nil || slices.Contains(k.methods, method)) {
			o.kind = k
			return nil
		}
	}
	r.problem(o.at, "an auth method of type %q has no %s", method, o.block)
	return nil
}

// checkEarly stops the reading of a generated file that misspells a setting in every block. Fewer mistakes wait for makePlan, which
// reports them together with those of roles, whose settings depend on the cluster.
func (r *reader) checkEarly(o *object) {
	i := slices.IndexFunc(r.kinds, func(k *kind) bool { return k.block == o.block && k.methods == nil })
	if i < 0 || !slices.ContainsFunc(o.given, func(s setting) bool { return !r.kinds[i].has(s.name) }) {
		return
	}
	r.misspelled = append(r.misspelled, &object{id: o.id, kind: r.kinds[i], at: o.at, given: o.given})
	if len(r.misspelled) == maxProblems {
		for _, o := range r.misspelled {
			r.checkValues(o)
		}
	}
}

// checkValues reads the settings of a block by their types, and keeps the results. It reports false if it has found a problem.
func (r *reader) checkValues(o *object) bool {
	values, before := settings{}, r.problems
	for i, s := range o.given {
		name := s.name
		if r.gaveUp() {
			return false
		}
		if !o.kind.has(name) {
			r.problem(s.at, "%s has no setting %s; %s", o, name, o.kind.suggest(name))
			continue
		}
		var err error
		if values[name], err = normalValue(o.kind.fields[name], s.value); err != nil {
			r.problem(s.at, "%s: %v", name, err)
		} else if strings.HasSuffix(name, fromEnvironment) && strings.Trim(values.text(name), "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") != "" {
			r.problem(s.at,
				"%s must be the name of an environment variable (uppercase letters, digits, and underscores); "+
					"don't put the secret itself in the file", name)
		} else {
			o.given[i].value = values[name]
		}
	}
	for _, name := range o.kind.required {
		if isZero(values[name]) && r.problems == before {
			choices := ""
			if enum := o.kind.fields[name].Enum; enum != nil {
				choices = ", which is one of " + strings.Join(enum, ", ")
			}
			r.problem(o.at, "%s needs the setting %s%s", o, name, choices)
		}
	}
	return r.problems == before
}

func (k *kind) suggest(name string) string {
	if k.has(name + fromEnvironment) {
		return "secrets aren't allowed in files, so name an environment variable in " + name + fromEnvironment
	}
	known := slices.Sorted(maps.Keys(k.fields))
	for _, other := range known {
		if other == "token_"+name || strings.HasSuffix(other, "."+name) || levenshtein.Distance(strings.ToLower(name), other, nil) < 3 {
			return "did you mean " + other + "?"
		}
	}
	return "the valid settings are " + strings.Join(known, ", ")
}

// settle gives a block its normal form. old is the cluster's object, or nil.
func (r *reader) settle(o, old *object) {
	values := settings{}
	for _, s := range o.given {
		values[s.name] = s.value
	}
	if old != nil {
		for _, name := range o.kind.fixed {
			if values[name] == nil && old.settings[name] != nil {
				values[name] = old.settings[name]
			}
		}
	}
	var err error
	if o.settings, err = o.normalize(values); err != nil {
		f := &fault{}
		errors.As(err, &f)
		r.problem(o.where(f.name), "%s: %v", o, err)
		return
	}
	if o.settings.text("token_endpoint_auth_method") == wire.AuthNone && values["dpop_bound_access_tokens"] == nil {
		r.problem(o.at,
			"%s is a public client, so set dpop_bound_access_tokens to true, "+
				"or to false if you accept that stolen tokens can be used", o)
	}
	deviceAgrees := r.checkDevice(o, old)
	if !deviceAgrees || old == nil {
		return
	}
	for _, name := range o.settings.differences(old.settings) {
		if slices.Contains(o.kind.fixed, name) {
			remedy := "this setting can't be changed, so create a new object with another name"
			if name == "alg" || name == "key_type" {
				remedy = "to change it, run: signet issuer rotate " + o.name + " --alg ALG"
			}
			r.problem(o.where(name), "%s has %s = %s in the cluster; %s", o, name, old.show(name), remedy)
			return
		}
	}
}

// reference is an object that a block names in a setting, or in its label if that is "".
type reference struct {
	id
	setting string
}

func (o *object) references() (all []reference) {
	add := func(setting, block, prefix string, names ...string) {
		for _, name := range names {
			if name != "" {
				all = append(all, reference{idOf(block, prefix+name), setting})
			}
		}
	}
	s := o.settings
	add("", o.kind.parent, "", o.parent)
	add("application", "application", "", s.text("application"))
	add("encrypt.transit_key", "key", "", s.text("encrypt.transit_key"))
	add("profiles", "profile", o.parent+"/", s.list("profiles")...)
	add("approle", "role", "", s.text("approle"))
	for _, setting := range []string{"policies", "token_policies", "allowed_policies"} {
		add(setting, "policy", "", s.list(setting)...)
	}
	switch o.block {
	case "client":
		add("", "application", "", o.name)
	case ruleBlock:
		add("", "key", o.parent+"/", o.name)
		add("auth_mount", "auth", "", s.text("auth_mount"))
		add("role", "role", s.text("auth_mount")+"/", s.text("role"))
		add("requester_mount", "auth", "", s.text("requester_mount"))
		add("requester_role", "role", s.text("requester_mount")+"/", s.text("requester_role"))
	case "auth_config":
		add("", "auth", "", o.name)
	}
	return all
}
