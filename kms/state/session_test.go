package state

import (
	"errors"
	"testing"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// A console session, and every token below it, ends with its token even if that keeps its children.
func TestSessionEndsWithAnOrphaningRevocation(t *testing.T) {
	t.Parallel()
	for _, level := range []uint64{authstate.SessionEndLevel - 1, authstate.SessionEndLevel} {
		m := newMachine(t)
		m.ok(&SetClusterLevel{Level: level, Version: 1})
		session := token("session", "admin", 0)
		session.Token.Path = authstate.SessionPath
		for _, c := range []*authstate.CreateToken{token("admin", "", 0), token("child", "admin", 0), session, token("below", "session", 0)} {
			m.ok(c)
		}
		batchOf := func(parent string) *authstate.Batch {
			return m.s.NewBatch(&authstate.Token{Parent: hash(parent), Expire: m.now + minute}, "")
		}
		m.ok(&authstate.RevokeToken{Hash: hash("admin"), Orphan: true})

		for name, kept := range map[string]bool{"child": true, "session": false, "below": false} {
			if m.s.BatchAlive(batchOf(name), m.now) != kept {
				t.Errorf("level %d: the batch token of %s is alive: %v", level, name, !kept)
			}
			var want error // the logs of lower levels must replay as they were first applied
			if !kept && level >= authstate.SessionEndLevel {
				want = stateerr.ErrCallerGone
			}
			if _, err := m.send(&Numbered{Proposal: []byte(name), Caller: hash(name), Command: &clusterstate.Tick{}}); !errors.Is(err, want) {
				t.Errorf("level %d: a write of %s: %v, want %v", level, name, err, want)
			}
		}
	}
}
