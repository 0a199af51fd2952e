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

func (c *ConfigMount) apply(tx *txn) error {
	var old *Mount
	tx.mounts.Root().Walk(func(_ []byte, m *Mount) bool {
		old = m
		return m.UUID == c.UUID
	})
	if old == nil || old.UUID != c.UUID {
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
