package approval

import (
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// AllowsAdoption reports whether r, which may be nil, lets its key adopt the device key with the given kid. Without an
// approval, an administrator could put a key of their own behind the name that verifiers trust (invariant 13).
func (r *Request) AllowsAdoption(kid string, now int64) bool {
	return r.Approved(now) && r.NextKID != "" && r.NextKID == kid
}

// ForAdoption returns an approved request to adopt the device key with the given kid as the next version, or nil.
func (t *Table) ForAdoption(mount, key, kid string, now int64) *Request {
	for _, r := range t.Requests(mount, key) {
		if r.AllowsAdoption(kid, now) {
			return r
		}
	}
	return nil
}

// SpendOnAdoption closes the request with the given ID, if it allowed the adoption of v.
func (tx *Txn) SpendOnAdoption(v *keystate.KeyVersion, id string) {
	r := tx.Request(Ref{Mount: v.Mount, Key: v.Name, ID: id})
	if r.AllowsAdoption(v.KID, tx.keys.Time) {
		tx.close(r, wire.ApprovalApplied, nil)
	}
}
