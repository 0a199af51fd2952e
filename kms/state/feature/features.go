package feature

// Each constant is the level that introduced a feature. To find everything that belongs to a level, look for the uses
// of the constants in its group.

// Level 1
const (
	// Clusters introduced the member list, join tokens, and autopilot.
	Clusters uint64 = 1
	// SealMigration introduced the change between unseal key shares and auto-unseal.
	SealMigration uint64 = 1
	// Restores introduced the commands that restore a backup.
	Restores uint64 = 1
	// CommandCaller introduced Numbered.Caller, with which the state machine checks a command's caller again.
	CommandCaller uint64 = 1
)

// Level 2
const (
	// Basis introduced stored.Basis, with which a command detects a concurrent change.
	Basis uint64 = 2
	// PolicyIndex records the log index at which each policy was written, and introduced Numbered.Rights.
	PolicyIndex uint64 = 2
	// StoredAsWritten stores policies and roles, including a role's token type, exactly as the client sent them. At
	// lower levels, they are converted to a form that older nodes understand.
	StoredAsWritten uint64 = 2
	// ExhaustedTokens keeps a limited-use token for a while after its uses run out. Lower levels delete it
	// immediately, so it looks the same as a revoked token.
	ExhaustedTokens uint64 = 2
	// RoleDeletionStopsRenewals makes a role's tokens nonrenewable when the role is deleted.
	RoleDeletionStopsRenewals uint64 = 2
	// ApplicationDeletionRevokesJWTs revokes an application's JWTs when the application is deleted.
	ApplicationDeletionRevokesJWTs uint64 = 2
	// DatedRevocations introduced the field Dated of the commands that revoke JWTs.
	DatedRevocations uint64 = 2
	// RevocationsByURL keeps a new issuer's revocations under its URL.
	RevocationsByURL uint64 = 2
	// KeyBans keeps compromised keys and used kids from being imported again.
	KeyBans uint64 = 2
	// FormerTTL accounts for the tokens that a key signed before it was imported.
	FormerTTL uint64 = 2
	// MinDecryptionOfRecreatedKeys lets a recreated key's minimum decryption version be below its first version.
	MinDecryptionOfRecreatedKeys uint64 = 2
	// MountConfig introduced the command that configures a mount.
	MountConfig uint64 = 2
	// LargeRestores raised the size limit of a backup that is restored into a running cluster.
	LargeRestores uint64 = 2
	// MergedRestrictions refined how a restore merges blocked applications, suspended versions, the limits of
	// versions, and an issuer's signing version.
	MergedRestrictions uint64 = 2
	// TombstoneMarks adds an issuer's marks to the tombstones.
	TombstoneMarks uint64 = 2
	// SnapshotFormat5 introduced that snapshot format.
	SnapshotFormat5 uint64 = 2
)

// Level 3
const (
	// MountBasis lets a command's basis refer to a mount.
	MountBasis uint64 = 3
	// Fingerprints identifies a shared secret by its fingerprint.
	Fingerprints uint64 = 3
	// ImportedKeyRevocations keeps revocations for as long as an imported key's tokens may be valid.
	ImportedKeyRevocations uint64 = 3
	// ApplicationRevocationForAllIssuers also revokes an application's JWTs from destroyed and lost issuers.
	ApplicationRevocationForAllIssuers uint64 = 3
	// MergedPendingAndDroppedVersions makes a restore account for versions that were pending in the backup, or that
	// the backup had already dropped as compromised.
	MergedPendingAndDroppedVersions uint64 = 3
	// RepairsWhenLevelRises applies the newer rules for deleted roles and imported keys to existing records whenever
	// the level rises.
	RepairsWhenLevelRises uint64 = 3
)

// Level 4
const (
	// Rekey introduced the command that encrypts the keys again after a rekey.
	Rekey uint64 = 4
)

// Level 5
const (
	// OAuth introduced clients, grants, and refresh tokens. Their rules are in package grant.
	OAuth uint64 = 5
)

// Level 6
const (
	// Mounts introduced the commands that enable, move, and disable mounts.
	Mounts uint64 = 6
	// VaultTransit introduced the remaining features of Vault's transit engine: derived, restored, and public-only
	// keys, and certificates.
	VaultTransit uint64 = 6
	// MLDSAKeys introduced the ML-DSA key types.
	MLDSAKeys uint64 = 6
	// ResponseWrapping introduced wrapped responses, and the policy settings that limit their TTL.
	ResponseWrapping uint64 = 6
	// BatchTokens introduced tokens that aren't stored.
	BatchTokens uint64 = 6
	// AllCompromisedKeysBanned guarantees that every compromised key has a ban. A state from a lower level gets the
	// missing bans when its level rises, or when it is restored.
	AllCompromisedKeysBanned uint64 = 6
)

// Level 7
const (
	// MountCheck introduced Numbered.Mount, with which the state machine checks that a request's mount is unchanged.
	MountCheck uint64 = 7
	// ClientBasis introduced grant.Ref.ClientUpdated, with which a command detects that its client has changed.
	ClientBasis uint64 = 7
	// RotationBasis introduced the basis of a rotation, and the version number in a canceled rotation.
	RotationBasis uint64 = 7
	// SessionsEndWithToken removes console sessions with their token. Below this level, they become orphans, which
	// only requests reject; see Token.IsOrphanedSession.
	SessionsEndWithToken uint64 = 7
	// SessionIdempotency makes every node look for a console session's idempotency records among those of its token.
	SessionIdempotency uint64 = 7
	// LostKeys tells lost keys and versions from destroyed ones. Its tombstones identify each version and list the
	// mounts.
	LostKeys uint64 = 7
	// KeyRestoreProof makes RestoreKey check KeyBackup.Unproven itself.
	KeyRestoreProof uint64 = 7
	// WrappedShares gives each token a share of its owner's wrapped responses, and lets the responses of expired or
	// revoked tokens give way.
	WrappedShares uint64 = 7
	// ItemQuotas introduced rate limits that count items.
	ItemQuotas uint64 = 7
	// RejoinedMembers lets the member list record when a node took the place of a removed one.
	RejoinedMembers uint64 = 7
)

// Level 8
const (
	// AuditTrees introduced the hash trees over the audit logs.
	AuditTrees uint64 = 8
	// RevokeByPath revokes tokens by the path that issued them.
	RevokeByPath uint64 = 8
	// Departures records when a node was last removed.
	Departures uint64 = 8
)

// Level 9
const (
	// ExternalAuth introduced the auth methods jwt, oidc, kubernetes, and cert.
	ExternalAuth uint64 = 9
	// StandingJoinTokens introduced reusable join tokens, and the records of which nodes they may admit.
	StandingJoinTokens uint64 = 9
)

// Level 10. The fields that profile.Profile gained at this level have the number in a struct tag.
const (
	// OutboundIssuers introduced issuers of tokens for third-party APIs, which share no key or iss with other issuers.
	OutboundIssuers uint64 = 10
	// ForeignIssuers introduced the registration of external identity providers.
	ForeignIssuers uint64 = 10
	// AlgorithmPerVersion lets a rotation change an issuer's algorithm.
	AlgorithmPerVersion uint64 = 10
	// IDTokens introduced profiles for OpenID Connect, and the sid of a login.
	IDTokens uint64 = 10
	// DPoP binds a client's tokens to its key.
	DPoP uint64 = 10
	// LargeGrants raised the size limit of a grant's rights.
	LargeGrants uint64 = 10
	// VouchedRefresh introduced the refreshes that a client vouches for; see Client.Vouches.
	VouchedRefresh uint64 = 10
	// KeyLabels introduced a key's description, owner, and tags.
	KeyLabels uint64 = 10
)

// Level 11
const (
	// OpenPGP introduced OpenPGP certificates.
	OpenPGP uint64 = 11
	// Approvals introduced approval rules and requests.
	Approvals uint64 = 11
	// AuditRepairs records that a damaged audit log was repaired.
	AuditRepairs uint64 = 11
	// CreationsSkipBarrier lets the creation of a policy, role, or application finish before all nodes have applied
	// it. A node catches up before it relies on the absence of such a record.
	CreationsSkipBarrier uint64 = 11
	// UnprovenRenewals stops the renewal of tokens without a proof of their login when a role or a mount is
	// restricted.
	UnprovenRenewals uint64 = 11
	// JWKSPairIssuers gives each JWKS source of an auth method its own issuer.
	JWKSPairIssuers uint64 = 11
	// AudienceClaim lets a role or a foreign issuer name the claim that contains the audience.
	AudienceClaim uint64 = 11
	// OCSP introduced the OCSP settings of certificate roles.
	OCSP uint64 = 11
	// AliasMetadata introduced a role's alias metadata.
	AliasMetadata uint64 = 11
	// NonceWithoutPKCE lets an OAuth client use a nonce instead of PKCE.
	NonceWithoutPKCE uint64 = 11
	// EndSessionEndpoint introduced an issuer's logout page.
	EndSessionEndpoint uint64 = 11
	// OmittedSubAndAud lets a profile omit the claims sub and aud.
	OmittedSubAndAud uint64 = 11
	// EarlyActivation lets a version become active before its lead time is over.
	EarlyActivation uint64 = 11
	// VersionReplacement activates a transit key's pending version when its default version is compromised.
	VersionReplacement uint64 = 11
	// ManagedKeyLists introduced the mount settings allowed_managed_keys and delegated_auth_accessors.
	ManagedKeyLists uint64 = 11
	// MergedGraceOfMovedMounts makes a restore keep the longer grace period of a mount that was moved or deleted.
	MergedGraceOfMovedMounts uint64 = 11
)

// Level 12
const (
	// DeviceKeys introduced keys in an HSM, and the approval of their adoption.
	DeviceKeys uint64 = 12
	// JWTKID introduced the label that comes with an imported private key.
	JWTKID uint64 = 12
	// SecretSums stores a hash of each imported HMAC secret, with which Signet reports copies.
	SecretSums uint64 = 12
	// LatestIsSigning introduced the key setting latest_is_signing.
	LatestIsSigning uint64 = 12
	// ApprovalBinding binds an approval to the account and the token that requested it.
	ApprovalBinding uint64 = 12
	// ListedDigestsCount makes the signature of a listed digest count toward completing its approval request.
	ListedDigestsCount uint64 = 12
	// PolicyJSONComments accepts a comment before a JSON policy.
	PolicyJSONComments uint64 = 12
	// BatchTokenProofs adds the proof of its login to a batch token.
	BatchTokenProofs uint64 = 12
	// OmittedJWKSCA tells an omitted jwks_ca_pem from an empty one when jwks_pairs is read back.
	OmittedJWKSCA uint64 = 12
	// AuditRolesAndTraces adds the caller's role and trace to audit records, and to the audit queries between nodes.
	AuditRolesAndTraces uint64 = 12
)

// Level 13
const (
	// TimeAhead lets replicated time run ahead of the wall clock.
	TimeAhead uint64 = 13
	// TimeReset lets disaster recovery reset replicated time.
	TimeReset uint64 = 13
	// PublicJWKS introduced the public JWKS of a transit key.
	PublicJWKS uint64 = 13
	// DestroyedVersionLeaks lets a destroyed version be marked as compromised.
	DestroyedVersionLeaks uint64 = 13
	// Ed25519DeviceKeys introduced Ed25519 keys in a device.
	Ed25519DeviceKeys uint64 = 13
)

// Level 14
const (
	// PublicOIDCClients lets the oidc method log in without a client secret.
	PublicOIDCClients uint64 = 14
	// ForcedSubjects lets a profile force the claim sub.
	ForcedSubjects uint64 = 14
	// IdentityClaims lets a profile list further claims for ID tokens and UserInfo.
	IdentityClaims uint64 = 14
	// TimeHorizon accepts other systems' JWTs again once the wall clock has passed a wrong time.
	TimeHorizon uint64 = 14
	// MergedAuthMounts makes a restored profile's auth_mount follow an auth method that was moved.
	MergedAuthMounts uint64 = 14
	// MergedEarlyActivations retires a lost cluster's pending version instead of erasing it. A later backup can
	// still cancel that version, but can't make it the signing version.
	MergedEarlyActivations uint64 = 14
)
