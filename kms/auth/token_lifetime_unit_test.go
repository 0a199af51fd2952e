package auth

import (
	"errors"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

const day = 24 * time.Hour

func TestGrantedLifetimes(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name                             string
		requested, period, explicit, age time.Duration
		want                             time.Duration
		warnings                         int
	}{
		{"as asked", time.Hour, 0, 0, 0, time.Hour, 0},
		{"up to the limit", MaxTTL, 0, 0, 0, MaxTTL, 0},
		{"past the limit", MaxTTL + 1, 0, 0, 0, MaxTTL, 1},
		{"renewed near the limit", time.Hour, 0, 0, MaxTTL - time.Minute, time.Minute, 1},
		{"renewed in the last moment", time.Hour, 0, 0, MaxTTL - 1, 1, 1},
		{"renewed after it", time.Hour, 0, 0, MaxTTL, 0, 1},
		{"explicit max TTL", time.Hour, 0, time.Minute, 0, time.Minute, 1},
		{"explicit max TTL beyond the limit", 40 * day, 0, 90 * day, 0, MaxTTL, 1},
		{"renewed before the explicit max TTL", time.Minute, 0, time.Hour, 59*time.Minute + 30*time.Second, 30 * time.Second, 1},
		{"renewed after the explicit max TTL", time.Minute, 0, time.Hour, 2 * time.Hour, -time.Hour, 1},
		{"period", time.Minute, time.Hour, 0, 0, time.Hour, 0},
		{"period, years later", time.Minute, time.Hour, 0, 4000 * day, time.Hour, 0},
		{"period past the limit", 0, 40 * day, 0, 0, MaxTTL, 1},
		{"period with a lower end", 0, time.Hour, time.Minute, 0, time.Minute, 1},
		{"period with a higher end", 0, time.Hour, 90 * day, 0, time.Hour, 0},
		{"period near its end", 0, time.Hour, 90 * day, 90*day - time.Minute, time.Minute, 1},
		{"period after its end", 0, time.Hour, 90 * day, 90*day + time.Minute, -time.Minute, 1},
	} {
		got, warnings := grantTTL(&mounts.Mount{}, 0, c.requested, c.period, c.explicit, c.age)
		if got != c.want || len(warnings) != c.warnings {
			t.Errorf("%s: got %s and %q, want %s", c.name, got, warnings, c.want)
		}
	}
}

// No sequence of renewals extends a token past its explicit max TTL, or a non-periodic token past
// MaxTTL.
func TestRenewalsNeverExceedMaxTTL(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(1, 2))
	some := func(limit time.Duration) time.Duration {
		if r.IntN(3) == 0 {
			return 0
		}
		return time.Duration(r.Int64N(int64(limit)))
	}
	for range 20_000 {
		period, explicit := some(60*day), some(400*day)
		age := time.Duration(0)
		for range 10 {
			ttl, _ := grantTTL(&mounts.Mount{}, 0, some(60*day), period, explicit, age)
			if ttl <= 0 {
				break
			}
			if end := age + ttl; explicit > 0 && end > explicit || period == 0 && end > MaxTTL || ttl > MaxTTL {
				t.Fatalf("period %s, explicit max TTL %s: at the age of %s it got %s", period, explicit, age, ttl)
			}
			age += time.Duration(r.Int64N(int64(ttl))) // advance to a random time before the token expires
		}
	}
}

// In Vault's CVE-2021-32923, a lease renewed within a second of its max TTL never expired. No
// renewal, however late, may extend a token beyond its max TTL.
func TestLateRenewalRespectsMaxTTL(t *testing.T) {
	t.Parallel()
	const hour = 3600 // a token stores its durations in seconds
	s := &Service{}
	for _, c := range []struct {
		name  string
		token authstate.Token
		limit time.Duration
	}{
		{"the longest lifetime", authstate.Token{TTL: int64(MaxTTL / time.Second)}, MaxTTL},
		{"explicit max TTL", authstate.Token{TTL: hour, ExplicitMax: 2 * hour}, 2 * time.Hour},
		{"period and explicit max TTL", authstate.Token{TTL: hour, Period: hour, ExplicitMax: 3 * hour}, 3 * time.Hour},
	} {
		record := &c.token
		record.Renewable = true
		record.Created = time.Now().UnixNano()
		record.Expire = record.Created + record.TTL*int64(time.Second)
		end := record.Created + int64(c.limit)
		for _, before := range []time.Duration{time.Second + 1, time.Second, time.Second - 1, time.Millisecond, 1} {
			call := &node.Call{View: &replica.View{State: stateAt(end - int64(before))}, Token: record}
			cmd, err := s.renewal(t.Context(), call, record, 1000*time.Hour)
			if err != nil {
				t.Fatalf("%s, %s before: %v", c.name, before, err)
			}
			if got := cmd.(*authstate.RenewToken).Expire; got != end {
				t.Errorf("%s, %s before its end: renewed to %d, want %d", c.name, before, got, end)
			}
		}
		for _, after := range []time.Duration{0, 1, time.Second, 90 * day} {
			call := &node.Call{View: &replica.View{State: stateAt(end + int64(after))}, Token: record}
			if cmd, err := s.renewal(t.Context(), call, record, time.Hour); !errors.Is(err, errs.TokenNotRenewable) {
				t.Errorf("%s, %s after its end: %+v, %v", c.name, after, cmd, err)
			}
		}
	}
}

// stateAt returns an empty state with the given replicated time.
func stateAt(now int64) *state.State {
	s := state.New()
	s.Time = now
	return s
}
