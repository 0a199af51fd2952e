package state

import (
	"github.com/signet-kms/signet/kms/state/approval"
	"github.com/signet-kms/signet/kms/state/auditstate"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/dedup"
	"github.com/signet-kms/signet/kms/state/grant"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/revocation"
	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/kms/state/wrapped"
)

// State is the replicated state at one log index. It is immutable, so readers need no lock. The
// lookups of the embedded tables are its own.
type State struct {
	ClusterTable
	KeyTable
	IssuerTable
	AuthTable

	mounts      mounts.Table
	revocations *revocation.Table // JWTs that were revoked, and single-use JWTs that were used
	Grants      grant.Table       // OAuth clients, and what users allowed them
	Wrapped     wrapped.Table     // responses that wait for their wrapping token
	Trees       auditstate.Table  // hash trees over the audit logs
	Dedup       dedup.Store       // outcomes of recent proposals and idempotent requests
	Approvals   approval.Table    // approval rules of signing keys, and their requests
}

// The tables that State embeds.
type (
	ClusterTable = clusterstate.Table
	KeyTable     = keystate.Table
	IssuerTable  = issuerstate.Table
	AuthTable    = authstate.Table
)

// New returns the empty state of a cluster that has not been initialized.
func New() *State {
	return &State{
		ClusterTable{Term: 1}, keystate.NewTable(), issuerstate.NewTable(), authstate.NewTable(),
		mounts.NewTable(), revocation.NewTable(), grant.NewTable(), wrapped.NewTable(), auditstate.NewTable(), dedup.New(),
		approval.NewTable(),
	}
}

// LastChange returns the last index at which more happened than a checkpoint of an audit log.
func (s *State) LastChange() uint64 { return s.Trees.LastChange(s.Index) }

// NextExpiry returns when the next token, secret ID, grant, wrapped response or revocation entry
// expires, in Unix nanoseconds, or 0 if none will.
func (s *State) NextExpiry() (next int64) {
	consider := func(at int64, ok bool) {
		if ok && (next == 0 || at < next) {
			next = at
		}
	}
	consider(stored.FirstTime(s.TokenExpiryIndex))
	consider(stored.FirstTime(s.SecretExpiryIndex))
	consider(s.Grants.NextRemoval())
	consider(s.Wrapped.NextExpiry())
	consider(s.revocations.NextExpiry())
	return next
}

// Counts returns record counts for metrics.
func (s *State) Counts() (keys, versions, tokens, policies int) {
	return s.KeyTree.Len(), s.VersionTree.Len(), s.TokenTree.Len(), s.PolicyTree.Len()
}
