package cli

import (
	"maps"
	"testing"
)

func TestPairsFlag(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]map[string]string{
		"a=1, b=2,": {"a": "1", "b": "2"}, "a=1,": {"a": "1"}, "a=1,2": {"a": "1,2"}, `"a=1,2",b=3`: {"a": "1,2", "b": "3"}, "a=1\nb=2": {"a": "1", "b": "2"},
	} {
		f := pairsFlag{to: map[string]string{}}
		if err := f.Set(text); err != nil || !maps.Equal(f.to, want) {
			t.Errorf("%q: %v, %v", text, f.to, err)
		}
	}
}
