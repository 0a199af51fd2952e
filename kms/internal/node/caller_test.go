package node

import (
	"testing"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/feature"
)

// Below feature level 2, a limited-use token is deleted as soon as its uses run out. Writes made
// with such a token are therefore authorized by its parent token.
func TestWriteAuthorityOfLimitedUseToken(t *testing.T) {
	t.Parallel()
	child := &authstate.Token{Hash: []byte("child"), Parent: []byte("parent")}
	for _, tc := range []struct {
		name  string
		level uint64
		call  Call
		want  string
	}{
		{"no token", 1, Call{}, ""},
		{"unlimited at level 1", 1, Call{Token: child}, "child"},
		{"limited at level 1", 1, Call{Token: child, UseConsumed: true}, "parent"},
		{"unlimited", feature.ExhaustedTokens, Call{Token: child}, "child"},
		{"limited", feature.ExhaustedTokens, Call{Token: child, UseConsumed: true}, "child"},
	} {
		tc.call.View = viewWith(func(r *records) { r.level = tc.level })
		if got := string(tc.call.Authority()); got != tc.want {
			t.Errorf("%s: authority = %q, want %q", tc.name, got, tc.want)
		}
	}
}

func TestThrottleSource(t *testing.T) {
	t.Parallel()
	origin := Origin{Remote: "192.0.2.1"}
	token := &authstate.Token{}
	known := policy.Caller{Accessor: "accessor"}
	public := policy.Caller{Public: true}

	for _, tc := range []struct {
		name string
		call *Call
		err  error
		want string // empty if the record must not be throttled
	}{
		{"before Begin", nil, errs.Sealed, "192.0.2.1"},
		{"unauthenticated", &Call{}, errs.InvalidToken, "192.0.2.1"},
		{"public client", &Call{Origin: origin, Token: token, Caller: public}, errs.BadRequest, "192.0.2.1"},
		{"rate limited", &Call{Token: token, Caller: known}, errs.RateLimited, "accessor"},
		{"blocked", &Call{Token: token, Caller: known}, errs.ApplicationBlocked, "accessor"},
		{"not counted", &Call{Token: token, Caller: known, Uncounted: true}, errs.BadRequest, "accessor"},
		{"authenticated", &Call{Token: token, Caller: known}, errs.BadRequest, ""},
	} {
		source, throttled := throttleSource(origin, tc.call, tc.err)
		if source != tc.want {
			t.Errorf("%s: source = %q, want %q", tc.name, source, tc.want)
		}
		if want := tc.want != ""; throttled != want {
			t.Errorf("%s: throttled = %t, want %t", tc.name, throttled, want)
		}
	}
}
