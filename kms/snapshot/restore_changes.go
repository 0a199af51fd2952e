package snapshot

import (
	"path"
	"strings"

	"github.com/signet-kms/signet/kms/internal/changes"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// object identifies an object that has a history, as sys/audit/history names it.
type object struct {
	kind  string
	mount string // a UUID, or "" if the kind has no mount
	name  string
}

// changedObjects returns the names of the objects that differ between two states, by kind.
//
// The merge's own report can't tell this, because it stops at 50 names, uses the backup's paths for mounts that have
// moved, and lists an object as withheld even if a part of it was reverted.
//
// Stored records are immutable, so an object is unchanged if both states point to the same one. A write that is
// committed just before the restore can add a name to the result, but can't hide one.
func changedObjects(before, after *state.State) map[string][]string {
	changed := map[string][]string{}
	add := func(st *state.State, o object) {
		parent := ""
		if m := st.Mounts().Find(o.mount); m != nil {
			parent = strings.TrimPrefix(m.Name(), "auth/")
		}
		changed[o.kind] = append(changed[o.kind], path.Join(parent, o.name))
	}

	old := recordsOf(before)
	for o, record := range recordsOf(after) {
		if old[o] != record {
			add(after, o)
		}
		delete(old, o)
	}
	for o := range old {
		add(before, o)
	}
	return changed
}

// recordsOf returns a pointer to the stored record of each object.
func recordsOf(st *state.State) map[object]any {
	records := map[object]any{}
	addRole := func(stored string, record any) {
		mount, name := mounts.CutRoleName(stored)
		records[object{changes.Role, mount, name}] = record
	}

	for _, p := range btree.Values(st.PolicyTree, nil) {
		records[object{changes.Policy, "", p.Name}] = p
	}
	for _, a := range btree.Values(st.ApplicationTree, nil) {
		records[object{changes.Application, "", a.Name}] = a
	}
	for _, r := range btree.Values(st.TokenRoleTree, nil) {
		records[object{changes.Role, mounts.TokenMount, r.Name}] = r
	}
	for _, r := range btree.Values(st.AppRoleTree, nil) {
		addRole(r.Name, r)
	}
	for _, r := range btree.Values(st.ExternalRoleTree, nil) {
		addRole(r.Name, r)
	}

	for _, m := range st.Mounts().All() {
		if strings.HasPrefix(m.Path, "auth/") && m.Deleted == 0 {
			records[object{changes.Auth, m.UUID, ""}] = m
		}
	}
	for _, c := range btree.Values(st.ExternalConfigTree, nil) {
		records[object{changes.AuthConfig, c.Mount, ""}] = c
	}
	for _, r := range st.Approvals.Rules() {
		records[object{changes.ApprovalRule, r.Mount, r.Key}] = r
	}

	for _, f := range btree.Values(st.ForeignTree, nil) {
		records[object{changes.ForeignIssuer, "", f.Name}] = f
	}
	for _, p := range btree.Values(st.ProfileTree, nil) {
		records[object{changes.Profile, "", p.Issuer + "/" + p.Name}] = p
	}
	st.Issuers(func(i *issuerstate.Issuer) {
		for _, c := range st.Grants.Clients(i.Name) {
			records[object{changes.Client, "", i.Name + "/" + c.Name}] = c
		}
	})
	return records
}
