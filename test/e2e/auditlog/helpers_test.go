//go:build slow

package auditlog_test

type object = map[string]any
