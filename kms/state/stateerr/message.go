package stateerr

// Error returns the message for users. It can change between releases, unlike the refusal's value, which is stored.
func (r Refusal) Error() string {
	if message, ok := messages[r]; ok {
		return message
	}
	return string(r)
}

// messages has the text for each refusal whose stored value doesn't explain it well.
var messages = map[Refusal]string{
	ErrEncryptionsSpent: "this key version can no longer encrypt; rotate the key",
	ErrBadMinimum: "minimum version out of range: min_decryption_version must not exceed the current version, " +
		"and min_encryption_version must be 0 or between those two",
	ErrBadTrim: "min_available_version out of range: it can't be lowered, " +
		"and must not exceed min_decryption_version or min_encryption_version",
	ErrOnceSpent:   "this request already succeeded, and the secret that it created can't be shown again",
	ErrBadTerm:     "another request rotated the barrier key at the same time; try again",
	ErrBadSeal:     "another request changed the seal at the same time; try again",
	ErrKeyBound:    "the key belongs to an issuer, so transit can't use it; sign tokens with jwt/sign",
	ErrTooEarly:    "the key version can't change state before its scheduled time",
	ErrBadLead:     "the rotation lead time must be at least twice jwks_max_age",
	ErrBadMove:     "the key version's current state doesn't allow this change",
	ErrIssuedSpent: "the single-use token has already been used",
	ErrCutOffAhead: "issued_before is in the future; omit it to revoke all tokens issued so far",
	ErrImportedKey: "the key was imported without allow_rotation; import its next version instead",
	ErrNotImported: "can't import a version because Signet generated this key or its latest version",
	ErrKIDBarred: "an earlier issuer with this URL used this kid, " +
		"so reusing it could make revoked tokens valid again; choose another kid",
	ErrIssOfOtherKind: "an ordinary and an outbound issuer cannot share an iss; choose another, because an issuer " +
		"of the other kind (possibly a deleted one) uses this iss or has unexpired tokens with it",
	ErrKeyOfOtherKind: "an ordinary and an outbound issuer cannot share a key, " +
		"and an issuer of the other kind has already used this one; use a new key",
	ErrKeyCompromised:   "this key was marked as compromised, possibly under another name; import a different key",
	ErrOvertaken:        "the leader changed during the request; nothing was written, so try again",
	ErrInconsistentTree: "the checkpoint is inconsistent with the cluster's previous checkpoint of this audit log",
	ErrStale:            "another request changed the same data at the same time; nothing was written, so try again",
	ErrApplicationInUse: "the application still has roles; delete them first " +
		"(moving a role to another application keeps its secret IDs valid, including leaked ones)",
	ErrRoleMissing:    "the role doesn't exist or doesn't use secret IDs",
	ErrSecretIDExists: "this secret ID is already registered",
	ErrRoleChanged:    "the role or its application changed during the login; log in again",
	ErrIssuerIsForeign: "a foreign issuer already has this name or iss; " +
		"choose another, or remove that issuer with 'signet issuer foreign delete'",
	ErrForeignName: "one of Signet's own issuers (possibly a deleted one) has this name; choose another",
	ErrForeignSubject: "the prefix in 'subject' overlaps with another foreign issuer's prefix, " +
		"so their users could not be told apart; choose another prefix",
	ErrWrappedFull:       "the cluster has too many wrapped responses; unwrap or revoke some, or let them expire",
	ErrMembershipChanged: "the cluster's membership changed during the request; try again",
	ErrLevelFalls:        "the cluster's feature level can't be lowered",
	ErrRestoreGone:       "the backup's upload is incomplete or was replaced; nothing was changed, so restore again",
	ErrOldGeneration:     "the backup was saved before the cluster's most recent restore",
	ErrForeignBackup:     "the backup belongs to another cluster",
	ErrNotRestored:       "nothing to enable: no version of this key is currently suspended by a restore",
	ErrApprovalRequired:  "the approval is no longer valid or has no signatures left; ask for a new one",

	ErrKeyClaimed: "this key was already adopted from a device, and a device key belongs to one key version " +
		"permanently, even after that version is destroyed; create a new key in the device",
	ErrKeyInSoftware: "the same private key was also imported as a software key, which could sign without the " +
		"device; destroy that version first, or create a new key in the device",
	ErrKeyOnDevice: "the key is stored in a device, so it can't get a software version; " +
		"create the next key in the device, and adopt it with --device and --device-key",
	ErrLostDeviceKey: "this name belongs to a device key that was lost in disaster recovery, so a software key can't " +
		"take it; adopt the key again with --device and --device-key, or choose another name",
	ErrBadDeviceVersion: "a key in a device must be an ECDSA, RSA, or Ed25519 key, and can't be derived",
	ErrDevicePeriod: "a key in a device can't rotate automatically, because Signet doesn't create keys there; " +
		"set the rotation period to 0",
	ErrAdoptionNotApproved: "the key has an approval rule, and no approved request names this device key's kid; " +
		"ask for approval with next_kid",
}
