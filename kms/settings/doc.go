// Package settings reads the facts that a request or response type declares about its fields. The OpenAPI document,
// apply, the CLI's write commands, the console's forms, and the audit records of changes all get them from here.
//
// It enforces nothing. Services validate their own input. Some take their defaults from the tags, and a test
// compares the defaults of the others with them.
//
// # Tags
//
//	Rate Float  `json:"rate,omitzero" api:"required" widens:"up"`                 // Requests per interval.
//	Per  String `json:"per,omitzero" default:"source" enum:"source token application"` // How requests are grouped.
//
// The default tag is the constant that the server uses for an absent field, written as a user would write it: "5m",
// "true", or "8192". The items of a list are separated by spaces. Leave the tag out if the default is zero or depends
// on something else, and explain it in the comment. For an object that is updated in place, it is the initial value.
// The tests in test/e2e/declarations compare the default and enum tags with a running server.
//
// The enum tag lists the allowed values of a string, or of a list's items, separated by spaces.
//
// The api tag has any of these words:
//
//	required  The request fails without the field. For an object that is updated in place, creation fails.
//	compat    The field exists only for Vault's clients. It is an older name, is ignored, or accepts only one value.
//	fixed     The setting can't change after the object is created.
//	zero      An explicit 0, "", or [] is a value of its own. Otherwise it means the same as an absent field.
//	hmac      The audit log contains only an HMAC of the value, or of each value of a map. A wire.Secret needs no tag.
//
// The widens tag says which changes may allow more than before. Without the tag, [Field.Widened] counts every
// change as widening. Defaults are filled in before values are compared. The tag starts with one of these rules:
//
//	never   No change widens access.
//	up      A larger number, or a later value of the enum, widens access.
//	down    A smaller number, or an earlier value of the enum, does.
//	on      Changing false to true does.
//	off     Changing true to false does.
//	add     A new item in the list does.
//	remove  Removing an item from the list does.
//	order   Any change to the list does, except for removing items from its end.
//	change  Any change does. This rule is useful only with unset=any.
//
// By default, an unset value is compared as 0 or as an empty list. A second word can give it another meaning:
//
//	unset=any    Unset means no limit. Clearing the setting widens access, and setting it doesn't.
//	unset=other  Unset means something that can't be compared. Both clearing and setting it widen access.
//
// For example, a maximum lifetime for which 0 means unlimited has widens:"up unset=any", and a list of allowed
// addresses that allows every address when it is empty has widens:"add unset=any".
//
// On a login role, the second word also makes a field a binding, which is a condition that a login must meet. Signet
// warns when a binding is loosened, and may stop renewals when one is tightened. A field without that word gets
// neither, so TestEveryRoleFieldIsABindingOrExempt in kms/auth/authtest fails until you classify a new field.
//
// # Descriptions
//
// The description of a field or type is the first paragraph of its comment, so notes for Go programmers belong in a
// second paragraph. Each field needs its own comment, above it or at the end of its line. Write for someone who reads
// only JSON, put literal values in backquotes, and don't repeat what the tags say. A leading Go name is dropped along
// with a following "is" or "are", the first word is capitalized, and a final period is added.
//
// scripts/generate copies the comments to descriptions.txt. It covers every exported type in client/wire, every struct
// with a json tag below api, and any other type whose comment has the line "//settings:describe".
package settings
