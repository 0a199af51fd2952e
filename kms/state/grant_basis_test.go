package state

import (
	"reflect"
	"testing"

	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/grant"
)

// A member at feature level 6 stops at an unknown field.
func TestClientBasisReachesNoMemberOfLevel6(t *testing.T) {
	t.Parallel()
	commands := func(r grant.Ref) []Command {
		terms := grant.Terms{Ref: r}
		return []Command{&AddConsent{Consent: grant.Consent{Terms: terms}}, &ReplaceGrant{Terms: terms}, &TurnRefresh{Turn: grant.Turn{Ref: r}}}
	}
	without := commands(grant.Ref{Subject: "ann"})
	for n, c := range commands(grant.Ref{Subject: "ann", ClientUpdated: 1}) {
		if got := At(c, 6); !reflect.DeepEqual(got, without[n]) || LevelOf(got) != feature.OAuth || LevelOf(c) != 7 || At(c, 7) != c {
			t.Errorf("%T needs level %d, and is %+v at level 6", c, LevelOf(c), got)
		}
	}
}
