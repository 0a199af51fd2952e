package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
)

var (
	errNoRecord    = errors.New("no record has this request id")
	errManyRecords = errors.New("more than one record has this request id")
)

// maxRecord is the longest audit log line that can be read, in bytes. It is twice the maximum size
// of an audit record.
const maxRecord = 64 << 10

// find returns the request's audit record verbatim. It fails unless the log has exactly one.
func find(log io.Reader, requestID string) (json.RawMessage, error) {
	var found json.RawMessage
	lines := bufio.NewScanner(log)
	lines.Buffer(make([]byte, 0, maxRecord), maxRecord)
	for lines.Scan() {
		var record struct {
			RequestID string `json:"request_id"`
		}
		if err := json.Unmarshal(lines.Bytes(), &record); err != nil {
			return nil, fmt.Errorf("a line is not an audit record: %w", err)
		}
		if requestID == "" || record.RequestID != requestID {
			continue
		}
		if found != nil {
			return nil, errManyRecords
		}
		found = append(found, lines.Bytes()...)
	}
	if err := lines.Err(); err != nil {
		return nil, err
	}
	if found == nil {
		return nil, errNoRecord
	}
	return found, nil
}

// shown returns the names of the audit record fields to print, in order.
func shown() []string {
	return []string{
		"seq", "time", "request_id", "operation", "key", "key_version", "alg", "issuer", "profile", "jti",
		"display_name", "accessor", "remote", "outcome", "input", "output",
	}
}

// show prints one field per line. Values stay escaped, so control characters cannot reach the
// terminal.
func show(w io.Writer, line json.RawMessage) error {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(line, &fields); err != nil {
		return err
	}
	for _, name := range shown() {
		value, ok := fields[name]
		if !ok {
			continue
		}
		text := string(value)
		if len(text) >= 2 && text[0] == '"' {
			text = strings.TrimSuffix(text[1:], `"`)
		}
		if _, err := fmt.Fprintf(w, "%-13s %s\n", name, text); err != nil {
			return err
		}
	}
	return nil
}
