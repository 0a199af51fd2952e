package authstate

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/state/btree"
)

func TestPagesOfAccessorsMatchTheWholeList(t *testing.T) {
	t.Parallel()
	s := NewTable()
	tx := Edit(new(btree.Batch), &s, nil, nil)
	for i := range 60 {
		hash := sha256.Sum256([]byte{byte(i)})
		if i%4 == 0 { // only the random tails order these accessors
			copy(hash[:], "one hash")
		}
		token := &Token{Hash: hash[:], Accessor: AccessorFor(hash[:], fmt.Sprintf("%08d", i))}
		if i%5 == 0 {
			token.Accessor = fmt.Sprintf("%x-of-an-earlier-build", 4*i)
		}
		if i%7 == 0 {
			token.Uses = -1
		}
		tx.indexToken(token)
	}
	all := s.Accessors()
	for _, after := range append([]string{"", "7", "8z", "z", strings.ToUpper(all[len(all)-1])}, all...) {
		rest := slices.DeleteFunc(slices.Clone(all), func(accessor string) bool { return accessor <= after })
		for _, limit := range []int{1, 3, 100} {
			if got, want := s.AccessorsAfter(after, limit), rest[:min(limit, len(rest))]; !slices.Equal(got, want) {
				t.Errorf("%d after %q: got %v, want %v", limit, after, got, want)
			}
		}
	}
}
