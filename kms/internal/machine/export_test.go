package machine

import (
	"sync"
)

// HoldsSecrets reports whether the machine has a decrypted state or barrier keys.
func (m *Machine) HoldsSecrets() bool { return m.state != nil || m.opened != nil }

// HasSealedState reports whether the machine has an encrypted copy of the state.
func (m *Machine) HasSealedState() bool { return m.base.stream != nil }

// Mutex returns the machine's lock, which a test can hold to stall it.
func (m *Machine) Mutex() *sync.Mutex { return &m.mu }
