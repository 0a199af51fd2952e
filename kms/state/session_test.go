package state

import (
	"errors"
	"testing"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// A console session, and every token below it, ends with its token even if that keeps its children.
func TestSessionEndsWithAnOrphaningRevocation(t *testing.T) {
	t.Parallel()
	for _, level := range []uint64{feature.SessionsEndWithToken - 1, feature.SessionsEndWithToken} {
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
			if !kept && level >= feature.SessionsEndWithToken {
				want = stateerr.ErrCallerGone
			}
			if _, err := m.send(&Numbered{Proposal: []byte(name), Caller: hash(name), Command: &clusterstate.Tick{}}); !errors.Is(err, want) {
				t.Errorf("level %d: a write of %s: %v, want %v", level, name, err, want)
			}
		}
	}
}

// A session that owns its token takes it along, with its other children, however the session ends.
func TestSessionEndsTheTokenThatItOwns(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*machine){
		"revoked": func(m *machine) { m.ok(&authstate.RevokeToken{Hash: hash("session")}) },
		"expired": func(m *machine) { m.now += 2 * minute; m.ok(&clusterstate.Tick{}) },
	} {
		for _, owns := range []bool{false, true} {
			m := newMachine(t)
			session := token("session", "login", m.now+minute)
			session.Token.Path = authstate.SessionPath
			if owns {
				session.Token.Meta = map[string]string{authstate.SessionOwns: "true"}
			}
			// The creator of a token chooses its metadata, which must not give it this power.
			forged := token("forged", "admin", m.now+minute)
			forged.Token.Meta = session.Token.Meta
			for _, c := range []*authstate.CreateToken{token("login", "", 0), token("sibling", "login", 0), session, token("admin", "", 0), forged} {
				m.ok(c)
			}
			m.ok(&authstate.RevokeToken{Hash: hash("forged")})
			end(m)
			for token, kept := range map[string]bool{"session": false, "login": !owns, "sibling": !owns, "admin": true} {
				if got := m.s.Token(hash(token)) != nil; got != kept {
					t.Errorf("%s, owns %t: %s is kept: %t", name, owns, token, got)
				}
			}
		}
	}
}
