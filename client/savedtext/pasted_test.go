package savedtext

import (
	"encoding/binary"
	"encoding/pem"
	"errors"
	"strings"
	"testing"
)

func TestPastedPEM(t *testing.T) {
	t.Parallel()
	content := strings.Repeat("\xff\xff\xff content", 9) // its base64 has slashes
	clean := string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: []byte(content)}))
	with := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(clean) }
	for name, text := range map[string]string{
		"spaces for line breaks": with("\n", " "), "no line breaks": with("\n", ""), "escaped twice": with("\n", `\\n`),
		"escaped slashes": with("\n", `\n`, "/", `\/`), "no-break spaces": with(" ", "\u00a0", "\n", "\n\u00a0"),
		"invisible characters": "\ufeff" + with("\n", "\u200b\n", "/", "/\u00ad"), "quoted mail": "> " + with("\n", "\n> "),
		"typographic dashes": with("-----", "—–"), "wrapped label": with("PUBLIC KEY", "PUBLIC\nKEY"),
		"env file": `KEY="` + with("\n", `\n`) + "\"\n", "UTF-16": string(utf16Of(clean, binary.LittleEndian, true)),
		"a comment in Latin-1": "M\xfcller\n  " + clean,
	} {
		for _, count := range []int{1, 2} {
			rest := PEM([]byte(strings.Repeat(text, count)))
			for range count {
				var block *pem.Block
				if block, rest = pem.Decode(rest); block == nil || block.Type != "PUBLIC KEY" || string(block.Bytes) != content {
					t.Errorf("%s, %d times: %v", name, count, block)
				}
			}
		}
	}
	const encrypted = "-----BEGIN RSA PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\n\nAAAA\n-----END RSA PRIVATE KEY-----\n"
	if block, _ := pem.Decode(PEM([]byte(encrypted))); block == nil || block.Headers["Proc-Type"] != "4,ENCRYPTED" {
		t.Errorf("the headers are lost: %v", block)
	}
}

func TestPEMInPlaceOfAPathIsNotQuoted(t *testing.T) {
	t.Parallel()
	if _, err := ReadPEM("-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----"); !errors.Is(err, errPEMAsPath) {
		t.Errorf("got %v", err)
	}
}

func TestPastedSecret(t *testing.T) {
	t.Parallel()
	for _, line := range []string{
		"\ufeffsgt.a-b", "sgt.a\u200b-b\u200e", "\u00a0sgt.a\u2011b", "“sgt.a-b”", "`sgt.a-b`", "Bearer sgt.a-b", `"bearer  sgt.a-b"`,
		"Authorization: Bearer sgt.a-b", "X-Vault-Token: sgt.a-b", `"client_token": "sgt.a-b",`, `"token":"sgt.a-b"`, `token = "sgt.a-b"`,
		`$env:SIGNET_TOKEN = 'sgt.a-b';`, `sgt.a-b\n`, `"sgt.a-b\r\n"`,
	} {
		if got := Secret(line); got != "sgt.a-b" {
			t.Errorf("%q: %q", line, got)
		}
	}
}

func TestGetenv(t *testing.T) {
	for text, want := range map[string]string{"a b\r": "a b", ` "a,b" `: "a,b", "'a'": "a", `"a","b"`: `"a","b"`, `"`: `"`, " ": ""} {
		t.Setenv("SIGNET_TEST_VALUE", text)
		if got := Getenv("SIGNET_TEST_VALUE"); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestPastedKeepsLinesAndIndentation(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"```json\r\n  a \r\n```\r\n": "\n  a\n\n", "> > a\n>\n>>   b": "a\n\n  b", "```a b```": "a b",
		">a": ">a", "a > b": "a > b", "a```b": "a```b", "": "",
	} {
		if got := string(Pasted([]byte(text))); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestEveryReaderAcceptsMarkdown(t *testing.T) {
	t.Parallel()
	quote := func(s string) string { return "> " + strings.ReplaceAll(s, "\n", "\n> ") }
	fenced := func(s string) string { return "```text\n" + s + "\n```\n" }
	for _, r := range []struct {
		text string
		read func(string) string
	}{
		{"sgt.abc", Secret},
		{"root token: sgt.abc\nshare 1: def", func(s string) string { return strings.Join(Labelled(s, "token"), ",") }},
		{"eyJhbGciOiJFUzI1\nNiJ9.eyJhIjoxfQ.\nc2ln", JWT},
		{"sgr.abcd\nefghijkl\nmn", func(s string) string { return strings.Join(GrantTokens(s), ",") }},
		{"-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----", func(s string) string { return string(PEM([]byte(s))) }},
	} {
		indented := "\t" + strings.ReplaceAll(r.text, "\n", " \r\n\t")
		for _, text := range []string{fenced(r.text), quote(r.text), quote(fenced(r.text)), fenced(indented), "```" + r.text + "```"} {
			if got, want := r.read(text), r.read(r.text); got != want || want == "" {
				t.Errorf("%q: got %q, want %q", text, got, want)
			}
		}
	}
}
