//go:build slow

package access_test

type object = map[string]any
