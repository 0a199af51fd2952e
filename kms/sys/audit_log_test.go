package sys_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/test/harness/poll"
)

// awaitRecord waits for an audit log line that contains text, and returns it.
func awaitRecord(n *kmstest.Node, t *testing.T, text string) []byte {
	t.Helper()
	var line []byte
	poll.Eventually(t, "an audit record contains "+text, func() bool {
		for line = range bytes.Lines(n.AuditLog()) {
			if bytes.Contains(line, []byte(text)) && bytes.HasSuffix(line, []byte("\n")) {
				return true
			}
		}
		return false
	})
	return line
}

func TestAuditRecordsOfLongPathsAreBounded(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	long := strings.Repeat("x/", 10_000)
	n.Core.Reject(node.Origin{Method: long, Path: "unauthenticated/" + long, Remote: "192.0.2.1"}, nil, errs.PermissionDenied)
	if err := n.Sys.MayReadMetrics(n.RootCall("admitted/" + long + "x")); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{"unauthenticated/x", "admitted/x"} {
		if line := awaitRecord(n, t, path); len(line) > 1000 {
			t.Errorf("%s: a record of %d bytes", path, len(line))
		}
	}
}

func TestOneIPv6HostHidesNoRefusalsOfOthers(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	for i := range 5000 {
		n.Core.Reject(node.Origin{Remote: fmt.Sprintf("2001:db8::%x", i)}, nil, errs.PermissionDenied)
	}
	n.Core.Reject(node.Origin{Remote: "2001:db8:1::1"}, nil, errs.PermissionDenied)
	awaitRecord(n, t, "2001:db8:1::1")
}
