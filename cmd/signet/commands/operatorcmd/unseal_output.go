package operatorcmd

import (
	"fmt"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

// forStdout chooses between the text that scripts depend on and a clearer one for people.
func forStdout(c *cli.Env, piped, terminal string) string {
	if c.ToTerminal() {
		return terminal
	}
	return piped
}

// unsealResult describes a node on stdout after it has received shares.
func unsealResult(c *cli.Env, s wire.SealStatus) string {
	collecting := s.Sealed && s.T > 0 && s.Waiting == ""
	if collecting && c.ToTerminal() {
		return fmt.Sprintf("%d of %d required shares accepted", s.Progress, s.T)
	}
	return unsealProgress(s)
}

// noteUnusedShares keeps people from concluding that all of their shares are valid.
func noteUnusedShares(note func(string), count int) {
	if count > 0 {
		note(fmt.Sprintf("the remaining shares on stdin (%d) weren't needed, so they weren't checked", count))
	}
}
