package grant

import (
	"encoding/hex"
	"slices"
)

// Limits. Times are in seconds, and sizes in bytes.
const (
	MaxFamilies = 200 // families in a grant; one more ends the one that turned longest ago
	MaxRights   = 4096
	MaxSID      = 255
	MaxScope    = 4096

	OldMaxRights = 1024 // MaxRights below feature level 10

	CodeLifetime   = 60
	IdleLifetime   = 30 * day // a family ends this long after its last turn
	FamilyLifetime = 90 * day // a family ends this long after it began
	Retention      = 90 * day // a grant is removed this long after its last family ended

	day = 24 * 60 * 60
)

// Grant is what a user allowed an application at one issuer. Times are Unix seconds.
type Grant struct {
	Subject, Client string
	Scope           string // space-separated
	Rights          []byte // claims as a JSON object; empty if there are none
	Created         uint32
	Used            uint32   // time of the latest consent or turn
	Families        []Family // ordered by their last turn or repeat, oldest first

	ends uint32 // when the last family ends, or ended
}

// FamilyHash identifies a family within its grant.
type FamilyHash = [8]byte

// Family is the chain of refresh tokens that began with one login. Times are Unix seconds.
type Family struct {
	Hash       FamilyHash
	Generation uint32 // of the current token; 0 while the authorization code is unused
	Twice      bool   // the current token was given out more than once
	Shared     uint8  // how many tokens in a row before the current one were given out more than once
	Begun      uint32
	Turned     uint32 // when the current token was first given out
	Until      uint32 // when the family ends, however often it turns
	SID        string // the login's claim sid; empty if it had none, or began below feature level 10
}

// ID returns the name of the family in responses and audit records.
func (f *Family) ID() string { return hex.EncodeToString(f.Hash[:]) }

// Ends returns when the family ends unless it turns again.
func (f *Family) Ends() uint32 { return min(f.Until, f.Turned+IdleLifetime) }

// Family returns the family with the given hash, or nil. g may be nil.
func (g *Grant) Family(hash FamilyHash) *Family {
	if g == nil {
		return nil
	}
	for i := range g.Families {
		if g.Families[i].Hash == hash {
			return &g.Families[i]
		}
	}
	return nil
}

func (g *Grant) endFamilies(ended func(Family) bool) {
	g.Families = slices.DeleteFunc(g.Families, ended)
}

func (g *Grant) endFamily(hash FamilyHash) {
	g.endFamilies(func(f Family) bool { return f.Hash == hash })
}

// prune drops the families that have expired, or began before endedBefore.
func (g *Grant) prune(now uint32, endedBefore int64) {
	g.endFamilies(func(f Family) bool { return now >= f.Ends() || int64(f.Begun) < endedBefore })
}

// settle updates g.ends after a change to the families.
func (g *Grant) settle(now uint32) {
	g.ends = min(g.ends, now)
	for i := range g.Families {
		g.ends = max(g.ends, g.Families[i].Ends())
	}
}

// removal returns when a grant is removed. It is rounded up to a whole day, so that most turns
// leave the expiry index alone.
func removal(ends uint32) uint32 { return (ends + Retention + day - 1) / day * day }

// Seconds converts Unix nanoseconds to the unit of this package. It stops a year before 2106, so
// that adding a lifetime cannot overflow.
func Seconds(nanos int64) uint32 { return uint32(min(max(nanos/1e9, 0), 1<<32-1-366*day)) }
