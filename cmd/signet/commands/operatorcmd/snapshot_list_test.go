package operatorcmd

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

func TestScheduleNotesNameUnsavedKeys(t *testing.T) {
	t.Parallel()
	notes := scheduleNotes(wire.ScheduledSnapshots{
		Status:       wire.ScheduleOK,
		UnsavedCount: 5,
		Unsaved: []wire.UnsavedKeyVersion{
			{Mount: "transit", Name: "orders", Version: 2},
			{Mount: "transit", Name: "acme", Issuer: "acme", Version: 1},
		},
	})

	const want = "transit/orders version 2, issuer acme version 1, and 3 more"
	if got := strings.Join(notes, "\n"); !strings.Contains(got, want) {
		t.Errorf("the notes don't contain %q:\n%s", want, got)
	}
}
