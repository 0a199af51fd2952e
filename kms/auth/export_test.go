package auth

// Internals for the tests that run on a whole node.

const MaxCheckedText = maxCheckedText
const MaxDescription = maxDescription
const MaxExplicit = maxExplicit
const MaxGenerations = maxGenerations
const MaxMeta = maxMeta
const MaxMetaBytes = maxMetaBytes
const MaxOwner = maxOwner
const MaxReason = maxReason
const MaxUses = maxUses

var CheckCredentials = checkCredentials
var MaySudo = maySudo
var Renewal = renewal
var WarnOfUnrevokedJWTs = warnOfUnrevokedJWTs
