//go:build slow

package keys_test

type object = map[string]any
