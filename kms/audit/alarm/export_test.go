package alarm

import (
	"context"
	"time"

	"github.com/signet-kms/signet/kms/internal/device"
)

// Pass moves the clock of the alarms on by d, and evaluates them.
func (s *Service) Pass(d time.Duration) {
	s.round.Lock()
	now := s.now().Add(d)
	s.now = func() time.Time { return now }
	s.round.Unlock()
	s.runRound(context.Background())
}

// Configure changes the options. No request may be running.
func (s *Service) Configure(change func(*Options)) {
	s.round.Lock()
	defer s.round.Unlock()
	change(&s.options)
}

// Question returns the request that a member would send.
func (s *Service) Question(from string) ([]byte, error) {
	return s.encode("question "+from, question{})
}

// PeerFails acts as if a member had answered with err.
func (s *Service) PeerFails(err error) {
	s.round.Lock()
	defer s.round.Unlock()
	s.noteSilent(map[string]*peer{"n2": {err: err}})
}

// SetMaxStall sets how long records may wait for a checkpoint without an alarm.
func (s *Service) SetMaxStall(d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.maxStall = d
}

// SetDevice stops the clock of the alarms, and makes them see one device with the given status.
func (s *Service) SetDevice(status device.Status) {
	s.Pass(0)

	s.round.Lock()
	defer s.round.Unlock()
	s.deviceStatus = func() []device.Status { return []device.Status{status} }
}
