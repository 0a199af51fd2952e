package whocan

// LimitEntries sets the number of entries at which a list ends.
func (s *Service) LimitEntries(n int) { s.maxEntries = n }
