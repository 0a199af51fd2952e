package machine

import (
	"sync"
)

func (m *Machine) HoldsSecrets() bool { return m.state != nil || m.opened != nil }

func (m *Machine) HasSealedState() bool { return m.base.stream != nil }

func (m *Machine) Mutex() *sync.Mutex { return &m.mu }
