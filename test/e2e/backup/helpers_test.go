//go:build slow

package backup_test

type object = map[string]any
