package state

import (
	"reflect"

	"github.com/signet-kms/signet/kms/state/approval"
	"github.com/signet-kms/signet/kms/state/auditstate"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/grant"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Kind identifies a command type in the log. Numbers are never reused and never change meaning,
// because every later build must apply today's logs. A new command takes the next number and is not
// proposed until every member supports it.
type Kind uint16

// Command is one change to the state. It may also implement validator, replayer, onceRecorder and downgrader.
type Command = stored.Command

// validator is implemented by commands that can be checked without the state. Decode calls
// Validate, so a leader rejects a malformed command before it reaches the log.
type validator interface {
	Validate() error
}

// The command kinds. A new command needs a constant and a row in kinds.
const (
	KindGenesis             Kind = 1
	KindEpoch               Kind = 2
	KindTick                Kind = 3
	KindPutPolicy           Kind = 4
	KindDeletePolicy        Kind = 5
	KindCreateToken         Kind = 6
	KindRenewToken          Kind = 7
	KindRevokeToken         Kind = 8
	KindCreateKey           Kind = 9
	KindConfigKey           Kind = 10
	KindRotateKey           Kind = 11
	KindDeleteKey           Kind = 12
	KindReserveEncryptions  Kind = 13
	KindDestroyKey          Kind = 14
	KindUndeleteKey         Kind = 15
	KindTrimKey             Kind = 16
	KindUseToken            Kind = 17
	KindPutTokenRole        Kind = 18
	KindDeleteTokenRole     Kind = 19
	KindPutQuota            Kind = 20
	KindDeleteQuota         Kind = 21
	KindRotateTerm          Kind = 22
	KindConfigRotation      Kind = 23
	KindCreateIssuer        Kind = 24
	KindConfigIssuer        Kind = 25
	KindDeleteIssuer        Kind = 26
	KindPutProfile          Kind = 27
	KindDeleteProfile       Kind = 28
	KindRotateIssuer        Kind = 29
	KindActivateIssuer      Kind = 30
	KindCancelRotation      Kind = 31
	KindUnpublishVersion    Kind = 32
	KindCompromiseVersion   Kind = 33
	KindPutApplication      Kind = 34
	KindSetApplicationState Kind = 35
	KindDeleteApplication   Kind = 36
	KindPutAppRole          Kind = 37
	KindDeleteAppRole       Kind = 38
	KindCreateSecretID      Kind = 39
	KindDeleteSecretID      Kind = 40
	KindLoginAppRole        Kind = 41
	KindUseSecretID         Kind = 42
	KindRevokeIssued        Kind = 43
	KindSpendIssued         Kind = 44
	KindSetVersionState     Kind = 45
	KindActivateVersion     Kind = 46
	KindUndeleteIssuer      Kind = 47
	KindPutWrappingKey      Kind = 48
	KindSetMembership       Kind = 51
	KindCreateJoinToken     Kind = 52
	KindDeleteJoinToken     Kind = 53
	KindSetAutopilot        Kind = 56
	KindMigrateSeal         Kind = 57
	KindAbortRestore        Kind = 58
	KindEnableRestored      Kind = 59
	KindSetClusterLevel     Kind = 60
	KindStageRestore        Kind = 61
	KindCommitRestore       Kind = 62
	KindConfigMount         Kind = 63
	KindResealKeys          Kind = 64
	KindPutClient           Kind = 65
	KindDeleteClient        Kind = 66
	KindAddConsent          Kind = 67
	KindReplaceGrant        Kind = 68
	KindTurnRefresh         Kind = 69
	KindRestoreKey          Kind = 70
	KindAmendVersion        Kind = 71
	KindPutWrapped          Kind = 72
	KindTakeWrapped         Kind = 73
	KindRevokeWrapped       Kind = 74
	KindLoginBatch          Kind = 75
	KindPutMount            Kind = 76
	KindMoveMount           Kind = 77
	KindDeleteMount         Kind = 78
	KindRevokeWrappedOwner  Kind = 79
	KindRevokePath          Kind = 80
	KindBeginTree           Kind = 81
	KindCheckpoint          Kind = 82
	KindAddFindings         Kind = 83
	KindAcknowledge         Kind = 84
	KindPutExternalConfig   Kind = 85
	KindPutExternalRole     Kind = 86
	KindDeleteExternalRole  Kind = 87
	KindLoginExternal       Kind = 88
	KindRegisterVersion     Kind = 95
	KindPutForeign          Kind = 90
	KindDeleteForeign       Kind = 91
	KindPutOpenPGP          Kind = 96
	KindSetApprovalRule     Kind = 97
	KindCreateApproval      Kind = 98
	KindVoteOnApproval      Kind = 99
	KindCancelApproval      Kind = 100
	KindUseApproval         Kind = 101
)

// kindInfo describes one kind of command.
type kindInfo struct {
	new     func() Command // returns an empty command to decode into
	level   uint64         // the feature level that introduced the command
	barrier bool           // the response waits until no node can serve older state; see BarrierClass
}

const withBarrier, noBarrier = true, false

// kinds is indexed by Kind. Unassigned numbers have a zero row.
var kinds = [...]kindInfo{
	KindGenesis:             {empty[Genesis], 0, noBarrier},
	KindEpoch:               {empty[clusterstate.Epoch], 0, noBarrier},
	KindTick:                {empty[clusterstate.Tick], 0, noBarrier},
	KindPutPolicy:           {empty[authstate.PutPolicy], 0, withBarrier},
	KindDeletePolicy:        {empty[authstate.DeletePolicy], 0, withBarrier},
	KindCreateToken:         {empty[authstate.CreateToken], 0, noBarrier},
	KindRenewToken:          {empty[authstate.RenewToken], 0, noBarrier},
	KindRevokeToken:         {empty[authstate.RevokeToken], 0, withBarrier},
	KindCreateKey:           {empty[keystate.CreateKey], 0, noBarrier},
	KindConfigKey:           {empty[keystate.ConfigKey], 0, withBarrier},
	KindRotateKey:           {empty[keystate.RotateKey], 0, withBarrier},
	KindDeleteKey:           {empty[keystate.DeleteKey], 0, withBarrier},
	KindReserveEncryptions:  {empty[keystate.ReserveEncryptions], 0, noBarrier},
	KindDestroyKey:          {empty[DestroyKey], 0, withBarrier},
	KindUndeleteKey:         {empty[keystate.UndeleteKey], 0, noBarrier},
	KindTrimKey:             {empty[keystate.TrimKey], 0, withBarrier},
	KindUseToken:            {empty[authstate.UseToken], 0, noBarrier},
	KindPutTokenRole:        {empty[authstate.PutTokenRole], 0, withBarrier},
	KindDeleteTokenRole:     {empty[authstate.DeleteTokenRole], 0, withBarrier},
	KindPutQuota:            {empty[authstate.PutQuota], 0, noBarrier},
	KindDeleteQuota:         {empty[authstate.DeleteQuota], 0, noBarrier},
	KindRotateTerm:          {empty[clusterstate.RotateTerm], 0, noBarrier},
	KindConfigRotation:      {empty[clusterstate.ConfigRotation], 0, noBarrier},
	KindCreateIssuer:        {empty[issuerstate.CreateIssuer], 0, noBarrier},
	KindConfigIssuer:        {empty[issuerstate.ConfigIssuer], 0, withBarrier},
	KindDeleteIssuer:        {empty[issuerstate.DeleteIssuer], 0, withBarrier},
	KindPutProfile:          {empty[issuerstate.PutProfile], 0, withBarrier},
	KindDeleteProfile:       {empty[issuerstate.DeleteProfile], 0, withBarrier},
	KindRotateIssuer:        {empty[issuerstate.RotateIssuer], 0, withBarrier},
	KindActivateIssuer:      {empty[issuerstate.ActivateIssuer], 0, withBarrier},
	KindCancelRotation:      {empty[issuerstate.CancelRotation], 0, withBarrier},
	KindUnpublishVersion:    {empty[issuerstate.UnpublishVersion], 0, withBarrier},
	KindCompromiseVersion:   {empty[issuerstate.CompromiseVersion], 0, withBarrier},
	KindPutApplication:      {empty[authstate.PutApplication], 0, withBarrier},
	KindSetApplicationState: {empty[authstate.SetApplicationState], 0, withBarrier},
	KindDeleteApplication:   {empty[DeleteApplication], 0, withBarrier},
	KindPutAppRole:          {empty[authstate.PutAppRole], 0, withBarrier},
	KindDeleteAppRole:       {empty[authstate.DeleteAppRole], 0, withBarrier},
	KindCreateSecretID:      {empty[authstate.CreateSecretID], 0, noBarrier},
	KindDeleteSecretID:      {empty[authstate.DeleteSecretID], 0, withBarrier},
	KindLoginAppRole:        {empty[authstate.LoginAppRole], 0, noBarrier},
	KindUseSecretID:         {empty[authstate.UseSecretID], 0, noBarrier},
	KindRevokeIssued:        {empty[issuerstate.RevokeIssued], 0, withBarrier},
	KindSpendIssued:         {empty[issuerstate.SpendIssued], 0, withBarrier},
	KindSetVersionState:     {empty[SetVersionState], 0, withBarrier},
	KindActivateVersion:     {empty[keystate.ActivateVersion], 0, withBarrier},
	KindUndeleteIssuer:      {empty[issuerstate.UndeleteIssuer], 0, noBarrier},
	KindPutWrappingKey:      {empty[keystate.PutWrappingKey], 0, noBarrier},
	KindSetMembership:       {empty[clusterstate.SetMembership], feature.Clusters, withBarrier},
	KindCreateJoinToken:     {empty[clusterstate.CreateJoinToken], feature.Clusters, noBarrier},
	KindDeleteJoinToken:     {empty[clusterstate.DeleteJoinToken], feature.Clusters, withBarrier},
	KindSetAutopilot:        {empty[clusterstate.SetAutopilot], feature.Clusters, noBarrier},
	KindMigrateSeal:         {empty[clusterstate.MigrateSeal], feature.SealMigration, noBarrier},
	KindAbortRestore:        {empty[clusterstate.AbortRestore], feature.Restores, noBarrier},
	KindEnableRestored:      {empty[EnableRestored], feature.Restores, withBarrier},
	KindSetClusterLevel:     {empty[SetClusterLevel], 0, noBarrier}, // every build that supports clusters knows this command
	KindStageRestore:        {empty[clusterstate.StageRestore], feature.Restores, noBarrier},
	KindCommitRestore:       {empty[CommitRestore], feature.Restores, withBarrier},
	KindConfigMount:         {empty[ConfigMount], feature.MountConfig, noBarrier},
	KindResealKeys:          {empty[keystate.ResealKeys], feature.Rekey, noBarrier},
	KindPutClient:           {empty[PutClient], feature.OAuth, withBarrier},
	KindDeleteClient:        {empty[DeleteClient], feature.OAuth, withBarrier},
	KindAddConsent:          {empty[AddConsent], feature.OAuth, noBarrier},
	KindReplaceGrant:        {empty[ReplaceGrant], feature.OAuth, withBarrier},
	KindTurnRefresh:         {empty[TurnRefresh], feature.OAuth, noBarrier}, // but see NeedsBarrier
	KindRestoreKey:          {empty[keystate.RestoreKey], feature.VaultTransit, withBarrier},
	KindAmendVersion:        {empty[keystate.AmendVersion], feature.VaultTransit, withBarrier},
	KindPutWrapped:          {empty[PutWrapped], feature.ResponseWrapping, noBarrier},
	KindTakeWrapped:         {empty[TakeWrapped], feature.ResponseWrapping, noBarrier},
	KindRevokeWrapped:       {empty[RevokeWrapped], feature.ResponseWrapping, withBarrier},
	KindLoginBatch:          {empty[authstate.LoginBatch], feature.BatchTokens, noBarrier},
	KindPutMount:            {empty[PutMount], feature.Mounts, withBarrier},
	KindMoveMount:           {empty[MoveMount], feature.Mounts, withBarrier},
	KindDeleteMount:         {empty[DeleteMount], feature.Mounts, withBarrier},
	KindRevokeWrappedOwner:  {empty[RevokeWrappedOwner], feature.WrappedShares, withBarrier},
	KindRevokePath:          {empty[RevokePath], feature.RevokeByPath, withBarrier},
	KindBeginTree:           {empty[auditstate.BeginTree], feature.AuditTrees, noBarrier},
	KindCheckpoint:          {empty[auditstate.Checkpoint], feature.AuditTrees, noBarrier},
	KindAddFindings:         {empty[auditstate.AddFindings], feature.AuditTrees, noBarrier},
	KindAcknowledge:         {empty[auditstate.Acknowledge], feature.AuditTrees, noBarrier},
	KindPutExternalConfig:   {empty[authstate.PutExternalConfig], feature.ExternalAuth, withBarrier},
	KindPutExternalRole:     {empty[authstate.PutExternalRole], feature.ExternalAuth, withBarrier},
	KindDeleteExternalRole:  {empty[authstate.DeleteExternalRole], feature.ExternalAuth, withBarrier},
	KindLoginExternal:       {empty[authstate.LoginExternal], feature.ExternalAuth, noBarrier},
	KindRegisterVersion:     {empty[issuerstate.RegisterVersion], feature.OutboundIssuers, withBarrier},
	KindPutForeign:          {empty[issuerstate.PutForeign], feature.ForeignIssuers, withBarrier},
	KindDeleteForeign:       {empty[issuerstate.DeleteForeign], feature.ForeignIssuers, withBarrier},
	KindPutOpenPGP:          {empty[keystate.PutOpenPGP], feature.OpenPGP, withBarrier},
	KindSetApprovalRule:     {empty[approval.SetRule], feature.Approvals, withBarrier},
	KindCreateApproval:      {empty[approval.Create], feature.Approvals, noBarrier},
	KindVoteOnApproval:      {empty[approval.Vote], feature.Approvals, withBarrier},
	KindCancelApproval:      {empty[approval.Cancel], feature.Approvals, withBarrier},
	KindUseApproval:         {empty[approval.Use], feature.Approvals, noBarrier},
}

// kindByType is the inverse of kinds.
var kindByType = func() map[reflect.Type]Kind {
	byType := map[reflect.Type]Kind{}
	for k, info := range kinds {
		if info.new != nil {
			byType[reflect.TypeOf(info.new())] = Kind(k)
		}
	}
	return byType
}()

// KindOf returns the kind of c. A type of another package that embeds a command must have an Unwrap
// method. KindOf panics otherwise, because a wrong kind would skip the revocation barrier.
func KindOf(c Command) Kind {
	if k, ok := kindByType[reflect.TypeOf(c)]; ok {
		return k
	}
	return KindOf(c.(interface{ Unwrap() Command }).Unwrap())
}

func empty[T any, P interface {
	*T
	Command
}]() Command {
	return P(new(T))
}

// newCommand returns an empty command of kind k, and whether this build knows k.
func newCommand(k Kind) (Command, bool) {
	if int(k) >= len(kinds) || kinds[k].new == nil {
		return nil, false
	}
	return kinds[k].new(), true
}

// BarrierClass reports whether commands of kind k need the revocation barrier, because they can
// withdraw a key, permission, token or member. A request for such a command returns only once no
// node can still serve from an earlier state, unless the command turns out to satisfy OnlyAdds.
func BarrierClass(k Kind) bool { return int(k) < len(kinds) && kinds[k].barrier }

// NeedsBarrier is BarrierClass for an applied command. It also covers a turn that ended its family.
func NeedsBarrier(c Command, result any) bool {
	if again, ok := result.(Replay); ok {
		result = again.Result
	}
	return BarrierClass(KindOf(c)) || grant.Ends(result)
}

// SingleRecordID returns the ID of the key or token for a command that writes only that record and whose response shows no
// other, and "" for any other command. Commands with different IDs may be published as one state.
func SingleRecordID(c Command) string {
	switch c := c.(type) {
	case *keystate.RotateKey:
		return c.Version.ID()
	case *keystate.ReserveEncryptions:
		return c.Mount + "/" + c.Name
	case *authstate.CreateToken:
		return c.Token.Accessor
	}
	return ""
}

// The commands that span subjects.

func (*DeleteApplication) IsCommand()  {}
func (*Genesis) IsCommand()            {}
func (*SetClusterLevel) IsCommand()    {}
func (*PutClient) IsCommand()          {}
func (*DeleteClient) IsCommand()       {}
func (*AddConsent) IsCommand()         {}
func (*ReplaceGrant) IsCommand()       {}
func (*TurnRefresh) IsCommand()        {}
func (*DestroyKey) IsCommand()         {}
func (*SetVersionState) IsCommand()    {}
func (*EnableRestored) IsCommand()     {}
func (*ConfigMount) IsCommand()        {}
func (*PutMount) IsCommand()           {}
func (*MoveMount) IsCommand()          {}
func (*DeleteMount) IsCommand()        {}
func (*PutWrapped) IsCommand()         {}
func (*TakeWrapped) IsCommand()        {}
func (*RevokeWrappedOwner) IsCommand() {}
func (*RevokePath) IsCommand()         {}
func (*CommitRestore) IsCommand()      {}
