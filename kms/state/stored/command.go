package stored

// Command is one change to the state.
//
// Fields are never renamed, retyped or removed. A new field needs a new codec name and "omitempty", so that old
// encodings stay canonical. Its zero value must keep the old behaviour. It also needs a feature level, because older
// members stop when they meet an unknown field; see state.LevelOf.
//
// A command has an Apply method that takes the Txn of its subject. Package state lists the commands, and
// describes their optional methods.
type Command interface {
	IsCommand()
}

// Result returns a record as a command's result, which is an untyped nil if there is no record.
func Result[T any](record *T) any {
	if record == nil {
		return nil
	}
	return record
}

// SetIfPresent applies an optional field of a command.
func SetIfPresent[T any](to *T, from *T) {
	if from != nil {
		*to = *from
	}
}

// VaultLevel is the feature level that introduced mounts and the remaining features of Vault's
// transit engine.
const VaultLevel uint64 = 6

// PlatformLevel is the feature level that introduced the auth methods for outside identities, and
// standing join tokens.
const PlatformLevel uint64 = 9

// TokensLevel is the feature level that introduced outbound and foreign issuers, a change of algorithm,
// ID tokens, opaque tokens and DPoP.
const TokensLevel uint64 = 10

// Release06Level is the feature level of the formats and command effects that release 0.6.0 adds to level 10.
const Release06Level uint64 = 11

// Release07Level is the feature level of the formats and command effects that release 0.7.0 adds.
const Release07Level uint64 = 12

// Release08Level is the feature level of the formats and command effects that release 0.8.0 adds.
const Release08Level uint64 = 13

// GrantLevel is the feature level that introduced clients and grants. Their rules are in package grant.
const GrantLevel uint64 = 5

// BasisLevel is the feature level that introduced Basis.
const BasisLevel uint64 = 2

// MountBasisLevel is the first feature level at which a command's Basis can refer to a mount.
const MountBasisLevel uint64 = 3

// RotationBasisLevel is the feature level that introduced the number in a cancelled rotation, and the Basis of
// a rotation.
const RotationBasisLevel uint64 = 7

// LevelIf returns level if set is true, and 0 otherwise.
func LevelIf(set bool, level uint64) uint64 {
	if set {
		return level
	}
	return 0
}
