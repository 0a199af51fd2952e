package auditquery

import (
	"testing"
	"time"

	"github.com/signet-kms/signet/audit/search"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/node"
)

func TestAnswerOfAnEarlierReleaseIsMarkedWhereItMayDiffer(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]bool{
		"key=web": false, "kind=use": true, "kind=use&operation=transit/sign": false, "kind=node": false,
		"outcome=ok": true, "outcome=ok&operation=auth/*": false, "outcome=refused": false, "kid=a": true, "kid=a&operation=auth/*": false,
		"key_version=1": true, "key_version=1&operation=transit/sign": false,
	} {
		for rules := range matchRules + 1 {
			q, err := parseQuery(text, true)
			if err != nil {
				t.Fatal(err)
			}
			a := &answer{Rules: rules, Counts: wire.AuditCounts{Total: wire.AuditTally{Requests: 1}}}
			f := &fanout{query: q, filter: q.Filter, cursor: new(cursor), parts: []*part{{position: new(position), answer: a}}}
			if out := f.advance(); out.Incomplete != (want && rules == 0) {
				t.Errorf("%s, rules %d: %+v", text, rules, out)
			}
		}
	}
}

func TestAnswerUnderRules1IsCompleteButWarnsWhereItMayDiffer(t *testing.T) {
	t.Parallel()
	hit := search.Hit{Line: `{"operation":"transit/keys/read","accessor":"a","outcome":"refused","code":"not_found"}`}
	for text, want := range map[string]bool{
		"key=web": false, "kind=use": false, "kind=read&operation=transit/*": false, "outcome=ok": false,
		"kind=read": true, "kind=login": true, "exclude=kind:change": true, "outcome=refused": true, "outcome=ok&code=not_found": true,
	} {
		q, err := parseQuery(text, false)
		if err != nil {
			t.Fatal(err)
		}
		for rules := 1; rules <= matchRules; rules++ {
			p := &part{position: new(position), answer: &answer{Rules: rules, Hits: []search.Hit{hit}}}
			f := &fanout{call: new(node.Call), query: q, filter: q.Filter, parts: []*part{p}}
			f.warnOfRules1()
			f.warnOfMissingRoles(t.Context())
			warnings, caveats := f.call.Warned(), f.caveatsOfPage(false)
			if caveats != nil || (warnings != nil) != (want && rules == 1) {
				t.Errorf("%s, rules %d: warnings %q, caveats %q", text, rules, warnings, caveats)
			}
		}
	}
}

func TestEmptyListOfAnEarlierReleaseMarksItsRefusals(t *testing.T) {
	t.Parallel()
	f := &fanout{filter: search.Filter{Outcome: "refused"}}
	for method, want := range map[string]bool{"LIST": true, "GET": false} {
		if f.differsWithoutRules(&answer{Hits: []search.Hit{{Line: `{"method":"` + method + `","code":"not_found"}`}}}) != want {
			t.Errorf("%s: want %t", method, want)
		}
	}
}

// A node of an earlier release refuses a question with a member that it does not know.
func TestOrdinaryQuestionHasNoNewMembers(t *testing.T) {
	t.Parallel()
	f := &fanout{service: new(Service), call: new(node.Call), query: &query{terms: terms{Mode: counting}}, filter: search.Filter{KID: "a", KIDKey: "web"}}
	if got := f.questionFor(&part{position: new(position)}).Terms.String(); got != `{"mode":"count","filter":{"kid":"a","kid_key":"web"}}` {
		t.Error(got)
	}
}

func TestSingleRequestsOfAnEarlierReleaseAreCertain(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]bool{`{"outcome":"ok"}`: false, `{"outcome":"ok","items":2}`: true} {
		f := &fanout{filter: search.Filter{Outcome: "ok"}}
		if f.differsWithoutRules(&answer{Hits: []search.Hit{{Line: line}}}) != want {
			t.Errorf("%s: want %v", line, want)
		}
	}
}

func TestCaveatEndsWithTheRecordsThatItConcerns(t *testing.T) {
	t.Parallel()
	for oldest, want := range map[int64]int{1: 1, 3: 0} {
		f := &fanout{query: &query{terms: terms{Mode: counting}}, parts: []*part{{position: &position{Oldest: time.Unix(oldest, 0)}}}}
		f.lacksBefore(2e9, "moved at %s")
		if got := f.caveatsOfPage(false); len(got) != want {
			t.Errorf("the log begins at %d: %q", oldest, got)
		}
	}
}

func TestFollowerLearnsTheDoubtsOfEveryRound(t *testing.T) {
	t.Parallel()
	p := &part{position: new(position), answer: &answer{Rules: matchRules, Progress: search.Progress{Doubts: []string{search.DoubtRewrap}}}}
	f := &fanout{query: &query{terms: terms{Mode: following}}, cursor: new(cursor), parts: []*part{p}}
	f.advance()
	p.answer = &answer{Rules: matchRules}
	if out := f.advance(); !out.Incomplete || len(out.Caveats) != 1 {
		t.Errorf("%+v", out)
	}
}
