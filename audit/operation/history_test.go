package operation

import "testing"

func TestHistoryLeavesOutOnlyRoutineChanges(t *testing.T) {
	t.Parallel()
	if op := (Op{Name: "transit/keys/new", Kind: Change}); !op.InHistory() {
		t.Error("a new change isn't in the history")
	}

	for _, name := range routine {
		op, _ := Named(name)
		if op.Kind != Change {
			t.Errorf("the routine operation %s isn't a change in the table", name)
		}
		if op.InHistory() {
			t.Errorf("the routine operation %s is in the history", name)
		}
	}
}

func TestPastWords(t *testing.T) {
	t.Parallel()
	for words, want := range map[string]string{
		"rotate {key}": "rotated {key}", "import a key": "imported a key", "begin a rekey": "began a rekey", "": "",
	} {
		if got := (Op{Words: words}).PastWords(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
