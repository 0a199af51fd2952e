package provenance

import (
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/state/auditstate"
	"github.com/signet-kms/signet/kms/state/keystate"
)

func TestWindowSeqs(t *testing.T) {
	t.Parallel()
	hour := func(n int64) int64 { return n * int64(time.Hour) }
	tree := auditstate.Tree{Began: hour(10), First: 101, Adopted: 120, Head: auditstate.Head{Size: 90, Time: hour(50)}, Earlier: []auditstate.Head{
		{Size: 10, Time: hour(11)}, {Size: 30, Time: hour(20)}, {Size: 50, Time: hour(30)}, {Size: 70, Time: hour(40)}, {Size: 80, Time: hour(48)},
	}, ReadBack: []auditstate.Seqs{{From: 175, To: 185}}}
	for name, c := range map[string]struct {
		created, iat int64 // hours; iat 0 is none
		from, to     uint64
		open         bool
	}{
		"between two heads":          {1, 25, 131, 150, false},
		"a head within the margin":   {1, 31, 131, 170, false},
		"a head at the key's birth":  {30, 35, 151, 170, false},
		"a head with the key's time": {30, 30, 131, 170, false},
		"before a backlog":           {1, 42, 171, 190, false},
		"no iat":                     {21, 0, 131, 190, true},
		"before the tree":            {1, 2, 1, 130, false},
		"during the adoption":        {1, 15, 121, 130, false},
		"before the key":             {35, 2, 151, 170, false},
		"in the future":              {1, 1 << 30, 191, 190, true},
	} {
		var iat time.Time
		if c.iat != 0 {
			iat = time.Unix(c.iat*3600, 0)
		}
		if from, to, open := windowOf(&keystate.KeyVersion{Created: hour(c.created)}, iat).seqs(&tree); from != c.from || to != c.to || open != c.open {
			t.Errorf("%s: seqs %d-%d, open %t", name, from, to, open)
		}
	}
}

// The records between such a head and the next may be of any time up to the next's.
func TestTheHeadBeforeACutEndsNoWindow(t *testing.T) {
	t.Parallel()
	tree := &auditstate.Tree{Ended: true, First: 1, Earlier: []auditstate.Head{{Size: 7, Time: 100}}, Head: auditstate.Head{Number: 1, Size: 43, Time: 100}}
	if from, to, _ := (window{10, 20}).seqs(tree); from != 1 || to != 43 {
		t.Errorf("seqs %d-%d", from, to)
	}
}
