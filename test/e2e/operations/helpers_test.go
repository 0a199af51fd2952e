//go:build slow

package operations_test

type object = map[string]any
