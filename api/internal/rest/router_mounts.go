package rest

import (
	"strings"

	"github.com/signet-kms/signet/client/mountpath"
)

// The route table has one segment where a path may have a mount of several. fold makes a path fit.

// folded is a path below /v1/ whose mount was replaced.
type folded struct {
	path     string // the path to look up in the route table
	variable string // the path variable that stands for the mount
	mount    string // the text that was replaced
}

// fold replaces the mount in a path below /v1/. It reports false if the path fits the table as it is.
func fold(path string) (f folded, ok bool) {
	if mount, rest, ok := mountpath.CutTransit(path); ok {
		if !strings.Contains(mount, "/") {
			return f, false
		}
		return folded{mountpath.Transit + "/" + rest, "mount", mount}, true
	}
	for _, table := range []string{"sys/mounts/", "sys/auth/"} {
		if name, ok := strings.CutPrefix(path, table); ok {
			mount, _ := strings.CutSuffix(name, "/tune")
			return folded{table + mountpath.Transit + name[len(mount):], "name", mount}, strings.Contains(mount, "/")
		}
	}
	if parts := strings.SplitN(path, "/", 6); len(parts) == 6 && parts[3] == "tile" && strings.HasPrefix(path, auditTilesPrefix) {
		return folded{strings.Join(parts[:5], "/") + "/000", "index", parts[5]}, strings.Contains(parts[5], "/")
	}
	for _, t := range tails {
		if tail, ok := strings.CutPrefix(path, t.table); ok {
			return folded{t.table + mountpath.Transit, t.variable, tail}, strings.Contains(tail, "/")
		}
	}
	return f, false
}

// tails lists the other paths whose last variable may have several segments: the path of tokens, and a
// policy's name as Vault allows it, which gets its own refusal. It is read-only.
var tails = [...]struct{ table, variable string }{
	{"sys/leases/revoke-prefix/", "prefix"}, {"sys/leases/revoke-force/", "prefix"}, {"sys/revoke-prefix/", "prefix"}, {"sys/revoke-force/", "prefix"},
	{"sys/policies/acl/", "policy"}, {"sys/policy/", "policy"},
}

// validNames reports whether each part of a mount's path is a valid name.
func validNames(path string) bool {
	for name := range strings.SplitSeq(path, "/") {
		if !mountpath.ValidName(name) {
			return false
		}
	}
	return true
}

// auditTilesPrefix, followed by a tree's id, is the prefix of a log in the sense of c2sp.org/tlog-tiles.
const auditTilesPrefix = "sys/audit-tiles/"
