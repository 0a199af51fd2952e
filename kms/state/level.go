package state

import (
	"github.com/signet-kms/signet/kms/state/auditstate"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Level is this build's feature level, which determines the commands it supports. A cluster's level is
// at most the lowest level of any member, and members propose only commands that the cluster's level
// supports. A build that adds a command or a field must be one level above the latest release; see
// LevelOf.
//
//	0  up to 0.3.0: a single node
//	1  0.4.0: membership, join tokens, autopilot, auto-unseal, restore
//	2  commands carry a Basis
//	3  mounts as a Basis, fingerprints of shared secrets, longer revocations for
//	   imported keys, pending and dropped versions in a merge
//	4  rekey
//	5  OAuth clients, grants and refresh tokens
//	6  0.5.0: mounts, derived keys, restored and public keys, certificates, ML-DSA, response wrapping,
//	   batch tokens
//	7  commands carry their mount, client or issuer as a Basis; sessions end with an orphaning revocation;
//	   lost keys; shares of wrapped responses; rate limits that count items
//	8  revoking tokens by the path that issued them; hash trees over the audit logs
//	9  the auth methods jwt, oidc, kubernetes and cert; standing join tokens
//	10 outbound and foreign issuers; an algorithm for each version; ID tokens, opaque tokens and DPoP; the sid
//	   of a login
//	11 0.6.0: see stored.Release06Level
//	12 0.7.0: see stored.Release07Level
//	13 0.8.0: replicated time can run ahead of the wall clock, and disaster recovery can reset it; a public
//	   JWKS for transit keys; destroyed versions can be marked as compromised; Ed25519 keys in a device
const Level uint64 = 13

// CallerLevel is the feature level that introduced Numbered.Caller.
const CallerLevel uint64 = 1

// LevelOf returns the lowest cluster feature level at which c may be proposed. Below that level, a member might not
// recognize the command or one of its fields, and would stop instead of applying it.
func LevelOf(c Command) uint64 {
	if c, ok := c.(downgrader); ok {
		return max(kinds[KindOf(c)].level, c.MinLevel())
	}
	return kinds[KindOf(c)].level
}

// downgrader is implemented by commands that gained fields after their first release. Those fields
// are omitted until every member supports them, so the command keeps working during an upgrade. See
// At.
type downgrader interface {
	Command
	// MinLevel returns the feature level of the newest field that is set, or 0.
	MinLevel() uint64
	// Downgrade returns the command without the fields newer than level. It does not modify the
	// receiver.
	Downgrade(level uint64) Command
}

// At returns c without the optional fields that were introduced after the given feature level.
func At(c Command, level uint64) Command {
	if c, ok := c.(downgrader); ok && c.MinLevel() > level {
		return c.Downgrade(level)
	}
	return c
}

// formatLevel returns the feature level that introduced a snapshot format.
func formatLevel(format int) uint64 {
	switch {
	case format < 4:
		return 0
	case format == 4:
		return 1
	case format == 5:
		return 2
	case format == 6:
		return stored.GrantLevel
	case format == 7:
		return stored.VaultLevel
	case format == 8:
		return auditstate.Level
	case format == 9:
		return stored.PlatformLevel
	case format == 10:
		return stored.TokensLevel
	}
	return Level // a newer format can only have been introduced by this build
}

// formatAt returns the snapshot format that every member of a cluster at the given level can read.
func formatAt(level uint64) int {
	switch {
	case level < 2:
		return 4
	case level < stored.GrantLevel:
		return 5
	case level < stored.VaultLevel:
		return 6
	case level < auditstate.Level:
		return 7
	case level < stored.PlatformLevel:
		return 8
	case level < stored.TokensLevel:
		return 9
	}
	return snapshotFormat
}
