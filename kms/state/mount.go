package state

// KindConfigMount is ConfigMount.
const KindConfigMount Kind = 63

// ConfigMount changes the settings of a mount. Result: nil.
type ConfigMount struct {
	UUID  string `codec:"u"`
	Grace int64  `codec:"g"` // see Mount.Grace
	Basis
}

// Kind is KindConfigMount.
func (*ConfigMount) Kind() Kind { return KindConfigMount }

// mount finds a mount by its UUID; nil if there is none.
func (tx *txn) mount(uuid string) (found *Mount) {
	tx.mounts.Root().Walk(func(_ []byte, m *Mount) bool {
		if m.UUID == uuid {
			found = m
		}
		return found != nil
	})
	return found
}

func (c *ConfigMount) apply(tx *txn) error {
	old := tx.mount(c.UUID)
	if old == nil {
		return ErrMountMissing
	}
	if err := current(c.Basis, old); err != nil {
		return err
	}
	m := *old
	m.Grace = c.Grace
	tx.mounts.Insert([]byte(m.Path), &m)
	return nil
}
