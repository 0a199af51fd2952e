//go:build slow

package vectors

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write the table of this run to testdata")

// The API accepts no invalid Wycheproof vector.
func TestWycheproofThroughTheAPI(t *testing.T) {
	t.Parallel()
	file, sample := "testdata/sample.md", os.Getenv("SIGNET_TEST_LONG") != "1"
	if !sample {
		file = "testdata/all.md"
	}
	vectors := readVectors(t, sample)
	sendAll(t, vectors)
	for _, v := range vectors {
		if problem := v.problem(); problem != "" {
			t.Errorf("%s: %s: %s: %+v", v.family, v.name, problem, v.outcome)
		}
	}
	got := table(vectors)
	t.Log("\n" + got)
	if *update && !t.Failed() {
		if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if want, err := os.ReadFile(file); err != nil || got != string(want) {
		t.Errorf("the table differs from %s (%v); if that is intended, run with -update", file, err)
	}
}

// looser reports whether the node has accepted an invalid vector.
func (v *vector) looser() bool {
	return v.result == invalid && v.outcome.accepted
}

// problem says how the outcome contradicts the vector and its deviation, or returns "".
func (v *vector) problem() string {
	o, effect := v.outcome, v.deviation.effect
	switch {
	case v.looser():
		return "LOOSER: an invalid vector is accepted"
	case o.keyRefused && effect != keyRefused:
		return "the key is refused without a listed reason"
	case effect == keyRefused && !o.keyRefused, effect == requestRefused && o.accepted:
		return "this deviation does not occur: " + v.deviation.reason
	case effect == 0 && v.result == valid && !o.accepted:
		return "a valid vector is refused without a listed reason"
	}
	return ""
}

// Each way in which an outcome can be wrong is reported.
func TestWrongOutcomesAreProblems(t *testing.T) {
	t.Parallel()
	accepted, refused, noKey := outcome{accepted: true}, outcome{}, outcome{keyRefused: true}
	for _, v := range []vector{
		{result: invalid, outcome: accepted},
		{result: invalid, outcome: accepted, deviation: nonceSize},
		{result: invalid, outcome: noKey},
		{result: valid, outcome: refused},
		{result: valid, outcome: noKey, deviation: nonceSize},
		{result: valid, outcome: accepted, deviation: nonceSize},
		{result: valid, outcome: refused, deviation: aes192},
	} {
		if v.problem() == "" {
			t.Errorf("no problem with %+v", v)
		}
	}
}

// table returns the counts for each family and for each of its deviations, as Markdown.
func table(vectors []*vector) string {
	var b strings.Builder
	byFamily := groupBy(vectors, func(v *vector) string { return v.family })
	b.WriteString("| family | vectors | valid, accepted | invalid, refused | acceptable, accepted | acceptable, refused | deviations | looser |\n|---|---|---|---|---|---|---|---|\n")
	row := func(name string, vs []*vector) {
		var plain []*vector
		looser := 0
		for _, v := range vs {
			if v.deviation.effect == 0 {
				plain = append(plain, v)
			}
			if v.looser() {
				looser++
			}
		}
		fmt.Fprintf(&b, "| %s | %d | %d | %d | %d | %d | %d | %d |\n", name, len(vs), count(plain, valid, true), count(plain, invalid, false),
			count(plain, acceptable, true), count(plain, acceptable, false), len(vs)-len(plain), looser)
	}
	for _, vs := range byFamily {
		row(vs[0].family, vs)
	}
	row("all", vectors)

	b.WriteString("\n| family | deviation | valid, refused | acceptable, refused | invalid, refused | invalid, accepted |\n|---|---|---|---|---|---|\n")
	for _, family := range byFamily {
		for _, vs := range groupBy(family, func(v *vector) deviation { return v.deviation }) {
			if d := vs[0].deviation; d.effect != 0 {
				fmt.Fprintf(&b, "| %s | %s | %d | %d | %d | %d |\n", vs[0].family, d.reason,
					count(vs, valid, false), count(vs, acceptable, false), count(vs, invalid, false), count(vs, invalid, true))
			}
		}
	}
	return b.String()
}

func count(vectors []*vector, result string, accepted bool) (n int) {
	for _, v := range vectors {
		if v.result == result && v.outcome.accepted == accepted {
			n++
		}
	}
	return n
}
