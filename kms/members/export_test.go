package members

import "context"

// Internals for the tests that run on a whole node.

const JoinTokenPrefix = joinTokenPrefix
const MemberDemote = memberDemote
const MemberLead = memberLead
const MemberPromote = memberPromote
const MemberRemove = memberRemove
const OpMember = opMember

type MemberChange = memberChange

var AnswerAnnounce = (*Service).answerAnnounce
var ChangeHere = (*Service).changeHere
var ChangeOnce = (*Service).changeOnce
var CheckAdmit = (*Service).checkAdmit
var LeadFor = (*Service).leadFor
var MemberName = memberName
var NewMemberChange = newMemberChange
var Promote = func(s *Service, ctx context.Context, id string) { s.autopilot.promote(ctx, id) }
var Proof = (*AdmitRequest).proof

func (m *memberChange) SetMinVoters(n int) { m.minVoters = n }
