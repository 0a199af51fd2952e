package oauth

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/profile"
	"github.com/signet-kms/signet/kms/state/grant"
)

// After the commit, no error may invite a client to send its code again.
func TestErrorsAfterCommitDoNotInviteARetry(t *testing.T) {
	t.Parallel()
	for _, c := range [][2]error{{nil, nil}, {keyring.ErrSealed, errs.OutcomeUnknown}, {errs.NoLeader, errs.OutcomeUnknown}, {errs.InvalidScope, errs.InvalidScope}} {
		if got := afterCommit(c[0]); !errors.Is(got, c[1]) {
			t.Errorf("%v becomes %v, want %v", c[0], got, c[1])
		}
	}
}

// A reuse whose proposal was sent twice must still raise its alarm.
func TestResentReuseIsRecordedAsReuse(t *testing.T) {
	t.Parallel()
	for reused, want := range map[bool]string{true: "reuse", false: "ended"} {
		a := &gate.Admission{}
		err := (&session{reused: reused}).turned(a, &grant.Result{Outcome: grant.Ended})
		if got := a.Record.Fields["reason"]; got != want || !errors.Is(err, errs.InvalidGrant) {
			t.Errorf("reason %q and %v, want %q", got, err, want)
		}
	}
}

func TestVerifierSyntax(t *testing.T) {
	t.Parallel()
	a := strings.Repeat("a", 42)
	for text, valid := range map[string]bool{a: false, a + "~": true, a + a + a + "-.": true, a + a + a + "-._": false, a + "+" + a: false, a + "é": false, a + "a\n": false} {
		if validVerifier(text) != valid {
			t.Errorf("%q: valid is %v", text, !valid)
		}
	}
}

func TestTokenRequestRedacts(t *testing.T) {
	t.Parallel()
	req := &TokenRequest{Code: "hunter2", CodeVerifier: "hunter2", RefreshToken: "hunter2"}
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q"} {
		if out := fmt.Sprintf(verb+verb, req, *req); strings.Contains(out, "hunter2") {
			t.Errorf("%s shows a secret: %s", verb, out)
		}
	}
	if out, err := json.Marshal(req); err == nil {
		t.Errorf("a token request was written as JSON: %s", out)
	}
}

func TestEarlyTokensFit(t *testing.T) {
	t.Parallel()
	w := &session{checked: &profile.Request{}, checkedAt: 100}
	for name, tc := range map[string]struct {
		claims                   profile.Request
		committed, revokedBefore int64
		want                     bool
	}{
		"same second":            {committed: 100, revokedBefore: 100, want: true},
		"later commit":           {committed: 101, want: true},
		"dated after the commit": {committed: 99},
		"revoked":                {committed: 101, revokedBefore: 101},
		"another scope":          {committed: 100, claims: profile.Request{Scope: "read"}},
		"another audience":       {committed: 100, claims: profile.Request{Audience: []string{"a"}}},
		"other rights":           {committed: 100, claims: profile.Request{Claims: []byte(`{"role":"guest"}`)}},
	} {
		if got := w.earlyTokensFit(&tc.claims, tc.committed, tc.revokedBefore); got != tc.want {
			t.Errorf("%s: got %t, want %t", name, got, tc.want)
		}
	}
}
