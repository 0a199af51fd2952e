package jwttest

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// withAndWithoutExplain returns the verdict of ask for the options d. It then asks again with
// Explain, so that every token in this package's tests also tests its explanation.
func withAndWithoutExplain(t testing.TB, d jwt.VerifyOptions, ask func(jwt.VerifyOptions) jwt.Verdict) jwt.Verdict {
	t.Helper()
	v := ask(d)
	if d.Explain {
		checkExplanation(t, v)
		return v
	}
	if v.Checks != nil {
		t.Errorf("checks without explain: %+v", v)
	}
	if d.SingleUse && v.Active {
		return v // the token is used up now
	}
	d.Explain = true
	again := ask(d)
	checkExplanation(t, again)
	again.Checks = nil
	if clockDecided := again.Reason == "expired" || v.Reason == "not_yet_valid"; !clockDecided && !reflect.DeepEqual(v, again) {
		t.Errorf("explain changed the verdict from %+v to %+v", v, again)
	}
	return v
}

// checkExplanation checks the rules that hold for every list of checks.
func checkExplanation(t testing.TB, v jwt.Verdict) {
	t.Helper()
	var first wire.JWTReason
	results := map[wire.JWTCheckName]wire.JWTCheckResult{}
	for _, c := range v.Checks {
		if (c.Result == wire.JWTFailed) != (c.Reason != "") || c.Message == "" || strings.Contains(c.Message, "<nil>") {
			t.Errorf("%+v", c)
		}
		if results[c.Name] = c.Result; first == "" {
			first = c.Reason
		}
	}
	wantChecks := 11
	if v.Bound {
		wantChecks++ // the proof
	}
	if string(first) != v.Reason || len(results) != wantChecks || len(v.Checks) != wantChecks {
		t.Errorf("the reason is %q, and the checks are %+v", v.Reason, v.Checks)
	}
	if results[wire.JWTCheckSignature] != wire.JWTPassed && slices.ContainsFunc(v.Checks[min(3, len(v.Checks)):], func(c wire.JWTCheck) bool { return c.Result != wire.JWTNotChecked }) {
		t.Errorf("a token without a valid signature was examined: %+v", v.Checks)
	}
}

// failures lists the failed checks of a verdict, as in "time:expired scopes:insufficient_scope".
func failures(v jwt.Verdict) string {
	var out []string
	for _, c := range v.Checks {
		if c.Result == wire.JWTFailed {
			out = append(out, fmt.Sprintf("%s:%s", c.Name, c.Reason))
		}
	}
	return strings.Join(out, " ")
}

func withZeroSignature(token string) string {
	return token[:strings.LastIndexByte(token, '.')+1] + base64.RawURLEncoding.EncodeToString(make([]byte, 64))
}

// An explanation lists every failed check, and quotes nothing of the token.
func TestExplainListsEveryFailure(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	n.Profile("acme", "narrow", `{"typ":"JWT","subject":"^admin:"}`)
	n.Application("shop", wire.ApplicationRequest{})
	n.Block("shop", true)
	sign := func(claims string, args ...any) string {
		token, err := signPayload(n, fmt.Appendf(nil, claims, args...))
		n.Succeeds(err)
		return token
	}
	const iss = `"iss":"https://acme.example"`
	later := time.Now().Add(time.Hour).Unix()
	wrong := sign(`{"iss":"QUOTED","sub":"QUOTED","aud":"QUOTED","scope":"QUOTED","jti":"QUOTED","client_id":"shop","exp":1}`)
	revoked, used := n.MustIssue("acme", "user:1"), n.MustIssue("acme", "user:2")
	mustRevoke(n, "acme", jwt.RevokeRequest{Token: revoked})
	verdict(n, "acme", used, jwt.VerifyOptions{SingleUse: true})
	mustRevoke(n, "acme", jwt.RevokeRequest{Subject: "user:2"})
	for _, c := range []struct {
		token         string
		demand        jwt.VerifyOptions
		want, message string
	}{
		{wrong, jwt.VerifyOptions{Profile: "narrow", Audience: "a", Scope: "s"},
			"type:wrong_type issuer:wrong_issuer audience:wrong_audience time:expired profile:wrong_type revoked:revoked scopes:insufficient_scope", "application is blocked"},
		{withZeroSignature(wrong), jwt.VerifyOptions{Profile: "narrow", Audience: "a"}, "signature:bad_signature", "does not match"},
		{segment(wrong, 0, base64.RawURLEncoding.EncodeToString(bytes.Replace(mustPart(t, wrong, 0), []byte(`"alg":"`), []byte(`"alg":"HS256","x":"`), 1))),
			jwt.VerifyOptions{}, "signature:bad_signature", "alg is not the algorithm"},
		{"QUOTED.QUOTED", jwt.VerifyOptions{}, "form:malformed", "wrong number of segments"},
		{sign(`{"sub":"QUOTED"}`), jwt.VerifyOptions{}, "form:malformed", "exp is missing"},
		{sign(`{"QUOTED":1,"QUOTED":2}`), jwt.VerifyOptions{}, "form:malformed", "the payload"},
		{sign(`{%s,"iat":1,"exp":%d}`, iss, later), jwt.VerifyOptions{MaxAge: time.Minute}, "time:expired", "older than max_age"},
		{sign(`{%s,"nbf":%d,"exp":%[2]d}`, iss, later), jwt.VerifyOptions{}, "time:not_yet_valid", "in the future"},
		{revoked, jwt.VerifyOptions{Audience: "a"}, "audience:wrong_audience revoked:revoked", "this token was revoked"},
		{used, jwt.VerifyOptions{}, "single_use:replayed revoked:revoked", "subject or client"},
		{n.MustIssue("acme", "user:3"), jwt.VerifyOptions{}, "", "requires no audience"},
	} {
		c.demand.Explain = true
		v := verdict(n, "acme", c.token, c.demand)
		if text := fmt.Sprint(v.Checks); failures(v) != c.want || !strings.Contains(text, c.message) || strings.Contains(text, "QUOTED") {
			t.Errorf("want %q with %q: %s", c.want, c.message, text)
		}
	}
}

// A batch explains each token. A forged token looks the same whatever the state has on the token
// that it imitates, and unusable key versions look alike.
func TestExplainRevealsNoStateWithoutASignature(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	good, revoked := n.MustIssue("acme", "user:1"), n.MustIssue("acme", "user:2")
	mustRevoke(n, "acme", jwt.RevokeRequest{Token: revoked})
	seen := map[string][]wire.JWTCheck{}
	for _, s := range keystate.VersionStates() {
		tokens := []string{good, withZeroSignature(good), withZeroSignature(revoked), ""}
		got, err := n.JWT.Verify(callWith(n, "acme", "jwt/verify/acme", s), "acme", jwt.VerifyOptions{Explain: true}, tokens, true)
		n.Succeeds(err)
		for _, v := range got[:3] {
			checkExplanation(t, v)
		}
		for _, v := range got[1:3] {
			if before, ok := seen[v.Reason]; ok && !slices.Equal(before, v.Checks) {
				t.Errorf("%s: %+v, and before %+v", s, v.Checks, before)
			}
			seen[v.Reason] = v.Checks
		}
		if s == keystate.Compromised && failures(got[0]) != "key:key_compromised" || got[3].Err == nil || got[3].Checks != nil {
			t.Errorf("%s: %+v", s, got)
		}
	}
}

func TestExplainIsNoDecryptionOracle(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	nestedIssuer(n, "acme")
	n.Issuer("other", "", `{}`)
	kid, signed := n.Latest("rsa").KID, n.MustIssue("acme", "user:1")
	in := func(content string) string { return encrypted(n, kid, "JWT", content, nil) }
	withoutExp, err := signPayload(n, []byte(`{}`))
	n.Succeeds(err)
	for want, tokens := range map[string][]string{
		"signature:bad_signature": {in(withZeroSignature(signed)), segment(in(signed), 1, "AAAA"), segment(in(signed), 3, "AAAA")},
		"signature:unknown_key":   {in(n.MustIssue("other", "user:1")), encrypted(n, "unknown", "JWT", signed, nil)},
		"form:malformed":          {in("a.b"), in(signed + "\n"), in(withoutExp), encrypted(n, kid, "", signed, nil)},
	} {
		first := decrypted(n, "acme", tokens[0], jwt.VerifyOptions{Explain: true})
		for _, token := range tokens[1:] {
			if v := decrypted(n, "acme", token, jwt.VerifyOptions{Explain: true}); failures(v) != want || !slices.Equal(v.Checks, first.Checks) {
				t.Errorf("%s: %+v differs from %+v", want, v.Checks, first.Checks)
			}
		}
	}
}

func TestExplainAloneUsesNothingUp(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	token := n.MustIssue("acme", "user:1")
	for _, step := range []struct {
		singleUse bool
		message   string
	}{{false, "did not use it up"}, {false, "did not use it up"}, {true, "this request used the token up"}, {false, "an earlier request"}, {true, "an earlier request"}} {
		if v := verdict(n, "acme", token, jwt.VerifyOptions{Explain: true, SingleUse: step.singleUse}); !strings.Contains(fmt.Sprint(v.Checks), step.message) {
			t.Errorf("want %q: %+v", step.message, v.Checks)
		}
	}
}

// The commit of a use can refuse a token that passed every check on the request's view.
func TestExplainNamesALostRace(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	for want, overtake := range map[string]func(token string){
		"single_use:replayed": func(token string) { verdict(n, "acme", token, jwt.VerifyOptions{SingleUse: true}) },
		"revoked:revoked":     func(token string) { mustRevoke(n, "acme", jwt.RevokeRequest{Token: token}) },
	} {
		token := n.MustIssue("acme", "user:1")
		slow := n.RootCall("jwt/verify/acme")
		overtake(token)
		got, err := n.JWT.Verify(slow, "acme", jwt.VerifyOptions{Explain: true, SingleUse: true}, []string{token}, false)
		n.Succeeds(err)
		if checkExplanation(t, got[0]); failures(got[0]) != want {
			t.Errorf("want %s: %+v", want, got[0].Checks)
		}
	}
}

func TestExplainLeavesTheAuditRecordAlone(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	token := n.MustIssue("acme", "user:1")
	record := func(explain bool) audit.Record {
		c := n.RootCall("jwt/verify/acme")
		_, err := n.JWT.Verify(c, "acme", jwt.VerifyOptions{Explain: explain, Audience: "a", Scope: "s"}, []string{token}, false)
		n.Succeeds(err)
		records := n.RecordsOf(c)
		if len(records) != 1 {
			t.Fatalf("%+v", records)
		}
		return records[0]
	}
	plain, explained := record(false), record(true)
	explained.Seq, explained.Time, explained.RequestID, explained.Duration = plain.Seq, plain.Time, plain.RequestID, plain.Duration
	if !reflect.DeepEqual(plain, explained) {
		t.Errorf("without explain: %+v\nwith it: %+v", plain, explained)
	}
}
