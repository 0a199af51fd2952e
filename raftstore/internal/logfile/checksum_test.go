package logfile

import "testing"

func TestLogShape(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		shape    Summary
		snapshot uint64
		ok       bool
	}{
		{Summary{}, 0, true},
		{Summary{}, 9, true},
		{Summary{RunStart: 1, Last: 5}, 0, true},
		{Summary{RunStart: 2, Last: 5}, 0, false},
		{Summary{RunStart: 3, Last: 9}, 5, true},
		{Summary{RunStart: 6, Last: 9}, 5, true},
		{Summary{RunStart: 7, Last: 9}, 5, false},
		{Summary{RunStart: 2, Last: 4}, 5, true},
	} {
		if err := c.shape.CheckContinues(c.snapshot); (err == nil) != c.ok {
			t.Errorf("%+v behind %d: %v", c.shape, c.snapshot, err)
		}
	}
}

func TestBytesAfterASnapshot(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		shape Summary
		index uint64
		want  int64
	}{
		{Summary{}, 0, 0}, {Summary{}, 7, 0}, {Summary{RunStart: 1, Last: 10, entries: 10, bytes: 1000}, 0, 1000},
		{Summary{RunStart: 1, Last: 10, entries: 10, bytes: 1000}, 7, 300}, {Summary{RunStart: 1, Last: 10, entries: 10, bytes: 1000}, 10, 0},
		{Summary{RunStart: 6, Last: 10, entries: 5, bytes: 1000}, 3, 1000}, {Summary{RunStart: 6, Last: 10, entries: 5, bytes: 1000}, 12, 0},
	} {
		if got := c.shape.BytesAfter(c.index); got != c.want {
			t.Errorf("%+v after %d: %d, want %d", c.shape, c.index, got, c.want)
		}
	}
}
