package kms

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"
)

// awaitRecord returns the line of the audit log that holds a text.
func (n *node) awaitRecord(t *testing.T, text string) []byte {
	t.Helper()
	for deadline := time.Now().Add(10 * time.Second); time.Now().Before(deadline); time.Sleep(5 * time.Millisecond) {
		for line := range bytes.Lines(n.auditLog()) {
			if bytes.Contains(line, []byte(text)) && bytes.HasSuffix(line, []byte("\n")) {
				return line
			}
		}
	}
	t.Fatalf("no record holds %q", text)
	return nil
}

func TestLongPathsMakeShortRecords(t *testing.T) {
	n := newNode(t)
	long := strings.Repeat("x/", 10_000)
	n.Reject(Origin{Method: long, Path: "unauthenticated/" + long, Remote: "192.0.2.1"}, nil, ErrPermissionDenied)
	if err := n.MayReadMetrics(n.rootCall("admitted/" + long + "x")); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{"unauthenticated/x", "admitted/x"} {
		if line := n.awaitRecord(t, path); len(line) > 1000 {
			t.Errorf("%s: a record of %d bytes", path, len(line))
		}
	}
}

func TestOneIPv6HostHidesNoRefusalsOfOthers(t *testing.T) {
	n := newNode(t)
	for i := range 5000 {
		n.Reject(Origin{Remote: fmt.Sprintf("2001:db8::%x", i)}, nil, ErrPermissionDenied)
	}
	n.Reject(Origin{Remote: "2001:db8:1::1"}, nil, ErrPermissionDenied)
	n.awaitRecord(t, "2001:db8:1::1")
}
