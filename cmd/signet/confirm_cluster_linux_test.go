package main

import "testing"

func TestClusterCommandsAtATerminal(t *testing.T) {
	s := startShell(t)
	for _, c := range []struct {
		args, typed, want string
		code              int
	}{
		{"raft remove n9", "no", `no node "n9"`, 1},
		{"raft remove n9 --yes", "no", `no node "n9"`, 1},
		{"raft revoke-join-token abcdefghijkl", "no", "no join token", 0},
		{"raft autopilot config set --max-trailing-logs 500", "", "updated the autopilot settings", 0},
		{"rotate", "", "rotated the barrier key", 0},
		{"snapshot save b.snapshot", "", "saved the backup to b.snapshot", 0},
		{"snapshot restore b.snapshot", "no", "this reverts", 2},
		{"snapshot restore b.snapshot", "b.snapshot", "to continue", 0},
	} {
		s.typed("operator "+c.args, c.typed, c.code, c.want)
	}
}
