package hclfile

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	hcljson "github.com/hashicorp/hcl/v2/json"
	"pgregory.net/rapid"
)

// describe evaluates the blocks of a body, and returns each block, value, and problem with its line.
func describe(p Part) (lines []string) {
	note := func(diags hcl.Diagnostics) {
		for _, d := range diags {
			if d.Subject.Start.Byte >= p.Repeated {
				lines = append(lines, fmt.Sprintf("%d: %s: %s", d.Subject.Start.Line, d.Summary, strings.Repeat(d.Detail, strings.Count(d.Summary, LimitSummary))))
			}
		}
	}
	content, diags := p.Body.Content(&hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "b", LabelNames: []string{"name"}}}})
	note(diags)
	for _, block := range content.Blocks {
		lines = append(lines, fmt.Sprintf("%d: block %q", block.LabelRanges[0].Start.Line, block.Labels))
		attributes, diags := block.Body.JustAttributes()
		note(diags)
		for _, name := range slices.Sorted(maps.Keys(attributes)) {
			e := attributes[name].Expr
			v, diags := e.Value(nil)
			note(diags)
			lines = append(lines, fmt.Sprintf("%d: %s = %#v from %q", e.Range().Start.Line, name, v, e.Range().SliceBytes(p.Text)))
		}
	}
	return lines
}

// readParts describes a file that is cut at every boundary between blocks.
func readParts(text string) (lines []string, count int, syntax hcl.Diagnostics) {
	for p, diags := range parts([]byte(text), "f", &Budget{}, 1) {
		if diags.HasErrors() {
			return nil, count, diags
		}
		lines, count = append(lines, describe(p)...), count+1
	}
	slices.Sort(lines)
	return lines, count, nil
}

// readWhole describes a file as HCL reads it without this package.
func readWhole(text string) ([]string, hcl.Diagnostics) {
	file, diags := hclsyntax.ParseConfig([]byte(text), "f", hcl.InitialPos)
	if IsJSON([]byte(text)) {
		file, diags = hcljson.Parse([]byte(text), "f")
	}
	if diags.HasErrors() {
		return nil, diags
	}
	return slices.Sorted(slices.Values(describe(Part{Body: file.Body, Text: []byte(text)}))), nil
}

// checkParts fails unless the parts of a file mean what the whole file does.
func checkParts(t rapid.TB, text string) {
	got, _, gotErr := readParts(text)
	if strings.Contains(fmt.Sprint(got, gotErr), LimitSummary) {
		return
	}
	want, wantErr := readWhole(text)
	if gotErr.HasErrors() != wantErr.HasErrors() && !strings.Contains(wantErr.Error(), "Attribute redefined") || gotErr == nil && wantErr == nil && !slices.Equal(got, want) {
		t.Fatalf("%q\nin parts: %q %v\nwhole:    %q %v", text, got, gotErr, want, wantErr)
	}
	if wantErr != nil || IsJSON([]byte(text)) {
		return
	}
	// The scan must also see every bracket that HCL sees, and no other.
	tokens, _ := hclsyntax.LexConfig([]byte(text), "f", hcl.InitialPos)
	brackets := 0
	for _, token := range tokens {
		if token.Type == hclsyntax.TokenOBrack {
			brackets++
		}
	}
	count := func(text string) (operators int) {
		for s := newScanner([]byte(text), "f", 1); s.more(); operators = s.operators {
			s.code('\n')
		}
		return operators
	}
	if seen := count(text) - count(strings.NewReplacer("[", ",", "]", ",").Replace(text)); seen != brackets {
		t.Fatalf("%q has %d square brackets, and the scan saw %d", text, brackets, seen)
	}
}

func samples() []string {
	const decoy = "}\nb \"decoy\" {\n"
	return []string{
		"b \"1\" {\n a = <<EOT\n" + decoy + " EOT x\n\"/*\n  EOT \n}\nb \"2\" { a = 1 }\n",
		"b \"1\" {\n a = <<-É\n  ${<<B\n" + decoy + "É\nB\n}É\n  $${ %%{ $\n%\n  É\n}\nb \"2\" {}",
		"/*\n" + decoy + "*/ b \"1\" { # }\n // \"\n a = \"}\\\"/*#$${\\\\\"\n}\n# <<EOT\nb \"2\" {}\n",
		"\ufeffb \"1\" {\r\n a = <<EOT\r\n}\r\nEOT\r\n}\r\nb \"2\" {\r\n a = \"${\r\n\"}\"\r\n}\"\r\n}\r\n",
		"b \"1\" {\n a = \"%{ for x in [1, 2] ~} ${x} %{~ if x < 2 }<%{ endif }%{ endfor }\"\n}\nc {}\nb \"2\" { a = -1.5e+3 }\n",
		"b \"1\" { a = {for k, v in {x = [1], null = [2]} : k => {v = v[0], (k) = v[*]} if !false} }\nb \"2\" { a = true ? [1] : [] }\n",
		"{\"b\": {\n\"1\": {\"a\": \"},\\\"\\\\\"},\n\"2\": {\"a\": [{}, {\"é\": 1.10}]}},\n\"c\": {\"1\": {},\n\"2\": {}}, \"//\": \"x\", \"b\": {\"3\": null}}",
		"{\"b\": [{}, {\"1\": {},\n\"2\": [{\"a\": 1}, {\"a\": 2}]},\n{\"3\": {}}, {}]}\n",
	}
}

func TestPartsMeanWhatTheFileDoes(t *testing.T) {
	t.Parallel()
	for _, text := range samples() {
		if _, count, err := readParts(text); count < 2 || err != nil {
			t.Errorf("%q has %d parts: %v", text, count, err)
		}
		checkParts(t, text)
	}
	rapid.Check(t, func(t *rapid.T) {
		pieces := rapid.SliceOfN(rapid.SampledFrom([]string{
			"$", "%", "{", "}", "${[1][0]}", "~", "\n", "\r\n", "\r", "EOT", "\nEOT\n", "<<EOT\n", " ", `"`, `\`, "[", "]", "#", "/*", "*/", "é", "x",
		}), 0, 6)
		for range 10 {
			inner := strings.Join(pieces.Draw(t, "pieces"), "")
			checkParts(t, "b \"1\" {\n a = <<EOT\n"+inner+"\nEOT\n}\nb \"2\" {\n a = [<<EOT\n[\nEOT\n]\n}\n")
			checkParts(t, "b \"1\" {\n a = \""+inner+"\"\n}\nb \"2\" { a = [] }\n")
		}
	})
}

func FuzzParts(f *testing.F) {
	for _, text := range samples() {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) { checkParts(t, text) })
}

func TestSyntaxErrorsKeepTheirLine(t *testing.T) {
	t.Parallel()
	const before, after = "b \"1\" {}\n\nb \"2\" {\n", "\n}\nb \"3\" {\n a = 1\n}\n"
	const beforeJSON = "{\n\"b\": {\n\"1\": {},\n\"2\": {},\n"
	for _, text := range []string{
		before + `a = "x` + after, before + `a = [1` + after, before + `a = 1)` + after, before + "c {" + after, before + "}" + after,
		before + "a = <<EOT\nx" + after, before + "a = <<EOT \nx\nEOT" + after, before + "/* x" + after, before + `a = "${1"` + after,
		before + "a = 'x'" + after, before + "}\n\ufeffb \"4\" {" + after,
		beforeJSON + "}}", beforeJSON + `"3": {}`, beforeJSON + "\"3\": {}\n}", beforeJSON + `"3": {`, beforeJSON + "\"3\": {}}}\n{}",
		beforeJSON + "\"3\n\": {}}}", beforeJSON + `"3": {}]}`, beforeJSON + "\"3\": {}\n\"4\": {}}}", beforeJSON + `"3": nul}}`,
	} {
		_, _, got := readParts(text)
		_, want := readWhole(text)
		if got == nil || got[0].Summary != want[0].Summary || got[0].Subject.Start.Line != want[0].Subject.Start.Line {
			t.Errorf("%q\ngot  %v\nwant %v", text, got, want)
		}
	}
}

func TestLimits(t *testing.T) {
	t.Parallel()
	times := strings.Repeat
	const ten = "[0, 1, 2, 3, 4, 5, 6, 7, 8, 9]"
	const deep, operators, tokens, number, produce = "64 levels", "10000 brackets and operators", "100000 tokens", "exponent above 999", "16 MiB"
	for _, tt := range []struct{ value, want string }{
		{times("[", 63) + times("]", 63), ""},
		{times("[", 64) + times("]", 64), deep},
		{times("(", 30000), deep},
		{times("{a=", 30000), deep},
		{times(`"${`, 30000), deep},
		{times("[for a in [", 20) + "1" + times("] : [[[[a]]]]]", 20), deep},
		{times("!", 30000) + "true", operators},
		{times("-", 30000) + "1", operators},
		{times("true ? 1 : ", 30000) + "1", operators},
		{times("1 == ", 30000) + "1", operators},
		{"1" + times("[*]", 30000), operators},
		{`"` + times("%{if true}", 30000) + `"`, operators},
		{"[" + times("[-],", 30000) + "]", operators}, // after a syntax error, HCL takes these for nested
		{"[" + times(`"a",`, 20000) + "]", ""},
		{"[" + times("1,", 60000) + "]", tokens},
		{"<<EOT\n" + times("\n", maxTokens) + "EOT\n", tokens},
		{`"` + times("$", maxTokens) + `"`, tokens},
		{`"` + times("x", maxString) + `"`, "4 MiB"},
		{"1e999", ""},
		{"1e999999999", number},
		{"1e-1000", number},
		{times("9", 1001), number},
		{"1e999 * 1e999 * 1e999", number},
		{`"1e99999999" % 7`, number},
		{`[1]["1e99999999"]`, number},
		{`-"` + times("9", 1001) + `"`, "1000 characters"},
		{times("[for a in "+ten+" : ", 3) + `"x-${a}"` + times("]", 3), ""},
		{times("[for a in "+ten+" : ", 9) + "1" + times("]", 9), produce},
		{times("[for a in "+ten+" : 1 if [] == ", 9) + "1" + times("]", 9), produce},
		{`"` + times("%{for a in "+ten+"}", 9) + times("%{endfor}", 9) + `"`, produce},
		{times("[for a in ", 20) + `["x"]` + times(` : "${a}${a}${a}${a}"]`, 20), produce},
		{times("[for a in ", 20) + `["x"]` + times(" : [a, a, a, a]]", 20), produce},
		{"true ? [" + times(`"a",`, 20000) + "] : []", produce},
	} {
		lines, _, err := readParts("b \"1\" {}\nb \"2\" { a = " + tt.value + " }\n")
		got := fmt.Sprint(lines, err)

		blockFailed := strings.Contains(got, "2: "+LimitSummary)
		fileFailed := err != nil && err[0].Subject.Start.Line == 2
		limited := blockFailed || fileFailed
		if wantLimited := tt.want != ""; limited != wantLimited {
			t.Errorf("%.80s\nrejected at line 2: got %v, want %v", tt.value, limited, wantLimited)
		}
		if !strings.Contains(got, tt.want) {
			t.Errorf("%.80s\ngot %.300s, want %q", tt.value, got, tt.want)
		}
	}
	for value, want := range map[string]string{
		times("[", 30000): deep, times(`{"a":`, 30000): deep, "[" + times("1,", 60000): tokens, "-1e999999999": number,
		`"` + times("x", maxString) + `"`: "4 MiB", "[\"\u0600\", \"" + times("[", 30000): "Unclosed",
	} {
		if _, _, err := readParts("{\"b\": {\"1\": {},\n\"2\": {\"a\": " + value); err == nil || err[0].Subject.Start.Line != 2 || !strings.Contains(err[0].Error(), want) {
			t.Errorf("%.80s\ngot %v, want %q", value, err, want)
		}
	}
}

func TestTotalBudget(t *testing.T) {
	t.Parallel()
	var b Budget
	for range maxTotalCost / maxBlockCost {
		b.BeginBlock()
		b.spend(maxBlockCost, hcl.Range{})
	}
	if b.BeginBlock(); b.Exceeded != nil {
		t.Fatal(b.Exceeded)
	}
	if b.spend(1, hcl.Range{}); b.Exceeded == nil || !strings.Contains(b.Exceeded.Detail, "128 MiB") {
		t.Errorf("got %v", b.Exceeded)
	}
}
