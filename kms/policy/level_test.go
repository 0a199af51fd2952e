package policy

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/internal/leveltest"
)

// A node that cannot parse a stored policy refuses every token that has it.
func TestWordsOfPoliciesHaveALevel(t *testing.T) {
	t.Parallel()
	var members []string
	for _, w := range words {
		members = append(members, "policy.capabilities."+w.word)
	}
	for path, list := range map[string]string{"policy.path.": attributeWords, "policy.shorthand.": shorthandWords} {
		for word := range strings.SplitSeq(list, ", ") {
			members = append(members, path+word)
		}
	}
	leveltest.Check(t, "policy", members)
}
