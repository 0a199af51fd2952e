package savedtext

import (
	"encoding/binary"
	"encoding/pem"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"
)

// utf16Of encodes text as UTF-16, as Windows tools do.
func utf16Of(text string, order binary.AppendByteOrder, mark bool) []byte {
	var out []byte
	if mark {
		out = order.AppendUint16(out, 0xfeff)
	}
	for _, u := range utf16.Encode([]rune(text)) {
		out = order.AppendUint16(out, u)
	}
	return out
}

func TestDecode(t *testing.T) {
	t.Parallel()
	const text = "path \"a\" {}\r\n# Müller, 日本, 🔑\n"
	for name, raw := range map[string][]byte{
		"as it is": []byte(text), "with a mark": []byte("\ufeff" + text),
		"UTF-16LE": utf16Of(text, binary.LittleEndian, true), "UTF-16BE": utf16Of(text, binary.BigEndian, true),
		"UTF-16LE without a mark": utf16Of(text, binary.LittleEndian, false), "UTF-16BE without a mark": utf16Of(text, binary.BigEndian, false),
	} {
		if got, err := Decode(raw); err != nil || string(got) != text {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
	for raw, want := range map[string]string{
		"a\x00b":               "binary",
		"\x1f\x8b\x08\x00\x00": "binary",
		"one\ntwo M\xfcller":   "line 2, column 6: a character is not in UTF-8",
		"\xff\xfea\x00b":       "truncated",
		"\xff\xfe\x00\xd8":     "binary",
	} {
		if got, err := Decode([]byte(raw)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %q, %v, want %s", raw, got, err, want)
		}
	}
	for _, short := range []string{"", "a", "ab", "\ufeff"} {
		if got, err := Decode([]byte(short)); err != nil || string(got) != strings.TrimPrefix(short, "\ufeff") {
			t.Errorf("%q: %q, %v", short, got, err)
		}
	}
}

func TestPEM(t *testing.T) {
	t.Parallel()
	const clean = "-----BEGIN PRIVATE KEY-----\nMC4CAQAwBQYDK2VwBCIEI\nAAAA\n-----END PRIVATE KEY-----\n"
	for name, text := range map[string]string{
		"clean": clean, "CRLF": strings.ReplaceAll(clean, "\n", "\r\n"), "CR": strings.ReplaceAll(clean, "\n", "\r"),
		"indented": "    " + strings.ReplaceAll(strings.TrimSpace(clean), "\n", "\n    "), "escaped": strings.ReplaceAll(clean, "\n", `\n`),
		"escaped, in quotes": `"` + strings.ReplaceAll(clean, "\n", `\n`) + `"`, "escaped CRLF": strings.ReplaceAll(clean, "\n", `\r\n`),
		"spaces at the ends of lines": strings.ReplaceAll(clean, "\n", " \n"),
	} {
		if got := string(PEM([]byte(text))); strings.TrimSpace(got) != strings.TrimSpace(clean) {
			t.Errorf("%s: %q", name, got)
		}
	}
	if got := string(PEM([]byte(`a\nb`))); got != `a\nb` {
		t.Errorf("non-PEM text became %q", got)
	}
}

func TestSecret(t *testing.T) {
	t.Parallel()
	const share, b64 = "011c0ffee0ddf00d011c0ffee0ddf00d", "ARwP/uDd8A0BHA/+4N3wDQ=="
	for line, want := range map[string]string{
		share: share, "  " + share + "\r\n": share, "share 1: " + share: share, "Share 1:\t" + share: share, "Unseal Key 1: " + b64: b64, b64: b64,
		`"` + share + `"`: share, "'" + b64 + "'": b64, "token    " + share: share, "client_token\t" + share: share, "root token: sgt.abc": "sgt.abc",
		"export SIGNET_TOKEN=sgt.abc": "sgt.abc", `SIGNET_TOKEN="sgt.abc"`: "sgt.abc", "set VAULT_TOKEN=hvs.abc": "hvs.abc",
		"AAAA=": "AAAA=", "X7=kd81234567890": "X7=kd81234567890", "one\r\ntwo": "one\ntwo", "AAAA==": "AAAA==", "a:b": "a:b", "one two": "one two", "a=b": "a=b", "": "", "share 1:": "share 1:",
	} {
		if got := Secret(line); got != want {
			t.Errorf("%q: %q, want %q", line, got, want)
		}
	}
}

func TestLabelled(t *testing.T) {
	t.Parallel()
	const printed = "share 1: 0a\nshare 2: 0b\n\nroot token: sgt.x\njoin token: sgj1.x\n\nGive each share to another person, who\nkeeps it offline: all of them\n"
	if got := Labelled(printed, "share"); !slices.Equal(got, []string{"0a", "0b"}) {
		t.Errorf("shares %q", got)
	}
	if got := Labelled(printed, "token"); !slices.Equal(got, []string{"sgt.x"}) {
		t.Errorf("tokens %q", got)
	}
	if got := Labelled(printed, "join token"); !slices.Equal(got, []string{"sgj1.x"}) {
		t.Errorf("join tokens %q", got)
	}
	const table = "token               hvs.x\ntoken_accessor      a1\ntoken_policies      [\"root\"]\n"
	if got := Labelled(table, "token"); !slices.Equal(got, []string{"hvs.x"}) {
		t.Errorf("tokens of a table %q", got)
	}
	if got := Labelled("secret_id    x-1\nrole_id    x-2\n", "secret id"); !slices.Equal(got, []string{"x-1"}) {
		t.Errorf("secret ids %q", got)
	}
	if got := Labelled("share 1: 0a\n0b\n", "share"); !slices.Equal(got, []string{"0a", "0b"}) {
		t.Errorf("%q of a line with a label and one without", got)
	}
	if got := Labelled("0a\n0b\n", "share"); got != nil {
		t.Errorf("%q of lines without labels", got)
	}
}

func TestPlace(t *testing.T) {
	t.Parallel()
	text := []byte("äb\ncd")
	for at, want := range map[int][2]int{0: {1, 1}, 2: {1, 2}, 4: {2, 1}, 5: {2, 2}, 99: {2, 3}, -1: {1, 1}} {
		if line, column := Position(text, at); line != want[0] || column != want[1] {
			t.Errorf("%d: line %d, column %d, want %v", at, line, column, want)
		}
	}
}

func TestJSONMistake(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		`{"a": 1}`: "", " [1, {}]\n": "", `{"a":1,"a":2}`: "", `"x"`: "",
		"{\n  \"role\": \"clerk\",\n}\n": "line 3, column 1: remove the trailing comma before }",
		"[1, 2,]":                        "line 1, column 7: remove the trailing comma before ]",
		"{“a”: 1}":                       "line 1, column 2: replace the curly quote",
		"{\"a\": “b”}":                   "line 1, column 7: replace the curly quote",
		"{'a': 1}":                       "line 1, column 2: strings need double quotes",
		"{\n# x\n\"a\": 1}":              "line 2, column 1: JSON doesn't allow comments",
		"{\"a\": 1":                      "it ends too early",
		"{\"a\": \"b":                    "it ends too early",
		"":                               "it is empty",
		"{\"a\": \"b\nc\"}":              "line 1, column 9: a quote is missing, or a line break",
		"{\"a\": True}":                  "line 1, column 7: true, false, and null",
		"{a: 1}":                         "line 1, column 2: names and strings need double quotes",
		"{\"a\": 1 \"b\": 2}":            "line 1, column 9: a comma or a colon is missing",
		"{\"a\" 1}":                      "line 1, column 6: ",
		"{} {}":                          "line 1, column 4: unexpected data",
		"{\"a\": \"b\tc\"}":              "line 1, column 9: a tab in a string",
		"{\"a\": \"M\xfcller\"}":         "line 1, column 9: a character is not in UTF-8",
		"{\"a\": canary}":                "line 1, column 7: names and strings",
	} {
		got := DescribeJSONError([]byte(text))
		if (want == "") != (got == "") || !strings.Contains(got, want) || strings.Contains(got, "canary") {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestJSONRepetition(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		`{"a":1,"b":{"a":2}}`:                       "",
		`[{"a":1},{"a":1}]`:                         "",
		"{\"canary\": 1,\n  \"canary\": 2}":         "line 2, column 3: ",
		`{"a":{"canary":1, "c\u0061nary":2}}`:       "line 1, column 19: ",
		"{\"a\":1,\n\"b\":[{\"c\":1\n,\n\"c\":1}]}": "line 4, column 1: ",
	} {
		got := DescribeDuplicateName([]byte(text))
		if (want == "") != (got == "") || !strings.HasPrefix(got, want) || strings.Contains(got, "canary") {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestJWT(t *testing.T) {
	t.Parallel()
	const token = "eyJhbGciOiJFUzI1NiJ9.eyJzdWIiOiJ1In0.c2ln_-"
	for _, text := range []string{
		token, " " + token + "\r\n", `"` + token + `"`, "Authorization: Bearer " + token + "\n", "bearer " + token, "token: " + token, "JWT=" + token,
		`{"access_token":"` + token + `","token_type":"Bearer"}`, `{"token": "` + token + `"}`, token[:20] + "\n" + token[20:40] + "\r\n" + token[40:] + "\n",
	} {
		if got := JWT(text); got != token {
			t.Errorf("%q: %q", text, got)
		}
	}
	// A line-wrapped token is rejoined even if one of its later lines looks like the start of a
	// token.
	if got := JWT(token[:21] + "\n" + token[21:42] + "\n" + token[42:]); got != token {
		t.Errorf("broken before the payload: %q", got)
	}
	// Malformed input is never turned into a valid token.
	for _, text := range []string{"", token + "=", token + ".", token + "\x00", token + "é", token + ".a.b.c", "x" + token, token + " " + token, "sgt.abc"} {
		if got := JWT(text); got != text {
			t.Errorf("%q became %q", text, got)
		}
	}
}

func TestOpaqueTokenCountsAsJWT(t *testing.T) {
	t.Parallel()
	const jwt = "eyJhbGciOiJFUzI1NiJ9.eyJzdWIiOiJ1In0.c2ln_-"
	token, other := "sgo."+strings.Repeat("a-_1", 127), "sgo."+strings.Repeat("b", 508)
	for _, text := range []string{
		token, "Authorization: DPoP " + token + "\r\n", "TOKEN=" + token, token + " expired", token[:200] + "\n" + token[200:400] + "\n" + token[400:],
		`{"access_token":"` + token + `","refresh_token":"sgr.abc","id_token": "` + jwt + `"}`, "id token  " + jwt + "\ntoken  " + token,
	} {
		if got := JWT(text); got != token {
			t.Errorf("%q: %q", text, got)
		}
	}
	for _, text := range []string{token + " " + other, token + " " + jwt, jwt + " " + token, "x" + token} {
		if got := JWT(text); got != text {
			t.Errorf("%q became %q", text, got)
		}
	}
}

func TestGrantTokens(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		" sgr.a-b_c\r\n": "sgr.a-b_c",
		`{"access_token":"eyJa.b.c","refresh_token":"sgr.abc"}`: "sgr.abc",
		"access token   eyJa.b.c\nrefresh token  sgr.abc\n":     "sgr.abc",
		"export REFRESH='sgr.abc'":                              "sgr.abc",
		"https://shop.example/cb?code=sgc.abc&iss=x":            "sgc.abc",
		"sgr.abcd\nefghijkl\nmn\n":                              "sgr.abcdefghijklmn",
		"sgr.abc\nsgr.abc\n":                                    "sgr.abc",
		"sgr.abc\nsgr.def\n":                                    "sgr.abc sgr.def",
		"eyJa-sgr.abc.def":                                      "",
		"sgt.abc":                                               "",
		"":                                                      "",
	} {
		if got := strings.Join(GrantTokens(text), " "); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestCommentedOutBlockStaysSo(t *testing.T) {
	t.Parallel()
	const text = "# -----BEGIN CERTIFICATE-----\nb2xk\n-----END CERTIFICATE-----\n-----BEGIN CERTIFICATE-----\nbmV3\n-----END CERTIFICATE-----\n"
	if block, rest := pem.Decode(PEM([]byte(text))); block == nil || string(block.Bytes) != "new" || len(rest) > 0 {
		t.Errorf("got %v and %q", block, rest)
	}
}
