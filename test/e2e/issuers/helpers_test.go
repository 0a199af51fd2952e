//go:build slow

package issuers_test

type object = map[string]any
