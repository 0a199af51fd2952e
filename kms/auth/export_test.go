package auth

// This file exports internals to the tests in package auth_test.

const (
	MaxCheckedText = maxCheckedText
	MaxDescription = maxDescription
	MaxExplicit    = maxExplicit
	MaxGenerations = maxGenerations
	MaxMeta        = maxMeta
	MaxMetaBytes   = maxMetaBytes
	MaxOwner       = maxOwner
	MaxReason      = maxReason
	MaxUses        = maxUses
)

var (
	CheckCredentials    = checkCredentials
	MaySudo             = maySudo
	Renewal             = renewal
	WarnOfUnrevokedJWTs = warnOfUnrevokedJWTs
)
