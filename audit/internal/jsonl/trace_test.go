package jsonl

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// The line is one that release 0.6.0 could have written, so that release can read it.
func TestTraceIsWrittenAsFields(t *testing.T) {
	t.Parallel()
	traced := &Record{Fields: map[string]string{"role": "r"}, Trace: &Trace{ID: "t", CorrelationID: "c"}}
	plain := &Record{Fields: map[string]string{"role": "r", "trace_id": "t", "correlation_id": "c"}}

	if diff := cmp.Diff(string(AppendBody(nil, plain, "n")), string(AppendBody(nil, traced, "n"))); diff != "" {
		t.Errorf("line (-want +got):\n%s", diff)
	}
	if len(traced.Fields) != 1 {
		t.Errorf("the record's fields changed to %v", traced.Fields)
	}
}

func TestShortenedRecordKeepsItsTrace(t *testing.T) {
	t.Parallel()
	r := &Record{Detail: strings.Repeat("x", MaxRecord), Trace: &Trace{ID: "t"}}

	parsed := checkLine(t, line(1, time.Unix(0, 0), r))
	if diff := cmp.Diff(map[string]string{"trace_id": "t"}, parsed.Fields); diff != "" {
		t.Errorf("fields (-want +got):\n%s", diff)
	}
}
