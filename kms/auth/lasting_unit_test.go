package auth

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/client/wire"
)

func TestNeverExpiringLimitsEachKind(t *testing.T) {
	t.Parallel()
	list := &lastingList{counts: map[string]int{}}
	for range maxLasting + 2 {
		list.add(wire.LastingCredential{Kind: wire.LastingSecretID})
	}
	list.add(wire.LastingCredential{Kind: wire.LastingToken})

	got := list.result()
	if len(got.Credentials) != maxLasting+1 {
		t.Errorf("%d credentials are listed, want %d", len(got.Credentials), maxLasting+1)
	}
	if diff := cmp.Diff(map[string]int{wire.LastingSecretID: 2}, got.Omitted); diff != "" {
		t.Errorf("omitted (-want +got):\n%s", diff)
	}
}
