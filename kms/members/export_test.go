package members

import "context"

// Internals for the tests that run on a whole node.

const (
	JoinEvictAfter  = joinEvictAfter
	JoinTokenPrefix = joinTokenPrefix
	OpMember        = opMember

	MemberDemote   = memberDemote
	MemberPromote  = memberPromote
	MemberRemove   = memberRemove
	MemberTransfer = memberTransfer
)

// Joining and addresses.
var (
	CheckAdmit     = (*Service).checkAdmit
	HandleAnnounce = (*Service).handleAnnounce
	Proof          = (*AdmitRequest).proof
)

// Membership changes.
var (
	ChangeAsLeader    = (*Service).changeAsLeader
	ChangeMessageName = changeMessageName
	ChangeOnce        = (*Service).changeOnce
	NewMemberChange   = newMemberChange
	TransferForCaller = (*Service).transferForCaller
)

type MemberChange = memberChange

func (m *memberChange) SetMinVoters(n int) { m.minVoters = n }

func (s *Service) AutopilotPromote(ctx context.Context, id string) { s.autopilot.promote(ctx, id) }
