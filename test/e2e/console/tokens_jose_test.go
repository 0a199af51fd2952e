//go:build slow

package consoletest

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/browser"
	"github.com/signet-kms/signet/test/harness/wycheproof"
)

// evalModules runs the body of an async function and decodes its result. The body has `input`, and
// in `m` the exports of static/jose and of the screen's judge.js and draft.js.
func (p *page) evalModules(body string, input, result any) {
	p.t.Helper()
	must(p.t, json.Unmarshal([]byte(p.Eval(fmt.Sprintf(`(async (input) => {
		const names = ["jose/algorithms", "jose/find", "jose/token", "jose/verify", "screens/tokens/judge", "screens/tokens/draft"];
		const m = Object.assign({}, ...await Promise.all(names.map((name) => import(new URL(name + ".js", document.querySelector("script").src)))));
		%s
	})(%s).then(JSON.stringify)`, body, browser.JS(input)))), result))
}

// The page and client/jose judge the same tokens.
func TestTokensAgreeWithTheServer(t *testing.T) {
	t.Parallel()
	p := open(t, apitest.New(t), "tokens")
	compareWycheproofJWS(t, p)
	compareFormsAndClaims(t, p)
}

// jwsRulesAllow applies the rules of client/jose for a token's form and for its key, which is a JWK or a set.
func jwsRulesAllow(token string, key []byte) bool {
	parsed, err := jose.Parse(token)
	if err != nil {
		return false
	}
	if params, err := jose.ReadJWK(key); err == nil {
		return params.CheckVerify(parsed.Header.Alg) == nil
	}
	entries, err := jose.ReadJWKS(key)
	for _, e := range entries {
		if err == nil && e.KID == parsed.Header.KID {
			return e.CheckVerify(parsed.Header.Alg) == nil
		}
	}
	return false
}

// The server accepts the valid vectors that its rules allow, as TestWycheproofJOSE shows with its keyring.
func compareWycheproofJWS(t *testing.T, p *page) {
	const (
		twin  = "the vector is marked invalid, but equals the valid 357"
		short = "a short secret matches, and the page warns"
		weak  = "a small or ROCA key matches, and the page warns"
		set   = "a key of an ambiguous set matches, and the page warns"
	)
	deviations := map[string][2]string{ // vector → the page's state, and the reason
		"signature 367": {"good", twin}, "signature 370": {"good", twin},
		"key 10": {"warn", short}, "key 11": {"warn", short}, "key 12": {"warn", short},
		"key 7": {"warn", weak}, "key 8": {"warn", weak}, "crypto 46": {"warn", weak},
		"key 1": {"warn", set}, "key 4": {"warn", set}, "crypto 47": {"warn", set},
	}
	type vector struct {
		Name, Token, Key string
		accepted         bool
	}
	var vectors []vector
	for _, name := range []string{"signature", "key", "crypto", "encryption"} {
		var file struct {
			TestGroups []struct {
				Public, Private json.RawMessage
				Tests           []struct {
					TcID     int
					Result   string
					JWS, JWE any
				}
			}
		}
		raw, err := fs.ReadFile(wycheproof.Vectors(t), "json_web_"+name+"_test.json")
		must(t, err, json.Unmarshal(raw, &file))
		for _, group := range file.TestGroups {
			key := group.Public
			if key == nil {
				key = group.Private
			}
			for _, c := range group.Tests {
				if c.JWS == nil {
					c.JWS = c.JWE // which must never pass for a signed token
				}
				token, compact := c.JWS.(string)
				if !compact {
					token = browser.JS(c.JWS)
				}
				vectors = append(vectors, vector{fmt.Sprint(name, " ", c.TcID), token, string(key), c.Result == "valid" && jwsRulesAllow(token, key)})
			}
		}
	}
	var results []struct {
		State, Text string
		WellFormed  bool
	}
	p.evalModules(`return Promise.all(input.map(async ({ Token, Key }) => {
		const token = m.decode(Token);
		return { ...await m.verify(token, { key: Key }), wellFormed: !token.faults.length && !token.encrypted };
	}));`, vectors, &results)
	if len(results) != 649 {
		t.Fatalf("%d results, want 649", len(results))
	}
	for i, v := range vectors {
		got := results[i]
		if _, err := jose.Parse(v.Token); got.WellFormed != (err == nil) {
			t.Errorf("%s: well-formed in the page: %t; client/jose: %v", v.Name, got.WellFormed, err)
		}
		state := got.State
		if !got.WellFormed || state == "unknown" {
			state = "bad"
		}
		want := map[bool]string{true: "good", false: "bad"}[v.accepted]
		if deviation, listed := deviations[v.Name]; listed {
			want = deviation[0]
		}
		if state != want {
			t.Errorf("%s: %s (%s), want %s", v.Name, state, got.Text, want)
		}
	}
}

func compareFormsAndClaims(t *testing.T, p *page) {
	const now, header, claims = 2000000000, `{"alg":"HS256"}`, `{"iss":"i","aud":"a","exp":2000000001}`
	signed := func(header, claims string) string { return jwtSigned(t, jose.HS256, jwtSecret, header, claims) }
	with := func(object, member string) string { return object[:len(object)-1] + "," + member + "}" }
	nested := func(depth int) string { return `"n":` + strings.Repeat("[", depth) + strings.Repeat("]", depth) }
	quoted := func(n int) string { return `"` + strings.Repeat("é", n/2) + strings.Repeat("x", n%2) + `"` }
	good := signed(header, claims)
	tokens := []string{
		good, good + "=", good + ".", good + "..", good + "\n", " " + good, good[:len(good)-43], good[:len(good)-44], good[:len(good)-1] + "B",
		signed(header, with(claims, `"big":`+quoted(50000))),
	}
	for _, text := range []string{
		``, `[]`, `{}`, `{"alg":"none"}`, `{"alg":"hs256"}`, `{"alg":["HS256"]}`, `{"ALG":"HS256"}`, `{"\u0061lg":"HS256"}`, "\ufeff" + header, header + "x",
		" " + header + "\r\n", `{"__proto__":{"alg":"HS256"}}`,
	} {
		tokens = append(tokens, signed(text, claims))
	}
	for _, member := range []string{
		`"alg":"HS256"`, `"\u0061lg":"none"`, `"crit":[]`, `"b64":true`, `"zip":"DEF"`, `"enc":"A256GCM"`, `"kid":1`, `"kid":""`, `"kid":"\u0085"`, `"typ":null`,
		`"cty":"a\n"`, `"kid":` + quoted(256), `"kid":` + quoted(257), `"x":` + quoted(17000), nested(7), nested(8), `"x":{"a":1,"a":1}`, `"x":"\ud800"`,
		`"x":"\ud83d\ude00"`, "\"x\":\"\xff\"", "\"x\":\"\t\"", `"x":01`, `"x":1.`, `"x":"\x"`, `"jku":"https://other.example"`,
	} {
		tokens = append(tokens, signed(with(header, member), claims))
	}
	for _, member := range []string{
		`"sub":1`, `"sub":""`, `"jti":null`, `"client_id":["a"]`, `"exp":2000000001`, `"scope":""`, `"scope":"a b"`, `"scope":"a  b"`, `"scope":["a","b"]`,
		`"scope":["a b"]`, `"scope":[]`, `"scope":[["a"]]`, `"scope":"é"`, `"scope":"a\\"`, `"scope":null`, `"scp":1`, `"nbf":2000000000`, `"nbf":2000000100`,
		`"iat":2000000100`, `"iat":-1`, `"iat":-0`, `"iat":"1"`, `"iat":1e9`, `"iat":0e10000`, `"nbf":1999999999.5`, nested(31), nested(32), nested(5000),
		quoted(256) + `:1`, quoted(257) + `:1`, `"x":{` + quoted(257) + `:1}`, `"n":9007199254740993`, `"n":1e999`,
	} {
		tokens = append(tokens, signed(header, with(claims, member)))
	}
	for _, exp := range []string{`2000000000`, `2000000000.5`, `2.1e9`, `0`, `null`, `"2100000000"`, `9007199254740993`, `1e999`} {
		tokens = append(tokens, signed(header, `{"iss":"i","aud":"a","exp":`+exp+`}`))
	}
	for _, rest := range []string{
		`"iss":"I","aud":"a"`, `"aud":"a"`, `"iss":"i"`, `"iss":"i","aud":["b","a"]`, `"iss":"i","aud":[]`, `"iss":"i","aud":["a",""]`, `"iss":"i","aud":"ab"`,
	} {
		tokens = append(tokens, signed(header, with(`{"exp":2000000001}`, rest)))
	}
	tokens = append(tokens, signed(header, ``), signed(header, `[]`), signed(header, `null`), signed(header, claims+"{}"))

	// Here the page gives a warning instead of the server's verdict.
	deviations := map[string]string{
		signed(header, `{"iss":"i","aud":"a"}`):                     "only Signet demands exp",
		signed(header, with(claims, `"nbf":2000000010`)):            "the issuer's leeway is unknown",
		signed(header, `{"iss":"i","aud":"a","exp":2000000000000}`): "exp seems to be in milliseconds",
	}
	for token := range deviations {
		tokens = append(tokens, token)
	}
	var tones []string
	p.evalModules(`return Promise.all(input.tokens.map(m.decode).map(async (token) =>
		m.judge(token, await m.verify(token, { secret: input.secret }), { issuer: "i", audience: "a" }, input.now).tone));`,
		object{"tokens": tokens, "secret": jwtSecret, "now": now}, &tones)
	for i, token := range tokens {
		want, texts := "bad", token
		if parsed, err := jose.Parse(token); err == nil {
			texts = string(parsed.Header.Raw) + string(parsed.Payload)
			c, err := jose.ParseClaims(parsed.Payload)
			if err == nil && c.Check(&jose.Requirements{Issuer: "i", Audience: "a", Now: now}) == jose.ReasonNone {
				want = "good"
			}
		}
		if deviations[token] != "" {
			want = "warn"
		}
		if tones[i] != want {
			t.Errorf("case %d, %.200q: %s, want %s", i, texts, tones[i], want)
		}
	}
}
