package search

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/signet-kms/signet/audit"
)

func TestKindsTextsAndExclusions(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		log := open(t, audit.Options{Dir: dir})
		const hash = audit.HashPrefix + "abcdef"
		must(t, log.Append( // from seq 2
			&audit.Record{Type: "request", RequestID: "2", Operation: "transit/sign", Method: "POST", Key: "web", Application: "Shop", Outcome: "ok", Input: hash},
			&audit.Record{Type: "request", RequestID: "3", Path: "team/sign/web", Method: "POST", Outcome: "refused", Code: "invalid_token"},
			&audit.Record{Type: "intent", RequestID: "4", Operation: "a/new-write", Method: "POST", Proposal: "p", Fields: map[string]string{"reason": "a leak"}},
			&audit.Record{Type: "outcome", RequestID: "4", Operation: "a/new-write", Method: "POST", Proposal: "p", Outcome: "ok", Fields: map[string]string{"reason": "a leak"}},
			&audit.Record{Type: "request", RequestID: "6", Operation: "transit/keys/read", Method: "GET", Key: "web", Outcome: "ok"},
			&audit.Record{Type: "request", RequestID: "7", Operation: "transit/keys/read", Method: "GET", Outcome: "refused", Code: "permission_denied"},
			&audit.Record{Type: "request", RequestID: "8", Operation: "sys/storage/raft/snapshot", Method: "GET", Outcome: "ok"},
			&audit.Record{Type: "intent", RequestID: "9", Operation: "sys/console/session/renew", Method: "POST", Proposal: "q"},
			&audit.Record{Type: "outcome", RequestID: "9", Operation: "sys/console/session/renew", Method: "POST", Proposal: "q", Outcome: "ok"},
			&audit.Record{Type: "request", RequestID: "11", Operation: "jwt/sign", Method: "POST", Issuer: "acme", Outcome: "ok", Items: 2},
			&audit.Record{Type: "chunk", RequestID: "11", Issuer: "acme", Chunk: 1, Hashes: []audit.ItemHash{{JTI: "j1"}, {Code: "bad"}}},
		))
		check := func() {
			for f, want := range map[*Filter]string{
				{Kind: KindUse}:               "[2 3 11 12] [ok] 2 2 [refused] 2 2",
				{Kind: KindChange}:            "[4 5] [ok] 1 1",
				{Kind: KindRead}:              "[6 7 8] [ok] 2 2 [refused] 1 1",
				{Kind: KindLogin}:             "[9 10] [ok] 1 1",
				{FromSeq: 6, ToSeq: 7}:        "[6 7] [ok] 1 1 [refused] 1 1",
				{FromSeq: 99}:                 "[]",
				{Texts: []string{"sHOP"}}:     "[2] [ok] 1 1",
				{Texts: []string{"a le"}}:     "[4 5] [ok] 1 1",
				{Texts: []string{"j1"}}:       "[11 12] [ok] 1 1",
				{Texts: []string{"reason"}}:   "[]",
				{Texts: []string{"bcde"}}:     "[]",
				{Texts: []string{hash}}:       "[2] [ok] 1 1",
				{Texts: []string{"j1", "ba"}}: "[]", // of two items

				{SkipReads: true, FromSeq: 5, ToSeq: 10}:                         "[5 7 8] [ok] 2 2 [refused] 1 1",
				{Key: "web", Exclude: []Filter{{Who: "Shop"}, {Kind: KindRead}}}: "[3] [refused] 1 1",
				{Key: "web", Exclude: []Filter{{Texts: []string{"TRANSIT"}}}}:    "[3] [refused] 1 1",
				{Kind: KindChange, Exclude: []Filter{{Type: "intent"}}}:          "[5] [ok] 1 1",
				{Key: "acme", Exclude: []Filter{{Outcome: "ok"}}}:                "[11 12] [refused] 1 1",
				{Key: "acme", Exclude: []Filter{{Code: "bad"}, {Type: "chunk"}}}: "[11] [ok] 1 1",
				{Key: "acme", Exclude: []Filter{{Code: "bad"}, {JTI: "j1"}}}:     "[]",
			} {
				if got := answer(t, log, *f, "outcome"); got != want {
					t.Errorf("%+v: %s, want %s", *f, got, want)
				}
			}
		}
		check()
		compressFirst(t, log, dir)
		check()

		for _, f := range []Filter{
			{Kind: "write"}, {Texts: []string{""}}, {FromSeq: 2, ToSeq: 1}, {Exclude: make([]Filter, MaxExcluded+1)},
			{Exclude: []Filter{{Address: "host"}}}, {Exclude: []Filter{{ToSeq: 1}}}, {Exclude: []Filter{{Exclude: []Filter{{}}}}},
		} {
			if err := f.Validate(); !errors.Is(err, ErrInvalid) {
				t.Errorf("%+v: %v", f, err)
			}
		}
	})
}
