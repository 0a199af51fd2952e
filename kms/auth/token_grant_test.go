package auth

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/test/harness/testtier"
)

// globRegexp translates a glob to a regular expression, as a reference implementation.
func globRegexp(glob string) *regexp.Regexp {
	return regexp.MustCompile(`\A(?s:` + strings.ReplaceAll(regexp.QuoteMeta(glob), `\*`, `.*`) + `)\z`)
}

func FuzzMatchGlob(f *testing.F) {
	for _, s := range []string{"*|a", "a*|a", "*a|ba", "a*a|a", "a*a|aa", "a*b*c|abbc", "a**b|ab", "|", "*|", "ab*ba|aba", "a*bc*bc|abcbc", "a*b|acb"} {
		glob, name, _ := strings.Cut(s, "|")
		f.Add(glob, name)
	}
	f.Fuzz(func(t *testing.T, glob, name string) {
		if len(glob) > 100 || len(name) > 1000 || !utf8.ValidString(glob) || !utf8.ValidString(name) {
			return // skip long inputs, and invalid UTF-8, which regexp matches differently
		}
		if got, want := matchGlob(glob, name), globRegexp(glob).MatchString(name); got != want {
			t.Errorf("%q on %q: %v, want %v", glob, name, got, want)
		}
	})
}

// callerOf returns a call with the given policies and, optionally, sudo on its path.
func callerOf(t *testing.T, sudo bool, policies ...string) *node.Call {
	t.Helper()
	text := `path "auth/token/*" { capabilities = ["update"] }`
	if sudo {
		text = `path "auth/token/*" { capabilities = ["update", "sudo"] }`
	}
	p, err := policy.Parse("p", text)
	if err != nil {
		t.Fatal(err)
	}
	return &node.Call{
		Origin: node.Origin{Path: "auth/token/create/r"},
		Caller: policy.Caller{Policies: policies, Root: slices.Contains(policies, "root"), ACL: policy.Compile(p)},
	}
}

func TestTokenRoleGrantedPolicies(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name      string
		role      authstate.TokenRole
		caller    string // the caller's policy names; the word "sudo" grants the sudo capability
		requested any    // requested policy names as one string, or nil
		want      string // expected policy names; "" if the request must be refused
	}{
		{"no lists, caller's policy", authstate.TokenRole{}, "a b", "a", "a"},
		{"no lists, policy that the caller lacks", authstate.TokenRole{}, "a", "b", ""},
		{"no lists, all with sudo", authstate.TokenRole{}, "a sudo", "b", "b default"},
		{"no lists, none requested", authstate.TokenRole{}, "a default", nil, "a default"},
		{"no lists, none requested, caller without default", authstate.TokenRole{}, "a sudo", nil, "a"},
		{"allowed beyond the caller", authstate.TokenRole{Allowed: []string{"x", "y"}}, "a", "x", "default x"},
		{"all allowed when nothing is asked", authstate.TokenRole{Allowed: []string{"x", "y"}}, "a", nil, "default x y"},
		{"caller's policy not listed by the role", authstate.TokenRole{Allowed: []string{"x"}}, "a", "a", ""},
		{"unlisted policy with sudo", authstate.TokenRole{Allowed: []string{"x"}}, "a sudo", "a", ""},
		{"glob", authstate.TokenRole{AllowedGlobs: []string{"team-*"}}, "a", "team-x", "default team-x"},
		{"glob, outside", authstate.TokenRole{AllowedGlobs: []string{"team-*"}}, "a", "teamx", ""},
		{"glob alone gives nothing by itself", authstate.TokenRole{AllowedGlobs: []string{"*"}}, "a", nil, "default"},
		{"disallowed wins over allowed", authstate.TokenRole{Allowed: []string{"x"}, Disallowed: []string{"x"}}, "x", "x", ""},
		{"disallowed wins over sudo", authstate.TokenRole{Disallowed: []string{"x"}}, "a sudo", "x", ""},
		{"disallowed alone gives nothing more", authstate.TokenRole{Disallowed: []string{"x"}}, "a", "b", ""},
		{"disallowed glob wins over glob", authstate.TokenRole{AllowedGlobs: []string{"*"}, DisallowedGlobs: []string{"*-admin"}}, "a", "web-admin", ""},
		{"disallowed applies to inherited policies", authstate.TokenRole{Disallowed: []string{"b"}}, "a b", nil, ""},
		{"one refused policy fails the request", authstate.TokenRole{Allowed: []string{"x"}}, "a", "x z", ""},
		{"other spellings are the same", authstate.TokenRole{Disallowed: []string{"x"}, AllowedGlobs: []string{"*"}}, "a", "X", ""},
		{"root by glob", authstate.TokenRole{AllowedGlobs: []string{"*"}}, "a sudo", "root", ""},
		{"root by name", authstate.TokenRole{Allowed: []string{"root"}}, "a sudo", "root", ""},
		{"root by name, inherited", authstate.TokenRole{Allowed: []string{"root"}}, "a", nil, ""},
		{"root in another spelling", authstate.TokenRole{AllowedGlobs: []string{"*"}}, "a", " ROOT", ""},
		{"root gives root by name", authstate.TokenRole{Allowed: []string{"root"}}, "root", "root", "root"},
		{"root cannot grant root by glob", authstate.TokenRole{AllowedGlobs: []string{"*"}}, "root", "root", ""},
		{"root is disallowed to root", authstate.TokenRole{Disallowed: []string{"root"}}, "root", nil, ""},
		{"default disallowed is not added", authstate.TokenRole{Allowed: []string{"x"}, Disallowed: []string{"default"}}, "a", "x", "x"},
		{"default disallowed by a glob is not added", authstate.TokenRole{Allowed: []string{"x"}, DisallowedGlobs: []string{"def*"}}, "a", "x", "x"},
		{"default disallowed and asked for", authstate.TokenRole{Disallowed: []string{"default"}}, "default", "default", ""},
		{"role without default", authstate.TokenRole{Allowed: []string{"x"}, NoDefault: true}, "default", nil, "x"},
		{"role without default, asked for", authstate.TokenRole{Allowed: []string{"x"}, NoDefault: true}, "default", "default x", ""},
		{"role without default, inherited", authstate.TokenRole{NoDefault: true}, "a default", nil, "a"},
		{"role without default, but it lists it", authstate.TokenRole{Allowed: []string{"default", "x"}, NoDefault: true}, "a", nil, "default x"},
		{"nothing left", authstate.TokenRole{Allowed: []string{"x"}, NoDefault: true}, "a", []string{}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			var req TokenRequest
			switch requested := c.requested.(type) {
			case string:
				req.Policies = strings.Fields(requested)
				if strings.HasPrefix(requested, " ") {
					req.Policies = []string{requested}
				}
			case []string:
				req.Policies = requested
			}
			has := strings.Fields(c.caller)
			sudo := slices.Contains(has, "sudo")
			has = slices.DeleteFunc(has, func(s string) bool { return s == "sudo" })
			got, err := grantable(callerOf(t, sudo, has...), &req, &c.role)
			if text := strings.Join(got, " "); text != c.want || (err == nil) != (c.want != "") {
				t.Errorf("got %q, %v, want %q", text, err, c.want)
			}
		})
	}
}

// For random roles and requests, each granted policy is allowed by the role. If the role has no
// allow list, the token's creator must have each granted policy, or sudo. Disallowed policies are
// never granted, and only a root token grants the root policy.
func TestGrantedPoliciesComeFromRoleOrCreator(t *testing.T) {
	t.Parallel()
	names := []string{"a", "ab", "abc", "b", "default", "root", "team-a", "team-root"}
	spelled := append(slices.Clone(names), "A", " ab ", "ROOT", "Root\t", "Default", "team-A")
	globs := []string{"*", "a*", "*b", "team-*", "r*", "*oo*", "d*t", "a*c", "ab"}
	r := rand.New(rand.NewPCG(3, 4))
	pick := func(from []string, odds int) (out []string) {
		for _, s := range from {
			if r.IntN(odds) == 0 {
				out = append(out, s)
			}
		}
		return out
	}
	compiled := map[string]*regexp.Regexp{}
	for _, g := range globs {
		compiled[g] = globRegexp(g)
	}
	matches := func(globs []string, name string) bool {
		return slices.ContainsFunc(globs, func(g string) bool { return compiled[g].MatchString(name) })
	}
	given, rounds := 0, 50_000
	if testtier.Quick() {
		rounds = 5000
	}
	for range rounds {
		role := authstate.TokenRole{Allowed: pick(names, 4), Disallowed: pick(names, 8), NoDefault: r.IntN(3) == 0}
		if r.IntN(2) == 0 {
			role.AllowedGlobs, role.DisallowedGlobs = pick(globs, 5), pick(globs, 12)
		}
		sudo, has := r.IntN(4) == 0, pick(names[:5], 2)
		if r.IntN(10) == 0 {
			has = append(has, "root")
		}
		req := TokenRequest{Policies: pick(spelled, 5), NoDefaultPolicy: r.IntN(3) == 0}
		through := &role
		if r.IntN(4) == 0 {
			through, role = nil, authstate.TokenRole{}
		}
		c := callerOf(t, sudo, has...)
		got, err := grantable(c, &req, through)
		if err != nil {
			continue
		}
		given++
		listed := len(role.Allowed)+len(role.AllowedGlobs) != 0
		for _, name := range got {
			allowed := slices.Contains(role.Allowed, name) || matches(role.AllowedGlobs, name) || name == "default" && !role.NoDefault
			switch {
			case name == "root" && !c.Caller.Root, name == "root" && listed && !slices.Contains(role.Allowed, name),
				slices.Contains(role.Disallowed, name), matches(role.DisallowedGlobs, name),
				listed && !allowed, !listed && !sudo && !c.Caller.Root && !slices.Contains(has, name), name == "default" && req.NoDefaultPolicy:
				t.Fatalf("a caller with %q (sudo %v) got %q of %q by the role %+v, asking for %q", has, sudo, name, got, role, req.Policies)
			}
		}
	}
	if given < rounds/50 {
		t.Fatalf("only %d tokens were given: too few for a meaningful test", given)
	}
}

// wantRejection checks that err contains the given words, or that it is nil if there are none.
func wantRejection(t *testing.T, name string, err error, words string) {
	t.Helper()
	switch {
	case words == "":
		if err != nil {
			t.Errorf("%s: unexpected error: %v", name, err)
		}
	case err == nil || !strings.Contains(err.Error(), words):
		t.Errorf("%s: got error %v, want one with %q", name, err, words)
	}
}

func emptyBatchToken() *authstate.Token {
	return authstate.BatchToken(authstate.BatchContent(&authstate.Batch{}, &authstate.Token{}), make([]byte, 32))
}

func TestAuthorizeServiceToken(t *testing.T) {
	t.Parallel()
	periodic := &authstate.TokenRole{Period: 60}
	for _, tc := range []struct {
		name, caller string
		request      TokenRequest
		role         *authstate.TokenRole
		want         string
	}{
		{"ordinary child", "plain", TokenRequest{}, nil, ""},
		{"caller with a use limit", "limited", TokenRequest{}, nil, "num_uses"},
		{"caller with a batch token", "batch", TokenRequest{}, nil, "batch tokens"},
		{"unknown role", "sudo", TokenRequest{Role: "r"}, nil, "unknown role"},
		{"policy that the caller lacks", "plain", TokenRequest{Policies: []string{"b"}}, nil, "subset of parent"},
		{"root policy", "sudo", TokenRequest{Policies: []string{"root"}}, nil, "being root"},
		{"orphan", "plain", TokenRequest{Orphan: true}, nil, "orphan token"},
		{"orphan with sudo", "sudo", TokenRequest{Orphan: true}, nil, ""},
		{"orphan through create-orphan", "plain", TokenRequest{Orphan: true, OrphanPath: true}, nil, ""},
		{"orphan through a role", "plain", TokenRequest{Orphan: true}, &authstate.TokenRole{}, ""},
		{"period", "plain", TokenRequest{Period: time.Hour}, nil, "periodic token"},
		{"period with sudo", "sudo", TokenRequest{Period: time.Hour}, nil, ""},
		{"period through a periodic role", "plain", TokenRequest{Period: time.Hour}, periodic, ""},
		{"period through another role", "plain", TokenRequest{Period: time.Hour}, &authstate.TokenRole{}, "periodic"},
	} {
		c := callerOf(t, tc.caller == "sudo", "a")
		c.UseConsumed = tc.caller == "limited"
		c.Token = &authstate.Token{}
		if tc.caller == "batch" {
			c.Token = emptyBatchToken()
		}

		_, err := authorizeServiceToken(c, &tc.request, tc.role)
		wantRejection(t, tc.name, err, tc.want)
	}
}

func TestCheckBatch(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name    string
		request TokenRequest
		role    *authstate.TokenRole
		want    string
	}{
		{"TTL", TokenRequest{TTL: time.Hour}, nil, ""},
		{"explicit maximum", TokenRequest{ExplicitMax: time.Hour}, nil, "explicit_max_ttl"},
		{"use limit", TokenRequest{Uses: 1}, nil, "num_uses"},
		{"period", TokenRequest{Period: time.Hour}, nil, "period"},
		{"role with a use limit", TokenRequest{}, &authstate.TokenRole{Uses: 1}, "token_num_uses"},
	} {
		wantRejection(t, tc.name, tc.request.checkBatch(tc.role), tc.want)
	}
}

func TestCheckRenewable(t *testing.T) {
	t.Parallel()
	onLastUse := &authstate.Token{Hash: []byte("caller"), Renewable: true, Expire: 1}
	c := &node.Call{View: &replica.View{State: state.New()}, Token: onLastUse, UseConsumed: true}
	login := &authstate.Token{Path: authstate.LoginPath, Meta: map[string]string{authstate.LoginRole: "r"}}

	for _, tc := range []struct {
		name      string
		token     *authstate.Token
		increment time.Duration
		want      string
	}{
		{"renewable", &authstate.Token{Renewable: true, Expire: 1}, 0, ""},
		{"batch token", emptyBatchToken(), 0, "batch tokens"},
		{"login role restricted", login, 0, "log in again"},
		{"token role deleted", &authstate.Token{Renewable: true, Expire: 1, Role: "r"}, 0, "could not be found"},
		{"no expiry", &authstate.Token{Renewable: true}, 0, "never expires"},
		{"not renewable", &authstate.Token{Expire: 1}, 0, "non-renewable"},
		{"negative increment", &authstate.Token{Renewable: true, Expire: 1}, -time.Second, "negative"},
		{"last use", onLastUse, 0, "last use"},
	} {
		wantRejection(t, tc.name, checkRenewable(c, tc.token, tc.increment), tc.want)
	}
}
