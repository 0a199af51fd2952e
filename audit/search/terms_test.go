package search

import (
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/signet-kms/signet/audit"
)

type fields = map[string]string

// wantSameAsFullScan checks that the filter matches something, and that its terms hide none of that.
func wantSameAsFullScan(t *testing.T, log *audit.Log, f Filter) {
	t.Helper()
	var want []uint64
	m := newMatcher(f)
	must(t, log.Scan(t.Context(), audit.Scan{
		Seqs: audit.Span{From: 1, To: math.MaxUint64},
		Visit: func(batch []audit.Entry) bool {
			want = append(want, seqs(m.hits(batch))...)
			return true
		},
	}))
	if len(want) == 0 {
		t.Errorf("%+v matches nothing", f)
	}

	got := find(t.Context(), t, log, Query{Filter: f})
	if !slices.Equal(seqs(got.Hits), want) {
		t.Errorf("%+v: found %v, want %v", f, seqs(got.Hits), want)
	}
	if !slices.Equal(got.Doubts, m.doubts) {
		t.Errorf("%+v: the doubts are %v, want %v", f, got.Doubts, m.doubts)
	}
}

func TestTermsHideNoRecord(t *testing.T) {
	t.Parallel()
	batches := [][]*audit.Record{
		{{Operation: "auth/approle/login", Path: "auth/approle/login", Fields: fields{"role": "shop"}}},
		{{Operation: "auth/jwt/login", Path: "auth/ci/login", Fields: fields{"role": "ci/shop", "mount": "auth/ci"}}},
		{{Operation: "auth/oidc/oidc/callback", Method: "GET"}},
		{{Operation: "auth/token/renew", Path: "auth/token/renew-self", Fields: fields{"caller_role": "shop"}}},
		{{Operation: "sys/console/session/open", Accessor: `a"b`, Fields: fields{"caller_role": "ci/shop"}}},
		{{Method: "POST", Path: "auth/hosts/login", Outcome: "refused"}},
		{{Method: "POST", Path: "team/eu/sign/web", Outcome: "refused"}},
		{{Method: "POST", Path: "unknown", Outcome: "refused"}},
		{{Type: "intent", Path: "sys/remount", Fields: fields{"mount": "team/eu", "to": "moved"}}},
		{{Type: "outcome", Operation: "transit/keys/rotate", Key: "web", KeyVersion: 1}},
		{{Type: "node", Operation: "cluster/level", Proposal: "1"}},
		{{Operation: "jwt/sign", Path: "jwt/sign/acme/access", Key: "other", Issuer: "acme", KeyVersion: 2}},
		{{Operation: "jwt/revoke", Method: "POST", Fields: fields{"encrypted_key": "web", "encrypted_version": "1"}}},
		{{Operation: "transit/rewrap", Key: "web", KeyVersion: 3}},
		{{Key: "web", Items: 1}, {Type: "chunk", Hashes: []audit.ItemHash{{KeyVersion: 1}}}},
	}

	synctest.Test(t, func(t *testing.T) {
		log := open(t, audit.Options{})
		for _, batch := range batches { // each has its own segment, so that no other record's terms can find it
			must(t, log.Append(batch...))
			_, err := log.Rotate(audit.ReasonCommand)
			must(t, err)
		}

		time.Sleep(5 * time.Second)
		indexed := log.Archived()
		if len(indexed) != len(batches) {
			t.Fatalf("%d segments have an index, want %d", len(indexed), len(batches))
		}

		for _, f := range []Filter{
			{Role: "shop"}, {Role: "approle/shop"}, {Role: "ci/shop"},
			{Who: "shop", WhoRoles: []string{"shop", "ci/shop"}},
			{Mount: "auth"}, {Mount: "auth/ci"}, {Mount: "auth/hosts"}, {Mount: "auth/token"}, {Mount: "sys"},
			{Mount: "team/eu"}, {Mount: "moved"}, {Mount: "transit", Key: "acme"},
			{Key: "web", KeyVersion: 1}, {Key: "acme", KeyVersion: 2}, {KeyVersion: 1},
			{Kind: KindUse}, {Kind: KindLogin}, {Kind: KindChange}, {Kind: KindNode},
			{Accessors: []string{"other", `a"b`}},
			{Operations: fields{"jwt/sign": "", "jwt/revoke": "", "auth/token": ""}},
		} {
			wantSameAsFullScan(t, log, f)
		}
	})
}

// The server of release 0.8.0 wrote testdata/v0.8.0, while the role shop logged in and signed with the key web.
func TestIndexOfAnEarlierReleaseHidesNoRecord(t *testing.T) {
	t.Parallel()
	const written = "testdata/v0.8.0"
	dir := t.TempDir()
	files, err := os.ReadDir(written)
	must(t, err)
	for _, file := range files {
		content, err := os.ReadFile(filepath.Join(written, file.Name()))
		must(t, err)
		must(t, os.WriteFile(filepath.Join(dir, file.Name()), content, 0o600))
	}

	synctest.Test(t, func(t *testing.T) {
		log := open(t, audit.Options{Dir: dir})
		stamp := log.Stamp(1)
		if stamp == "" {
			t.Fatal("the first segment has no index")
		}

		for _, f := range []Filter{
			{Role: "approle/shop"}, {Who: "shop", WhoRoles: []string{"shop"}}, {Mount: "auth/approle", Kind: KindLogin},
			{Key: "web", KeyVersion: 1, Kind: KindUse}, {Kind: KindChange},
			{Operations: fields{"transit/sign": "", "transit/keys/create": ""}},
			{CorrelationID: "https://ci.example/results?[redacted]"},
		} {
			wantSameAsFullScan(t, log, f)
		}

		time.Sleep(5 * time.Second)
		if log.Stamp(1) != stamp {
			t.Error("the segment or its index was rewritten")
		}
	})
}
