package jwtauth

import "maps"

// Issuers returns the number of settings for which the service holds keys.
func (s *Service) Issuers() int { return len(maps.Collect(s.issuers.Range)) }
