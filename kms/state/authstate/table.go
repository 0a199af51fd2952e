package authstate

import (
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// Table holds the credentials, and the definitions that decide what they may do. It is immutable, except to a Txn.
type Table struct {
	PolicyTree    *btree.Tree[*Policy]    // name → policy
	TokenRoleTree *btree.Tree[*TokenRole] // name → token role
	QuotaTree     *btree.Tree[*Quota]     // name → rate limit

	TokenTree        *btree.Tree[*Token]   // hash → token
	AccessorIndex    *btree.Tree[[]byte]   // accessor → hash, for accessors that do not embed the hash
	TokenExpiryIndex *btree.Tree[struct{}] // expiring tokens, keyed by expiry time and hash
	TokenGroupIndex  *btree.Tree[[]uint32] // the tokens of each role, application, and parent; see group

	ApplicationTree   *btree.Tree[*Application] // name → application
	AppRoleTree       *btree.Tree[*AppRole]     // stored name → role
	RoleIDIndex       *btree.Tree[string]       // role id → stored name of the role
	SecretIDTree      *btree.Tree[*SecretID]    // (role name, secret ID hash) → secret ID
	SecretExpiryIndex *btree.Tree[struct{}]     // secret IDs, ordered by expiry time

	ExternalRoleTree   *btree.Tree[*ExternalRole]   // stored name → role
	ExternalConfigTree *btree.Tree[*ExternalConfig] // UUID of a mount → its settings
}

// NewTable returns an empty table.
func NewTable() Table {
	return Table{
		btree.New[*Policy](), btree.New[*TokenRole](), btree.New[*Quota](),
		btree.New[*Token](), btree.New[[]byte](), btree.New[struct{}](), btree.New[[]uint32](),
		btree.New[*Application](), btree.New[*AppRole](), btree.New[string](), btree.New[*SecretID](), btree.New[struct{}](),
		btree.New[*ExternalRole](), btree.New[*ExternalConfig](),
	}
}

// Txn changes a Table, and has its lookups.
type Txn struct {
	*clusterstate.Txn
	*Table
	Mounts *mounts.Table

	policies *btree.Txn[*Policy]
	roles    *btree.Txn[*TokenRole]
	quotas   *btree.Txn[*Quota]

	tokens        *btree.Txn[*Token]
	accessors     *btree.Txn[[]byte]
	tokenExpiries *btree.Txn[struct{}]
	tokenGroups   *btree.Txn[[]uint32]

	applications   *btree.Txn[*Application]
	approles       *btree.Txn[*AppRole]
	roleIDs        *btree.Txn[string]
	secretIDs      *btree.Txn[*SecretID]
	secretExpiries *btree.Txn[struct{}]

	externalRoles   *btree.Txn[*ExternalRole]
	externalConfigs *btree.Txn[*ExternalConfig]
}

// Edit returns a Txn that changes s as part of b.
func Edit(b *btree.Batch, s *Table, cluster *clusterstate.Txn, m *mounts.Table) *Txn {
	return &Txn{
		cluster, s, m,
		btree.Edit(b, &s.PolicyTree), btree.Edit(b, &s.TokenRoleTree), btree.Edit(b, &s.QuotaTree),
		btree.Edit(b, &s.TokenTree), btree.Edit(b, &s.AccessorIndex), btree.Edit(b, &s.TokenExpiryIndex),
		btree.Edit(b, &s.TokenGroupIndex),
		btree.Edit(b, &s.ApplicationTree), btree.Edit(b, &s.AppRoleTree), btree.Edit(b, &s.RoleIDIndex), btree.Edit(b, &s.SecretIDTree), btree.Edit(b, &s.SecretExpiryIndex),
		btree.Edit(b, &s.ExternalRoleTree), btree.Edit(b, &s.ExternalConfigTree),
	}
}

// Genesis stores a new cluster's default policy and root token.
func (tx *Txn) Genesis(policy Policy, root Token) error {
	tx.policies.Insert([]byte(policy.Name), &policy)
	return tx.InsertToken(root)
}

// ExpireBatch limits how many expired secret IDs, and tokens (each with its descendants), one command removes.
const ExpireBatch = 1000

// Expire removes the tokens and secret IDs that have expired by replicated time.
func (tx *Txn) Expire() {
	tx.expireTokens()
	tx.expireSecretIDs()
}

// The commands of this subject.

func (*PutPolicy) IsCommand()           {}
func (*DeletePolicy) IsCommand()        {}
func (*PutTokenRole) IsCommand()        {}
func (*DeleteTokenRole) IsCommand()     {}
func (*PutQuota) IsCommand()            {}
func (*DeleteQuota) IsCommand()         {}
func (*PutApplication) IsCommand()      {}
func (*SetApplicationState) IsCommand() {}
func (*PutAppRole) IsCommand()          {}
func (*DeleteAppRole) IsCommand()       {}
func (*CreateSecretID) IsCommand()      {}
func (*DeleteSecretID) IsCommand()      {}
func (*LoginAppRole) IsCommand()        {}
func (*UseSecretID) IsCommand()         {}
func (*LoginBatch) IsCommand()          {}
func (*PutExternalConfig) IsCommand()   {}
func (*PutExternalRole) IsCommand()     {}
func (*DeleteExternalRole) IsCommand()  {}
func (*LoginExternal) IsCommand()       {}
func (*CreateToken) IsCommand()         {}
func (*RenewToken) IsCommand()          {}
func (*UseToken) IsCommand()            {}
func (*RevokeToken) IsCommand()         {}
