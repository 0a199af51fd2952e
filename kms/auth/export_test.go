package auth

// This file exports internals to the tests in package auth_test.

const (
	MaxCheckedText = maxCheckedText
	MaxDescription = maxDescription
	MaxGenerations = maxGenerations
	MaxOwner       = maxOwner
	MaxReason      = maxReason
)

var (
	MaySudo             = maySudo
	Renewal             = (*Service).renewal
	WarnOfUnrevokedJWTs = warnOfUnrevokedJWTs
)
