package revocation

import "bytes"

// claimPrefix is the number of bytes at the start of a claim's ID that identify the claimed key. The remaining bytes
// identify its owner. Entries are sorted, so one search finds a key's claim without knowing the owner.
const claimPrefix = 10

// Claim returns the ID of the entry that reserves a public key for one owner.
func (k *Key) Claim(public []byte, owner string) ID {
	id := k.id(KindToken, 'd', string(public))
	ownerID := k.id(KindToken, 'o', string(id[:])+owner)
	copy(id[claimPrefix:], ownerID[claimPrefix:])
	return id
}

// Claimants reports whether t contains the given claim, and whether another owner has claimed the same key.
func (t *Table) Claimants(claim ID) (own, other bool) {
	page := t.page(&claim)
	if page == nil {
		return false, false
	}

	var lowest ID
	copy(lowest[:], claim[:claimPrefix])
	first, _ := page.find(&lowest)

	for i := first; i < page.len() && bytes.HasPrefix(page.entry(i), claim[:claimPrefix]); i++ {
		if ID(page.entry(i)) == claim {
			own = true
		} else {
			other = true
		}
	}
	return own, other
}
