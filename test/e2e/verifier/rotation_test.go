//go:build slow

package verifier

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/signet-kms/signet/client/verify"
	"github.com/signet-kms/signet/test/harness/poll"
)

// A rotation takes a lead time, so 40 issuers rotate side by side, 5 times each. Meanwhile another issuer's token uses
// up the fetches that an unknown kid may cause. client/verify has 200 rotations in a row, on a fake clock.
func TestNoGoodTokenIsRefused(t *testing.T) {
	const issuers, rotations = 40, 5
	n := start(t)
	unknown, _ := n.newIssuer(t, "other", "ES256").issue("access")
	var all []*issuer
	tokens, kids := map[*issuer][]string{}, map[*issuer]string{}
	check := func(i *issuer, tokens ...string) {
		for _, token := range tokens {
			if _, err := i.v.Verify(t.Context(), token, "read"); err != nil {
				t.Fatalf("%s: %v", i.name, err)
			}
		}
	}
	signsWithNewKey := func(i *issuer) bool {
		token, kid := i.issue("access")
		if check(i, token); i.reason(unknown) != "unknown_key" {
			t.Fatalf("%s: another issuer's token is not of an unknown key", i.name)
		}
		if kid == kids[i] {
			return false
		}
		tokens[i], kids[i] = append(tokens[i], token), kid
		check(i, tokens[i]...)
		return true
	}
	for at := range issuers {
		all = append(all, n.newIssuer(t, fmt.Sprint("rotating", at), []string{"ES256", "EdDSA"}[at%2]))
		signsWithNewKey(all[at])
	}
	for range rotations {
		for _, i := range all {
			n.post(t, "jwt/rotate/"+i.name, nil)
		}
		waiting := slices.Clone(all)
		poll.Eventually(t, "the next versions sign", func() bool {
			waiting = slices.DeleteFunc(waiting, signsWithNewKey)
			return len(waiting) == 0
		})
	}

	n.Kill()
	for _, i := range all {
		poll.Eventually(t, "the Verifier finds Signet down", func() bool {
			_, err := i.v.Verify(t.Context(), unknown)
			return errors.Is(err, verify.ErrUnavailable)
		})
		if check(i, tokens[i]...); len(tokens[i]) != 1+rotations {
			t.Errorf("%s signed with %d keys", i.name, len(tokens[i]))
		}
	}
}
