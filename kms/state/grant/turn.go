package grant

import "github.com/signet-kms/signet/kms/state/stateerr"

// RepeatWindow is how many seconds a token can be presented again if it was itself given out twice,
// unless the turn is Vouched. That is long enough for the tabs of one page, and too short for a thief who
// refreshes on his own schedule.
const RepeatWindow = 10

// Turn presents an authorization code or a refresh token. The node has checked that it is genuine.
type Turn struct {
	Ref
	Family     []byte `codec:"f"`           // hash of the family's ID
	Generation uint32 `codec:"g,omitempty"` // of the presented token; 0 for a code
	Refresh    bool   `codec:"t,omitempty"` // the client gets refresh tokens
	Vouched    bool   `codec:"h,omitempty"` // see Client.Vouches; RepeatWindow does not apply. Needs feature level 10
}

// Validate returns a *stateerr.Corruption if the turn is malformed.
func (t *Turn) Validate() error {
	if !t.valid() || len(t.Family) != len(FamilyHash{}) {
		return stateerr.Corruptf("a token refresh lacks a subject, a client, or a refresh token family")
	}
	return nil
}

// Outcome is the decision on a Consent or a Turn.
type Outcome string

// The outcomes.
const (
	Next   Outcome = "next"   // the family has a new token
	Repeat Outcome = "repeat" // the current token is given out again
	Reuse  Outcome = "reuse"  // an old token or a used code was presented, which ended the family
	Ended  Outcome = "ended"  // the proposal was sent twice, and the family has ended since the first, or by it
)

// Result is the result of a Consent or a Turn. After Reuse or Ended, only Outcome is set.
type Result struct {
	Outcome    Outcome
	At         int64  // the command's time in Unix seconds, and the iat of the access token
	Generation uint32 // of the code or refresh token to give out
	Ends       int64  // when that token expires, in Unix seconds
	Shared     int    // after Repeat: how many tokens in a row were given out twice
	Scope      string // the grant's
	Rights     []byte // the grant's; must not be modified

	// Former is set by a Consent that replaces the rights of other logins. It holds those rights, as a JSON
	// object.
	Former []byte
}

// Ends reports whether a command's result is a *Result whose family has ended.
func Ends(result any) bool {
	r, ok := result.(*Result)
	return ok && (r.Outcome == Reuse || r.Outcome == Ended)
}

func (i *Issuer) result(o Outcome, g *Grant, f *Family, generation uint32) *Result {
	return &Result{Outcome: o, At: int64(i.now()), Generation: generation, Ends: int64(f.Ends()), Scope: g.Scope, Rights: g.Rights}
}

// Turn decides on a presented token. After Reuse, the caller must revoke the user's access tokens at
// the client. Errors: ErrClientMissing, ErrFamilyEnded, ErrStale.
func (i *Issuer) Turn(t *Turn) (*Result, error) {
	path, g, err := i.find(&t.Ref)
	if err != nil {
		return nil, err
	}
	found := g.Family(FamilyHash(t.Family))
	if found == nil || t.Generation >= maxGeneration {
		return nil, stateerr.ErrFamilyEnded
	}
	f, now := *found, i.now()
	outcome := f.judge(t.Generation, now, t.Vouched)
	g.endFamily(f.Hash)
	if outcome == Reuse {
		i.save(path, g, now)
		return &Result{Outcome: Reuse}, nil
	}
	if err := i.checkNotRevoked(&t.Ref); err != nil {
		return nil, err
	}
	if outcome == Next {
		f.advance(t, now)
	} else {
		f.Twice = true
	}
	g.Families, g.Used = append(g.Families, f), now
	i.save(path, g, now)
	result := i.result(outcome, g, &f, f.Generation)
	if outcome == Repeat {
		result.Shared = int(f.Shared) + 1
	}
	return result, nil
}

// judge applies the rules for a presented generation. A generation above the current one is genuine
// too: the cluster lost the turns in between, in a recovery from a lost quorum.
func (f *Family) judge(presented, now uint32, vouched bool) Outcome {
	switch {
	case presented >= f.Generation:
		return Next
	case presented == 0 || presented+1 < f.Generation:
		return Reuse
	case !vouched && f.Shared > 0 && now > f.Turned+RepeatWindow:
		return Reuse
	}
	return Repeat
}

// Reused reports whether presenting a generation at now, or at any later time, is reuse. vouched is
// Turn.Vouched.
func (f *Family) Reused(presented, now uint32, vouched bool) bool {
	return f.judge(presented, now, vouched) == Reuse
}

func (f *Family) advance(t *Turn, now uint32) {
	if f.Generation == 0 && t.Refresh {
		f.Until = f.Begun + FamilyLifetime
	}
	if f.Twice {
		f.Shared = min(f.Shared+1, maxShared)
	} else {
		f.Shared = 0
	}
	f.Generation, f.Turned, f.Twice = t.Generation+1, now, false
}

// TurnAgain returns the result for a Turn whose proposal was sent twice. That is no repeat, because
// only one response is sent.
func (i *Issuer) TurnAgain(t *Turn) *Result {
	return i.resultAgain(&t.Ref, FamilyHash(t.Family), t.Generation+1)
}

func (i *Issuer) resultAgain(r *Ref, hash FamilyHash, generation uint32) *Result {
	_, g, _ := i.find(&Ref{Subject: r.Subject, Client: r.Client}) // the command has been applied, however the client has changed since
	f := g.Family(hash)
	if f == nil {
		return &Result{Outcome: Ended}
	}
	return i.result(Next, g, f, generation)
}
