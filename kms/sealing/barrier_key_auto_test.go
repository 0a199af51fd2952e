package sealing

import (
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/clusterstate"
)

func TestBarrierKeyRotationDue(t *testing.T) {
	t.Parallel()
	day := int64(24 * time.Hour)
	base := state.New()
	base.Cluster.ID = "x"
	for name, c := range map[string]struct {
		change func(s *state.State)
		now    int64
		want   bool
	}{
		"fresh":                  {func(*state.State) {}, 0, false},
		"young":                  {func(*state.State) {}, 90*day - 1, false},
		"old":                    {func(*state.State) {}, 90 * day, true},
		"old but off":            {func(s *state.State) { s.Rotation = clusterstate.Rotation{Disabled: true, Commands: 1000} }, 900 * day, false},
		"age does not count":     {func(s *state.State) { s.Rotation.Commands = 1000 }, 900 * day, false},
		"nearly used":            {func(s *state.State) { s.Rotation.Commands, s.TermUses = 1000, 999 }, 0, false},
		"used":                   {func(s *state.State) { s.Rotation.Commands, s.TermUses = 1000, 1000 }, 0, true},
		"used, budget exhausted": {func(s *state.State) { s.Rotation.Commands, s.TermUses, s.Term = 1000, 1000, 64 }, day - 1, false},
		"used, budget refilled":  {func(s *state.State) { s.Rotation.Commands, s.TermUses, s.Term = 1000, 1000, 64 }, day, true},
		"used, at the limit":     {func(s *state.State) { s.Rotation.Commands, s.TermUses, s.Term = 1000, 1000, maxKeyVersions }, maxKeyVersions * day, false},
		"before genesis":         {func(s *state.State) { s.Cluster.ID = "" }, 90 * day, false},
		"clock behind creation":  {func(s *state.State) { s.Cluster.Created, s.TermUses = day, 1<<40 }, 0, true},
	} {
		s := *base
		c.change(&s)
		if got := rotationDue(&s, c.now); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
