// Package derived keeps what is computed from a record of the state for as long as that record exists.
//
// A published record never changes, and a write replaces it. So its address identifies its content, and
// the cache needs no invalidation: not for a write, a disabled mount, a restore or a seal.
package derived

import (
	"runtime"
	"sync"
	"weak"
)

// Cache holds one V for each record of type R. The zero value is ready. It is safe for concurrent use.
type Cache[R, V any] struct {
	values sync.Map // weak.Pointer[R] → *entry[V]
}

type entry[V any] struct {
	once  sync.Once
	value V
}

// Get returns the value for record. The first call computes it, and concurrent ones wait for that.
// The value must not point to the record, or neither is ever freed.
func (c *Cache[R, V]) Get(record *R, compute func(*R) V) V {
	key := weak.Make(record)
	found, ok := c.values.Load(key)
	if !ok {
		if found, ok = c.values.LoadOrStore(key, &entry[V]{}); !ok {
			runtime.AddCleanup(record, func(key weak.Pointer[R]) { c.values.Delete(key) }, key)
		}
	}
	e := found.(*entry[V])
	e.once.Do(func() { e.value = compute(record) })
	return e.value
}
