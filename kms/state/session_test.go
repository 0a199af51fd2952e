package state

import (
	"errors"
	"testing"

	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// A console session, and every token below it, ends with its token even if that keeps its children.
func TestSessionEndsWithAnOrphaningRevocation(t *testing.T) {
	t.Parallel()
	for _, level := range []uint64{sessionEndLevel - 1, sessionEndLevel} {
		m := newMachine(t)
		m.ok(&SetClusterLevel{Level: level, Version: 1})
		session := token("session", "admin", 0)
		session.Token.Path = stored.SessionPath
		for _, c := range []*CreateToken{token("admin", "", 0), token("child", "admin", 0), session, token("below", "session", 0)} {
			m.ok(c)
		}
		batchOf := func(parent string) *stored.Batch {
			return m.s.NewBatch(&stored.Token{Parent: hash(parent), Expire: m.now + minute}, "")
		}
		m.ok(&RevokeToken{Hash: hash("admin"), Orphan: true})

		for name, kept := range map[string]bool{"child": true, "session": false, "below": false} {
			if m.s.BatchAlive(batchOf(name), m.now) != kept {
				t.Errorf("level %d: the batch token of %s is alive: %v", level, name, !kept)
			}
			var want error // the logs of lower levels must replay as they were first applied
			if !kept && level >= sessionEndLevel {
				want = stateerr.ErrCallerGone
			}
			if _, err := m.send(&Numbered{Proposal: []byte(name), Caller: hash(name), Command: &Tick{}}); !errors.Is(err, want) {
				t.Errorf("level %d: a write of %s: %v, want %v", level, name, err, want)
			}
		}
	}
}
