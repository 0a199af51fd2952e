package members

import "context"

// This file exports internals to the external test package, whose tests run a whole node.

const (
	JoinEvictAfter  = joinEvictAfter
	JoinTokenPrefix = joinTokenPrefix
	OpMember        = opMember

	MemberDemote   = memberDemote
	MemberPromote  = memberPromote
	MemberRemove   = memberRemove
	MemberTransfer = memberTransfer
)

// Internals for the tests of joins and member addresses.
var (
	CheckAdmit     = (*Service).checkAdmit
	HandleAnnounce = (*Service).handleAnnounce
	Proof          = (*AdmitRequest).proof
)

// Internals for the tests of membership changes.
var (
	ChangeAsLeader    = (*Service).changeAsLeader
	ChangeMessageName = changeMessageName
	ChangeOnce        = (*Service).changeOnce
	NewMemberChange   = newMemberChange
	TransferForCaller = (*Service).transferForCaller
)

type MemberChange = memberChange

func (m *memberChange) SetMinVoters(n int) { m.minVoters = n }

func (m *memberChange) SetSilent(incarnation, joinToken string) {
	m.silent, m.joinToken = incarnation, joinToken
}

func (s *Service) AutopilotPromote(ctx context.Context, id string) { s.autopilot.promote(ctx, id) }
