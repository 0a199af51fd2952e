//go:build !signet_testhook

package testhook

// At marks a point, with the data that is passing it.
func At(Point, ...byte) {}

// Limit returns value.
func Limit[T ~int64 | ~uint64](_ LimitName, value T) T { return value }
