//go:build slow

package cluster_test

type object = map[string]any
