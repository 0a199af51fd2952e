//go:build slow

package invariants_test

type object = map[string]any
