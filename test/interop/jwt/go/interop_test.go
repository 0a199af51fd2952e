package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// The results and versions of the Go JWT libraries match those in the committed INTEROP.md.
func TestTokensVerifyInThirdPartyLibraries(t *testing.T) {
	t.Parallel()
	node := newDaemon(t)
	made, err := runCommand(t, node, "", "issue")
	if err != nil {
		t.Fatal(err)
	}
	said, err := runCommand(t, node, made, "verify")
	if err != nil {
		t.Fatal(err)
	}
	columns, err := readVerdicts(strings.NewReader(said), nil)
	if err != nil {
		t.Fatal(err)
	}
	if len(columns) != 1+len(libraries()) {
		t.Fatalf("%d libraries have verdicts", len(columns))
	}
	text, err := os.ReadFile(filepath.Join("..", "..", "INTEROP.md"))
	if err != nil {
		t.Fatal(err)
	}
	committed := rows(string(text))
	for _, c := range columns {
		at := slices.Index(committed["alg"], c.title())
		if at < 0 {
			t.Errorf("INTEROP.md does not have %s", c.title())
			continue
		}
		if got := committed[versionRow][at]; got != c.version {
			t.Errorf("INTEROP.md has %s %s, go.mod %s", c.title(), got, c.version)
		}
		for _, alg := range algs() {
			cell, ok := c.cell(alg)
			if !ok || committed[alg][at] != cell {
				t.Errorf("%s with %s: %s; INTEROP.md says %q", c.title(), alg, cell, committed[alg][at])
			}
		}
	}
	judgeTamperedSamples(t, node, made)
}

// rows maps the first cell of each table row to the remaining cells.
func rows(text string) map[string][]string {
	out := map[string][]string{}
	for line := range strings.Lines(text) {
		cells := strings.Split(strings.TrimSpace(line), " | ")
		if len(cells) > 2 {
			first := strings.TrimPrefix(cells[0], "| ")
			cells[len(cells)-1] = strings.TrimSuffix(cells[len(cells)-1], " |")
			if _, taken := out[first]; !taken { // if several tables have a row with this label, keep the first
				out[first] = cells[1:]
			}
		}
	}
	return out
}

// judgeTamperedSamples swaps tokens and keys between samples and expects the libraries to reject
// the result. This proves that the harness really passes each sample's token and keys to the
// libraries.
func judgeTamperedSamples(t *testing.T, node *server, made string) {
	empty := node.URL + "/issuers/hs256/jwks.json"
	for name, change := range map[string]func(of *sample, other sample){
		"the key of another issuer":          func(of *sample, other sample) { of.JWKS, of.JWKSURI = other.JWKS, other.JWKSURI },
		"the name of another issuer":         func(of *sample, other sample) { of.Issuer = other.Issuer },
		"an empty JWKS":                      func(of *sample, _ sample) { of.JWKS, of.JWKSURI = json.RawMessage(`{"keys":[]}`), empty },
		"another issuer's token as its good": func(of *sample, other sample) { of.Tokens[good] = other.Tokens[good] },
		"no token":                           func(of *sample, _ sample) { of.Tokens[good] = "" },
	} {
		s, err := readSamples(strings.NewReader(made))
		if err != nil {
			t.Fatal(err)
		}
		for i := range s.Issuers {
			of := &s.Issuers[i]
			if of.Kept {
				continue
			}
			fresh, err := readSamples(strings.NewReader(made))
			if err != nil {
				t.Fatal(err)
			}
			// change replaces a part of this sample with that of another issuer. Pick that issuer
			// from the first nine, which use ECDSA or RSA.
			change(of, fresh.Issuers[(i+1)%9])
			for _, l := range libraries() {
				if l.discovers && of.Issuer == fresh.Issuers[i].Issuer && of.Tokens[good] == fresh.Issuers[i].Tokens[good] {
					continue // only the sample's JWKS was replaced, and this library fetches the real one through discovery
				}
				if v := l.judge(t.Context(), s, *of)[0]; v.Verdict == accepted {
					t.Errorf("%s accepts the %s token with %s", l.name, of.Alg, name)
				}
			}
		}
	}
}

// Each tampered token differs from the original in exactly one decoded bit.
func TestTamperingChangesOneBit(t *testing.T) {
	t.Parallel()
	token := "eyJhbGciOiJFUzI1NiJ9.eyJzdWIiOiJ1c2VyOjEifQ.AAECAwQFBgc" // the payload is {"sub":"user:1"}
	of := sample{Tokens: map[string]string{good: token}}
	if err := of.addTampered("user:1"); err != nil {
		t.Fatal(err)
	}
	// The forged payload is {"sub":"user:0"}.
	if want := "eyJhbGciOiJFUzI1NiJ9.eyJzdWIiOiJ1c2VyOjAifQ.AAECAwQFBgc"; of.Tokens[forged] != want {
		t.Errorf("forged: %s", of.Tokens[forged])
	}
	if want := "eyJhbGciOiJFUzI1NiJ9.eyJzdWIiOiJ1c2VyOjEifQ.AAECAwQFBwc"; of.Tokens[flipped] != want {
		t.Errorf("flipped: %s", of.Tokens[flipped])
	}
	for _, bad := range []string{"", "a.b", "a.b.c.d", "a.!.c", "a.e30.", "e30.e30.AA=="} {
		_, first := forge(bad, "user:1")
		_, second := flipSignature(bad)
		if first == nil || second == nil && bad != "a.e30." && !errors.Is(second, errNotCompact) {
			t.Errorf("%q: %v, %v", bad, first, second)
		}
	}
}

func TestUsage(t *testing.T) {
	t.Parallel()
	noEnv := func(string) string { return "" }
	for _, args := range [][]string{nil, {"mend"}, {"issue", "x"}, {"verify", "x"}, {"table"}, {"table", "--same-as", "x"}, {"table", "-x", "y"}} {
		if err := run(context.Background(), args, noEnv, nil, nil); !errors.Is(err, errUsage) {
			t.Errorf("%q: %v", args, err)
		}
	}
	if err := run(t.Context(), []string{"verify"}, noEnv, strings.NewReader(`{"audiences":[]}`), &bytes.Buffer{}); err == nil {
		t.Error("malformed samples were accepted")
	}
}
