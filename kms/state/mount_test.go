package state

import "testing"

func TestAChangeOfAnOldMountIsRefused(t *testing.T) {
	m := newMachine(t)
	before := BasedOn(m.s.Mount("transit/"))
	m.ok(&ConfigMount{UUID: testMount, Grace: 2, Basis: before})
	m.refused(&ConfigMount{UUID: testMount, Grace: 1, Basis: before}, ErrStale)
}
