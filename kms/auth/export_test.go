package auth

// Internals for the tests that run on a whole node.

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
