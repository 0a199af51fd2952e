package machine

import "testing"

func (m *Machine) holdsSecrets() bool { return m.state != nil || m.opened != nil }

func TestSealAndCloseDropTheStateAndKeys(t *testing.T) {
	t.Parallel()
	b := newFixture(t)
	if _, err := b.live.Seal(); err != nil || b.live.holdsSecrets() {
		t.Errorf("Seal left state or keys behind: %v", err)
	}
	b.unseal(b.late)
	if b.late.Close(); b.late.holdsSecrets() {
		t.Error("Close left state or keys behind")
	}
	if b.late.base.stream != nil {
		t.Error("Close needlessly encrypted the state")
	}
}
