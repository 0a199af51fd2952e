package search

import (
	"cmp"
	"strings"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/mountpath"
	"github.com/signet-kms/signet/client/wire"
)

// roleOf returns the role of a record's caller, or the role that it tried to log in with. In other records,
// fields.role is the role that was read or written.
func roleOf(r *audit.Record) string {
	if mountpath.IsLogin(r.OperationName()) {
		return r.Fields["role"]
	}
	return r.Fields[wire.AuditCallerRole]
}

// callerOf is like the column "who", but tells apart the roles whose tokens share a display name.
func callerOf(r *audit.Record) string {
	return cmp.Or(r.Application, wire.AuditCaller(r.DisplayName, roleOf(r)), r.Accessor)
}

func (m *matcher) matchesRole(r *audit.Record) bool {
	if m.Role == "" {
		return true
	}

	role := roleOf(r)
	slash := strings.LastIndexByte(role, '/')
	if slash < 0 { // the roles of auth/approle are recorded without their mount
		return role != "" && role == strings.TrimPrefix(m.Role, "approle/")
	}
	return m.Role == role || m.Role == role[slash+1:]
}
