//go:build !slow

package testtier

const slow = false
