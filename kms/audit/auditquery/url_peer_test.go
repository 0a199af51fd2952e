package auditquery

import (
	"testing"

	"github.com/signet-kms/signet/audit/search"
)

func TestEarlierReleaseMayMissAURL(t *testing.T) {
	t.Parallel()
	for id, want := range map[string]bool{"https://ci.example/?build=1": true, "https://ci.example/1": false} {
		f := &fanout{
			query:  &query{terms: terms{Mode: following}},
			filter: search.Filter{CorrelationID: id},
			cursor: new(cursor),
			parts:  []*part{{position: new(position), answer: &answer{Rules: 2}}},
		}
		if got := f.advance().Incomplete; got != want {
			t.Errorf("%s: incomplete is %t, want %t", id, got, want)
		}
	}
}
