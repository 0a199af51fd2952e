package state

import (
	"fmt"
	"testing"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/wrapped"
)

func TestSharesOfWrappedResponsesNeedTheirLevel(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(&SetClusterLevel{Level: feature.WrappedShares - 1, Version: m.s.Membership.Version + 1})
	put := func(name, maker string) *PutWrapped {
		c := putWrapped(m, name, "o", wrapped.MaxResponse)
		c.Entry.Maker = hash(maker)
		return c
	}
	for i := range wrapped.MaxPerOwner / wrapped.MaxResponse {
		c := put(fmt.Sprint(i), "guest")
		older := At(c, feature.WrappedShares-1).(*PutWrapped)
		if LevelOf(c) != feature.WrappedShares || LevelOf(older) != feature.ResponseWrapping || older.Entry.Maker != nil {
			t.Fatalf("levels %d and %d", LevelOf(c), LevelOf(older))
		}
		m.ok(older)
	}
	m.refused(put("sibling", "deployer"), stateerr.ErrWrappedByCaller)
	m.ok(&SetClusterLevel{Level: feature.WrappedShares, Version: m.s.Membership.Version + 1})
	m.ok(put("sibling", "deployer"))
	if m.ok(&RevokeWrappedOwner{Owner: "o"}); m.s.Wrapped.Len() != 0 || m.s.Wrapped.Bytes() != 0 {
		t.Errorf("%d entries and %d bytes are left", m.s.Wrapped.Len(), m.s.Wrapped.Bytes())
	}
}

func TestALimitOnItemsIsNotWeakenedForOlderMembers(t *testing.T) {
	t.Parallel()
	if got := LevelOf(At(&authstate.PutQuota{Quota: authstate.Quota{Items: true}}, feature.ItemQuotas-1)); got != feature.ItemQuotas {
		t.Errorf("level %d", got)
	}
}
