package jsonl

// The names under which a record's "fields" contain its Trace. They aren't at the top level of the line, because
// earlier releases treat a line with an unknown name there as damaged.
const (
	FieldTraceID       = "trace_id"
	FieldCorrelationID = "correlation_id"
)

// Trace contains the IDs that a caller attached to its request. Nothing verifies them, and either may be empty. All
// records of the request share one Trace, so it must not be changed. Its JSON is part of the peer protocol.
type Trace struct {
	ID            string `json:"id,omitempty"` // the trace ID of W3C Trace Context
	CorrelationID string `json:"correlation_id,omitempty"`
}

// addTo adds the IDs that are present to a record's fields.
func (t *Trace) addTo(fields map[string]string) {
	if t.ID != "" {
		fields[FieldTraceID] = t.ID
	}
	if t.CorrelationID != "" {
		fields[FieldCorrelationID] = t.CorrelationID
	}
}
