package transit

import (
	"sync"
)

// Internals for the tests that run on a whole node.

const FirstBlock = firstBlock

func (s *Service) Budgets() *sync.Map { return &s.budgets }
