//go:build linux

package main

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

const day = 24 * time.Hour

func TestSchedule(t *testing.T) {
	t.Parallel()
	now := time.Now()
	// A version with the ages of its creation, its activation (negative: never) and its appearance (0: before the start).
	type v struct {
		state                        string
		created, activated, appeared time.Duration
	}
	aged := func(state string, age time.Duration) v { return v{state, age, age, 0} }
	old := aged("active", 900*day)
	const s = time.Second
	for name, c := range map[string]struct {
		versions       []v // oldest first
		current        int // 0: the latest
		extra          []publicKey
		signs          int
		wantsPublished string
	}{
		"a new key signs at once":                        {versions: []v{aged("active", 0)}, signs: 1, wantsPublished: "1"},
		"a new version is published first":               {versions: []v{old, aged("active", 89*s)}, signs: 1, wantsPublished: "21"},
		"and then signs":                                 {versions: []v{old, aged("active", 91*s)}, signs: 2, wantsPublished: "21"},
		"two rotations in a row":                         {versions: []v{old, aged("active", 20*s), aged("active", 10*s)}, signs: 1, wantsPublished: "321"},
		"a version that was learned late waits":          {versions: []v{old, {"active", 200 * s, 200 * s, 89 * s}}, signs: 1, wantsPublished: "21"},
		"but not beyond the old one's publication":       {versions: []v{old, {"active", 691 * s, 691 * s, s}}, signs: 2, wantsPublished: "21"},
		"the old version outlasts its last token":        {versions: []v{old, aged("active", day+(90+600+60)*s)}, signs: 2, wantsPublished: "21"},
		"and then goes":                                  {versions: []v{old, aged("active", day+20*time.Minute)}, signs: 2, wantsPublished: "2"},
		"a pending version only verifies":                {versions: []v{old, {"pending", 9 * day, -1, 0}}, current: 1, signs: 1, wantsPublished: "21"},
		"after a lead time, the activation counts":       {versions: []v{old, {"active", 9 * day, time.Hour, 0}}, signs: 2, wantsPublished: "21"},
		"a cancelled version replaces nothing":           {versions: []v{old, {"destroyed", 9 * day, -1, 0}, aged("active", s)}, signs: 1, wantsPublished: "31"},
		"nobody waits for a compromised version":         {versions: []v{aged("compromised", 9*day), aged("active", s)}, signs: 2, wantsPublished: "2"},
		"a retired version verifies":                     {versions: []v{aged("retired", 9*day), aged("active", s)}, signs: 2, wantsPublished: "21"},
		"a compromise brings no older version back":      {versions: []v{old, aged("compromised", 9*day), aged("active", s)}, signs: 3, wantsPublished: "3"},
		"nor does a suspension":                          {versions: []v{old, aged("suspended", 9*day)}, signs: 2, wantsPublished: ""},
		"a new version that is withdrawn is passed over": {versions: []v{old, aged("suspended", 20*s), aged("active", s)}, signs: 1, wantsPublished: "31"},
		"without activation times, all stay":             {versions: []v{{"active", 900 * day, -1, 0}, {"active", 90 * day, -1, 0}}, signs: 2, wantsPublished: "21"},
		"files outlast the schedule, and count once":     {versions: []v{old, aged("active", 9*day)}, extra: []publicKey{"1", "2", "x"}, signs: 2, wantsPublished: "21x"},
		"but not a withdrawal":                           {versions: []v{aged("compromised", 90*day), aged("active", 9*day)}, extra: []publicKey{"1"}, signs: 2, wantsPublished: "2"},
	} {
		key := &signingKey{}
		for i := len(c.versions) - 1; i >= 0; i-- {
			v := c.versions[i]
			next := keyVersion{
				publicKey: publicKey(strconv.Itoa(i + 1)), number: i + 1, created: now.Add(-v.created),
				signs: v.state == "active", verifies: strings.Contains("active pending retired", v.state),
			}
			if v.activated >= 0 {
				next.activated = now.Add(-v.activated)
			}
			if v.appeared > 0 {
				next.appeared = now.Add(-v.appeared)
			}
			if next.number == c.current {
				key.current = len(key.versions)
			}
			key.versions = append(key.versions, next)
		}
		settings := &config{refresh: 30 * s, maxLifetime: day, publicKeys: c.extra}
		schedule, published := settings.schedule(), ""
		set := keySet{versions: schedule.published(key, now), withdrawn: key.withdrawn(c.extra, nil)}
		for _, k := range set.keys(settings) {
			published += string(k)
		}
		if signs := schedule.signer(key, now).number; signs != c.signs || published != c.wantsPublished {
			t.Errorf("%s: %d signs and %q are published, want %d and %q", name, signs, published, c.signs, c.wantsPublished)
		}
	}
}

func TestTooManyVersionsAreReported(t *testing.T) {
	t.Parallel()
	_, public := newPublicKey(t)
	data := &wire.KeyData{LatestVersion: 5000, DefaultVersion: 5000, SupportsSigning: true, Keys: wire.KeyVersions{}}
	for n := range 5000 {
		data.Keys[fmt.Sprint(n+1)] = wire.KeyVersion{PublicKey: public, State: wire.StateActive, CreationTime: time.Now().Add(-time.Duration(5000-n) * time.Hour)}
	}
	key, err := parseSigningKey(data)
	must(t, err)
	must(t, key.check(&key.versions[0], &config{maxLifetime: 30 * day}))
	wantError(t, key.check(&key.versions[0], &config{maxLifetime: 365 * day}), "more than 1000 versions")
}
