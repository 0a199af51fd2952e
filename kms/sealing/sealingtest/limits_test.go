package sealingtest

import "time"

// Operators depend on these limits, so the tests state them independently of package sealing.
const (
	maxRotationInterval = 100 * 365 * 24 * time.Hour
	maxWrongShares      = 10
)
