package stateerr

// Refusal is a deterministic rejection of a command. Every node returns the same one, the command
// has no effect, and the proposer receives the error.
//
// The value of a refusal returned by Apply is stored with its proposal, so it is part of snapshots
// and of the state digest. Never change it. To reword what users see, add an entry in message.go.
type Refusal string

// Refusals about keys, tokens, issuers and the raft log. They use Vault's wording where Vault has
// an equivalent, because scripts match on the text.
const (
	ErrKeyExists          Refusal = "key already exists"
	ErrKeyMissing         Refusal = "key not found"
	ErrVersionConflict    Refusal = "the key was changed by another request; read it and try again"
	ErrDeletionNotAllowed Refusal = "deletion is not allowed for this key"
	ErrEncryptionsSpent   Refusal = "this key version has made as many encryptions as is safe, or how many is not known since a restore; rotate the key"
	ErrBadMinimum         Refusal = "minimum version out of range: min_decryption_version is at most the version that signs and encrypts now, and min_encryption_version is 0 or between the two"
	ErrTokenMissing       Refusal = "token not found"
	ErrCallerGone         Refusal = "permission denied: invalid token" // deliberately as vague as every other token error
	ErrTokenExists        Refusal = "a token with this ID exists"
	ErrKeyDeleted         Refusal = "the key is deleted; undelete it first"
	ErrKeyNotDeleted      Refusal = "the key is not deleted"
	ErrGraceNotOver       Refusal = "the key's grace period is not over"
	ErrBadTrim            Refusal = "min_available_version out of range: it never falls, and is at most min_decryption_version and min_encryption_version"
	ErrOnceMismatch       Refusal = "this idempotency key was used for another request"
	ErrOnceSpent          Refusal = "this request was carried out before, and what it made is shown once"
	ErrBadTerm            Refusal = "another term of the barrier became active meanwhile"
	ErrBadSeal            Refusal = "the seal was changed by another request meanwhile; try again"
	ErrKeyBound           Refusal = "the key serves an issuer, and nothing else uses it; sign tokens with jwt/sign"
	ErrIssuerMissing      Refusal = "issuer not found"
	ErrIssuerExists       Refusal = "issuer already exists"
	ErrIssuerTaken        Refusal = "another issuer has this issuer URL"
	ErrIssuerDeleted      Refusal = "the issuer is deleted; undelete it first"
	ErrProfileMissing     Refusal = "profile not found"
	ErrRotationPending    Refusal = "a rotation is under way: a version is pending"
	ErrNotPending         Refusal = "no version is pending"
	ErrTooEarly           Refusal = "the time for this has not come"
	ErrBadLead            Refusal = "the lead time is at least twice jwks_max_age"
	ErrBadMove            Refusal = "a version in this state cannot be put into that one"
	ErrNoNextVersion      Refusal = "the key was changed by another request: its next version is missing; try again"
	ErrIssuedSpent        Refusal = "the token was used before, and is good for one use"
	ErrIssuedRevoked      Refusal = "the token is revoked"
	ErrIssuedOver         Refusal = "the token has expired"
	ErrCutOffAhead        Refusal = "issued_before lies ahead: leave it out for all tokens issued until now"
	ErrImportedKey        Refusal = "the key was imported, and does not allow rotation here; import its next version"
	ErrNotImported        Refusal = "versions are imported into an imported key alone"
	ErrKIDTaken           Refusal = "another version of this issuer's key has, or had, this kid"
	ErrKIDBarred          Refusal = "an earlier issuer with this URL had a key with this kid, and what was taken from its tokens would be valid again; choose another kid"
	ErrIssOfOtherKind     Refusal = "an ordinary and an outbound issuer cannot share an iss, and one of the other kind has this one, or had it for tokens that are still valid; deleted issuers count"
	ErrKeyOfOtherKind     Refusal = "an ordinary and an outbound issuer cannot share a key, and one of the other kind has or had this one; use a new key"
	ErrKeyCompromised     Refusal = "this key was compromised, under this name or another: whoever has it could sign with it; import another one"
	ErrMountMissing       Refusal = "no such mount"
	ErrTooManyMounts      Refusal = "there are 10,000 mounts, which is the limit; disable one first"
	ErrGenesisTwice       Refusal = "cluster is already initialized"
	ErrOvertaken          Refusal = "another leader came before this command; nothing was done, try again"
	ErrInconsistentTree   Refusal = "the checkpoint does not extend the one that the cluster holds for this audit log"
	ErrStale              Refusal = "what the request was decided on was changed by another request meanwhile; nothing was written, try again"
)

// Spent is the error for a repeated request whose credential cannot be shown a second time. It
// wraps ErrOnceSpent and holds the accessor of the credential that the original request created.
type Spent struct{ Accessor string }

func (*Spent) Error() string { return ErrOnceSpent.Error() }

func (*Spent) Unwrap() error { return ErrOnceSpent }

// Refusals about applications and their credentials.
const (
	ErrApplicationMissing Refusal = "no such application"
	ErrApplicationInUse   Refusal = "roles name this application; delete them first: a role that gets another application takes its secret ids there, the leaked ones too"
	ErrApplicationBlocked Refusal = "the application is blocked"
	ErrNotBlocked         Refusal = "the application is not blocked"
	ErrRoleMissing        Refusal = "the role does not exist, or takes no secret ids"
	ErrRoleIDTaken        Refusal = "role_id already in use"
	ErrSecretIDExists     Refusal = "this secret id is registered already"
	ErrRoleChanged        Refusal = "the role or its application was changed meanwhile, and nothing was done; log in again"
	ErrLogin              Refusal = "invalid role or secret ID"
)

// Refusals about OAuth clients and grants.
const (
	ErrApplicationIsClient Refusal = "the application is a client of an issuer; delete that client first"
	ErrClientMissing       Refusal = "the issuer has no such client"
	ErrGrantMissing        Refusal = "the user has no grant to this client"
	ErrGrantTooLarge       Refusal = "the scopes of this grant would exceed 4 KiB; replace the grant's scope first"
	ErrFamilyEnded         Refusal = "the code or refresh token has expired or was revoked"
)

// Refusals about foreign issuers.
const (
	ErrIssuerIsForeign Refusal = "a foreign issuer has this name or this iss; choose another, or delete it below jwt/foreign"
	ErrForeignName     Refusal = "an issuer of Signet has this name, even if it is deleted; choose another"
	ErrForeignSubject  Refusal = "the beginning of 'subject' begins that of another foreign issuer, or the reverse, so their users could not be told apart"
	ErrTooManyForeign  Refusal = "there are 100 foreign issuers, which is the limit; delete one first"
)

// Refusals about wrapped responses.
const (
	ErrWrappedByCaller Refusal = "this caller has too many wrapped responses that nobody has unwrapped; unwrap or revoke some, or wait until they expire"
	ErrWrappedFull     Refusal = "the cluster holds too many wrapped responses; unwrap or revoke some, or wait until they expire"
)

// Refusals about cluster membership.
const (
	ErrMembershipChanged Refusal = "the members of the cluster changed meanwhile; try again"
	ErrJoinToken         Refusal = "the join token is unknown, has expired or was used"
	ErrTooManyJoinToken  Refusal = "there are too many join tokens: delete some, or wait until they expire"
	ErrLevelFalls        Refusal = "the feature level of a cluster only rises"
)

// Refusals about restores.
const (
	ErrRestoreUnderWay Refusal = "another restore is being prepared; try again when that is done"
	ErrRestoreGone     Refusal = "the restore was given up, or another one took its place; nothing was changed"
	ErrOldGeneration   Refusal = "the backup is older than a restore that the cluster has been through since"
	ErrForeignBackup   Refusal = "the backup is of another cluster"
	ErrNewerBackup     Refusal = "the backup was made by a newer version than some nodes of this cluster run; upgrade them first"
	ErrOlderTombstones Refusal = "the tombstones are older than the backup"
	ErrNotRestored     Refusal = "the restore suspended no version of this key, or they were all enabled or given up since"
)

// Refusals about keys in devices.
const (
	ErrKeyClaimed          Refusal = "the device key already has an owner"
	ErrKeyInSoftware       Refusal = "the device key was also imported as a software key"
	ErrKeyOnDevice         Refusal = "the key is stored in a device"
	ErrLostDeviceKey       Refusal = "the name belongs to a lost device key"
	ErrDevicePeriod        Refusal = "a device key can't rotate automatically"
	ErrBadDeviceVersion    Refusal = "only an ECDSA or RSA key can be adopted from a device"
	ErrAdoptionNotApproved Refusal = "the adoption isn't approved"
)

// Refusals about approval rules and requests.
const (
	ErrApprovalRequired Refusal = "the approval has ended or is used up; ask for a new one"
	ErrBadApprovalRule  Refusal = "the approval rule is incomplete, or doesn't fit the key"
	ErrKeyHasRule       Refusal = "the key has an approval rule, so it can't be deleted or replaced, imported versions can't be added or trimmed, and lost versions can't be trimmed; remove the rule first"
	ErrMountHasRule     Refusal = "a key of this mount has an approval rule, so the mount can't be moved or disabled; remove the rule first"
	ErrApproversMount   Refusal = "an approval rule uses this auth method, so it can't be moved; switch the rule to another auth method first"
	ErrKeyHasCopy       Refusal = "the same private key was also imported under another name, where it could sign without approval; destroy that copy first"
	ErrCopyOfRuledKey   Refusal = "this private key belongs to a key that has an approval rule, so it can't be imported again"
	ErrRequestsByCaller Refusal = "you have 32 open requests for this key, which is the limit; cancel one first"
	ErrRequestsFull     Refusal = "the key has 256 open requests, which is the limit; deny or cancel one first"
	ErrRequestClosed    Refusal = "the request is no longer open; read it to see why"
	ErrApprovedTwice    Refusal = "you have already approved this request"
	ErrAccountApproved  Refusal = "your account at the identity provider (its sub claim) has already approved this request under another name; another person must approve"
	ErrFullyApproved    Refusal = "the request already has all the approvals that it needs"
	ErrOwnRequest       Refusal = "you can't approve your own request"
	ErrNotApprover      Refusal = "your login's user claim isn't among the key's approvers; names must match exactly, including case"
	ErrApproverLogin    Refusal = "approvers must log in with the auth method and the role that the key's approval rule names"
	ErrApproverTrust    Refusal = "the auth method or the role had different settings when you logged in than when the approval rule was written; log in again or, if the rule shows login_changed, have those settings restored"
)
