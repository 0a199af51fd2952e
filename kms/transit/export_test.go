package transit

import (
	"sync"
)

// This file exports internals to the tests in package transit_test.

const FirstBlock = firstBlock

func (s *Service) Budgets() *sync.Map { return &s.budgets }

var ProvesShares = provesShares
