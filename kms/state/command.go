package state

import (
	"reflect"

	"github.com/signet-kms/signet/kms/state/grant"
)

// Kind identifies a command type in the log. Numbers are never reused and never change meaning,
// because every later build must apply today's logs. A new command takes the next number and is not
// proposed until every member supports it.
type Kind uint16

// Command is one change to the state.
//
// Fields are never renamed, retyped or removed. A new field needs a new codec name and "omitempty", so that old
// encodings stay canonical. Its zero value must keep the old behaviour. It also needs a feature level, because older
// members stop when they meet an unknown field; see LevelOf.
//
// A command may also implement validator, replayer, onceRecorder and downgrader.
type Command interface {
	apply(tx *txn) error
}

// validator is implemented by commands that can be checked without the state. Decode calls
// validate, so a leader rejects a malformed command before it reaches the log.
type validator interface {
	validate() error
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
	KindEpoch:               {empty[Epoch], 0, noBarrier},
	KindTick:                {empty[Tick], 0, noBarrier},
	KindPutPolicy:           {empty[PutPolicy], 0, withBarrier},
	KindDeletePolicy:        {empty[DeletePolicy], 0, withBarrier},
	KindCreateToken:         {empty[CreateToken], 0, noBarrier},
	KindRenewToken:          {empty[RenewToken], 0, noBarrier},
	KindRevokeToken:         {empty[RevokeToken], 0, withBarrier},
	KindCreateKey:           {empty[CreateKey], 0, noBarrier},
	KindConfigKey:           {empty[ConfigKey], 0, withBarrier},
	KindRotateKey:           {empty[RotateKey], 0, withBarrier},
	KindDeleteKey:           {empty[DeleteKey], 0, withBarrier},
	KindReserveEncryptions:  {empty[ReserveEncryptions], 0, noBarrier},
	KindDestroyKey:          {empty[DestroyKey], 0, withBarrier},
	KindUndeleteKey:         {empty[UndeleteKey], 0, noBarrier},
	KindTrimKey:             {empty[TrimKey], 0, withBarrier},
	KindUseToken:            {empty[UseToken], 0, noBarrier},
	KindPutTokenRole:        {empty[PutTokenRole], 0, withBarrier},
	KindDeleteTokenRole:     {empty[DeleteTokenRole], 0, withBarrier},
	KindPutQuota:            {empty[PutQuota], 0, noBarrier},
	KindDeleteQuota:         {empty[DeleteQuota], 0, noBarrier},
	KindRotateTerm:          {empty[RotateTerm], 0, noBarrier},
	KindConfigRotation:      {empty[ConfigRotation], 0, noBarrier},
	KindCreateIssuer:        {empty[CreateIssuer], 0, noBarrier},
	KindConfigIssuer:        {empty[ConfigIssuer], 0, withBarrier},
	KindDeleteIssuer:        {empty[DeleteIssuer], 0, withBarrier},
	KindPutProfile:          {empty[PutProfile], 0, withBarrier},
	KindDeleteProfile:       {empty[DeleteProfile], 0, withBarrier},
	KindRotateIssuer:        {empty[RotateIssuer], 0, withBarrier},
	KindActivateIssuer:      {empty[ActivateIssuer], 0, withBarrier},
	KindCancelRotation:      {empty[CancelRotation], 0, withBarrier},
	KindUnpublishVersion:    {empty[UnpublishVersion], 0, withBarrier},
	KindCompromiseVersion:   {empty[CompromiseVersion], 0, withBarrier},
	KindPutApplication:      {empty[PutApplication], 0, withBarrier},
	KindSetApplicationState: {empty[SetApplicationState], 0, withBarrier},
	KindDeleteApplication:   {empty[DeleteApplication], 0, withBarrier},
	KindPutAppRole:          {empty[PutAppRole], 0, withBarrier},
	KindDeleteAppRole:       {empty[DeleteAppRole], 0, withBarrier},
	KindCreateSecretID:      {empty[CreateSecretID], 0, noBarrier},
	KindDeleteSecretID:      {empty[DeleteSecretID], 0, withBarrier},
	KindLoginAppRole:        {empty[LoginAppRole], 0, noBarrier},
	KindUseSecretID:         {empty[UseSecretID], 0, noBarrier},
	KindRevokeIssued:        {empty[RevokeIssued], 0, withBarrier},
	KindSpendIssued:         {empty[SpendIssued], 0, withBarrier},
	KindSetVersionState:     {empty[SetVersionState], 0, withBarrier},
	KindActivateVersion:     {empty[ActivateVersion], 0, withBarrier},
	KindUndeleteIssuer:      {empty[UndeleteIssuer], 0, noBarrier},
	KindPutWrappingKey:      {empty[PutWrappingKey], 0, noBarrier},
	KindSetMembership:       {empty[SetMembership], 1, withBarrier},
	KindCreateJoinToken:     {empty[CreateJoinToken], 1, noBarrier},
	KindDeleteJoinToken:     {empty[DeleteJoinToken], 1, withBarrier},
	KindSetAutopilot:        {empty[SetAutopilot], 1, noBarrier},
	KindMigrateSeal:         {empty[MigrateSeal], 1, noBarrier},
	KindAbortRestore:        {empty[AbortRestore], 1, noBarrier},
	KindEnableRestored:      {empty[EnableRestored], 1, withBarrier},
	KindSetClusterLevel:     {empty[SetClusterLevel], 0, noBarrier}, // every build that supports clusters knows this command
	KindStageRestore:        {empty[StageRestore], 1, noBarrier},
	KindCommitRestore:       {empty[CommitRestore], 1, withBarrier},
	KindConfigMount:         {empty[ConfigMount], 2, noBarrier},
	KindResealKeys:          {empty[ResealKeys], 4, noBarrier},
	KindPutClient:           {empty[PutClient], 5, withBarrier},
	KindDeleteClient:        {empty[DeleteClient], 5, withBarrier},
	KindAddConsent:          {empty[AddConsent], 5, noBarrier},
	KindReplaceGrant:        {empty[ReplaceGrant], 5, withBarrier},
	KindTurnRefresh:         {empty[TurnRefresh], 5, noBarrier}, // but see NeedsBarrier
	KindRestoreKey:          {empty[RestoreKey], VaultLevel, withBarrier},
	KindAmendVersion:        {empty[AmendVersion], VaultLevel, withBarrier},
	KindPutWrapped:          {empty[PutWrapped], VaultLevel, noBarrier},
	KindTakeWrapped:         {empty[TakeWrapped], VaultLevel, noBarrier},
	KindRevokeWrapped:       {empty[RevokeWrapped], VaultLevel, withBarrier},
	KindLoginBatch:          {empty[LoginBatch], VaultLevel, noBarrier},
	KindPutMount:            {empty[PutMount], VaultLevel, withBarrier},
	KindMoveMount:           {empty[MoveMount], VaultLevel, withBarrier},
	KindDeleteMount:         {empty[DeleteMount], VaultLevel, withBarrier},
	KindRevokeWrappedOwner:  {empty[RevokeWrappedOwner], wrappedShareLevel, withBarrier},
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
// node can still serve from an earlier state.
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
	case *RotateKey:
		return c.Version.ID()
	case *ReserveEncryptions:
		return c.Mount + "/" + c.Name
	case *CreateToken:
		return c.Token.Accessor
	}
	return ""
}
