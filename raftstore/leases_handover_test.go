package raftstore

import (
	"strings"
	"testing"
	"time"
)

func TestBetterLeaders(t *testing.T) {
	t.Parallel()
	now := time.Now()
	// Node l leads. The complaint "a:bc" says that a gets no lease and is near b and c. Later complaints have longer logs.
	for name, c := range map[string]struct{ voters, complaints, want string }{
		"the leader's port is blocked":        {"lab", "a:b b:a", "ba"},
		"all ports are blocked, or all slow":  {"lab", "a: b:", ""},
		"only the leader is near":             {"lab", "a:l b:l", ""},
		"one voter has a lease, or is sealed": {"lab", "a:b", ""},
		"connections work in one direction":   {"lab", "a:b b:", ""},
		"a replica is no voter":               {"lab", "a:r r:a", ""},
		"two voters":                          {"la", "a:l", ""},
		"half of the voters":                  {"labc", "a:b b:a", ""},
		"only one voter reaches a majority":   {"labcd", "a:bc b:a c:a d:", "a"},
	} {
		complaints := map[string]heardComplaint{}
		for i, text := range strings.Fields(c.complaints) {
			id, near, _ := strings.Cut(text, ":")
			complaints[id] = heardComplaint{complaint{Near: strings.Split(near, ""), LastIndex: uint64(i)}, now}
		}
		voters := strings.Split(c.voters, "")
		if got := strings.Join(betterLeaders(voters, complaints, now), ""); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
		if got := betterLeaders(voters, complaints, now.Add(complaintTTL+1)); got != nil {
			t.Errorf("%s: outdated complaints chose %q", name, got)
		}
	}
}

func TestWhenRenewalsJustifyAComplaint(t *testing.T) {
	t.Parallel()
	results := map[rune]error{
		'.': nil, '~': nil, 'x': &Unreachable{}, 'q': &PeerError{Code: codeNoLease},
		's': &PeerError{Code: "not_leader"}, 'c': &PeerError{Code: codeClock}, 'l': errLeaderless,
	}
	// Each character is half a second: a result, a slow success (~), a pause without renewals (_), or a failure in a new term (t).
	for renewals, want := range map[string]bool{
		".xxx": false, ".xxxx": true, ".qqqq": true, ".xx.xx.xx": true, ".x..x..x..x..x": false, ".xxxxxxxxxxxx..........": false,
		".x~~x~~x~~x": true, ".~~~~~~": false, ".ssssss": false, ".cccccc": false, ".xxxlx": false, ".xxxtx": false, ".________x": false,
	} {
		var tr trouble
		now, term := time.Now(), uint64(1)
		for _, r := range renewals {
			now = now.Add(time.Second / 2)
			if r == 't' {
				term, r = term+1, 'x'
			}
			began := now
			if r == '~' {
				began = now.Add(-renewTimeout)
			}
			if r != '_' {
				tr.note(term, results[r], began, now)
			}
		}
		if got := tr.failing >= complainAfter; got != want {
			t.Errorf("%s: complains is %v", renewals, got)
		}
	}
}
