package deviceserver

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestPagesOfLabels(t *testing.T) {
	t.Parallel()
	var want []string
	for i := range 20 {
		want = append(want, fmt.Sprintf("a-%02d%s", i, strings.Repeat("<", 200))) // JSON needs six bytes for each
	}
	labels := append([]string{"b", "", "a-\xff", "a-" + strings.Repeat("x", maxLabel), want[3]}, want...)

	var got []string
	for after, more := "", true; more; after = got[len(got)-1] {
		page := Page(Request{Prefix: "a-", After: after}, labels)
		more = page.More
		if text, _ := json.Marshal(page.Labels); len(text) > maxPageBytes+1 {
			t.Errorf("a page has %d bytes", len(text))
		}
		got = append(got, page.Labels...)
	}
	if !slices.Equal(got, want) {
		t.Errorf("got the labels %.4q, want %.4q", got, want)
	}
}
