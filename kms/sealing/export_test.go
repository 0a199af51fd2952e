package sealing

import (
	"time"
)

// This file exports internals to the external test package.

const (
	MaxRotationInterval = maxRotationInterval
	MaxWrongShares      = maxWrongShares
	ResetAfter          = resetAfter
)

func (s *Service) SetLastShare(at time.Time) { s.ceremony.sources.last = at }

func (s *Service) FillShareWaits() { s.waitingShares.Store(maxWaitingShares) }
