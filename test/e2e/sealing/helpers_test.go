//go:build slow

package sealing_test

type object = map[string]any
