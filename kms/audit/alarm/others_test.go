package alarm_test

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
)

// A caller who fills an alarm's places for subjects cannot keep a later subject from being named.
func TestOneCallerCannotHideASubject(t *testing.T) {
	n := watch(t)
	reuse := func(accessor, remote string) {
		n.Core.Audit.AppendLate(&audit.Record{
			Type: audit.TypeRequest, Operation: "sys/wrapping/unwrap", Outcome: audit.OutcomeRefused, Code: string(wire.TokenNotFound), Remote: remote,
			Fields: map[string]string{"cause": "wrapping_used", "wrapping_accessor": accessor},
		})
	}
	for round := range 3 {
		for i := range 200 {
			reuse(fmt.Sprint("own ", round, i), "192.0.2.1")
		}
		if round > 0 {
			reuse("stolen", "192.0.2.2")
		}
		n.Alarms.Pass(0)
	}
	n.Succeeds(n.Core.Audit.Append(&audit.Record{Type: audit.TypeNode, Operation: "test", Outcome: audit.OutcomeOK})) // flushes the log
	var remotes []string
	unnamed := false
	n.Succeeds(audit.Read(bytes.NewReader(n.AuditLog()), func(_ []byte, r audit.Parsed) error {
		if r.Operation == "alarm/raised" && r.Fields["other_subject"] == "stolen" {
			remotes = append(remotes, r.Fields["remote"])
		}
		unnamed = unnamed || r.Fields["unnamed_events"] != ""
		return nil
	}))
	if !slices.Equal(remotes, []string{"192.0.2.2"}) || !unnamed {
		t.Errorf("the stolen token was named with the addresses %q; unnamed events were counted: %t", remotes, unnamed)
	}
}
