package sealing

import (
	"time"
)

// Internals for the tests that run on a whole node.

const (
	MaxRotationInterval = maxRotationInterval
	MaxWrongShares      = maxWrongShares
	ResetAfter          = resetAfter
)

func (s *Service) SetLastShare(at time.Time) { s.ceremony.sources.last = at }
