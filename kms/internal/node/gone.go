package node

// WarnIfGone warns that a deletion found no record of the given kind. The deletion still succeeds, and
// without a response body, because scripts and Vault's clients delete twice.
func (c *Call) WarnIfGone(gone bool, kind string) {
	if gone {
		c.WarnMinor("nothing was deleted: no " + kind + " has this name")
	}
}
