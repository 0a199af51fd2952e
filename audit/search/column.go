package search

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/signet-kms/signet/audit"
)

// column returns the value by which an event of a record is grouped.
type column func(*audit.Record, *event) string

// columnOf returns nil for an unknown name.
func columnOf(name string) column {
	if field, ok := strings.CutPrefix(name, "fields."); ok && field != "" {
		return func(r *audit.Record, _ *event) string { return r.Fields[field] }
	}
	return map[string]column{
		"who":          func(r *audit.Record, _ *event) string { return cmp.Or(r.Application, r.DisplayName, r.Accessor) },
		"caller":       func(r *audit.Record, _ *event) string { return callerOf(r) },
		"role":         func(r *audit.Record, _ *event) string { return roleOf(r) },
		"accessor":     func(r *audit.Record, _ *event) string { return r.Accessor },
		"display_name": func(r *audit.Record, _ *event) string { return r.DisplayName },
		"application":  func(r *audit.Record, _ *event) string { return r.Application },
		"policies":     func(r *audit.Record, _ *event) string { return strings.Join(r.Policies, ",") },
		"address":      func(r *audit.Record, _ *event) string { return r.Remote },
		"node":         func(r *audit.Record, _ *event) string { return r.Node },
		"type":         func(r *audit.Record, _ *event) string { return r.Type },
		"operation":    func(r *audit.Record, _ *event) string { return r.Operation },
		"path":         func(r *audit.Record, _ *event) string { return r.Path },
		"mount":        func(r *audit.Record, _ *event) string { return mountOf(r) },
		"key":          func(r *audit.Record, e *event) string { return cmp.Or(e.key, r.KeyName()) },
		"key_version":  func(_ *audit.Record, e *event) string { return versionText(e.version) },
		"kid":          func(r *audit.Record, e *event) string { return cmp.Or(e.kid, kidOf(r, e)) },
		"issuer":       func(r *audit.Record, _ *event) string { return r.Issuer },
		"profile":      func(r *audit.Record, _ *event) string { return r.Profile },
		"outcome":      func(_ *audit.Record, e *event) string { return e.outcome },
		"code":         func(_ *audit.Record, e *event) string { return e.code },
	}[name]
}

func mountOf(r *audit.Record) string {
	first, _, _ := strings.Cut(r.Path, "/")
	if mount := r.Mount(); first != "sys" && mount != "" {
		return mount
	}
	return first
}

func versionText(version uint32) string {
	if version == 0 {
		return ""
	}
	return strconv.FormatUint(uint64(version), 10)
}
