package sealing

import (
	"time"
)

// Internals for the tests that run on a whole node.

const MaxRotationInterval = maxRotationInterval
const MaxWrongShares = maxWrongShares
const ResetAfter = resetAfter

func (s *Service) SetLastShare(at time.Time) { s.ceremony.given.last = at }
