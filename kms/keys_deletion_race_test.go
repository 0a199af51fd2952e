package kms

import (
	"context"
	"sync"
	"testing"
	"time"
)

// beforeProposal is a context that runs do when a write has its command and its intent, and
// asks for the deadline of the proposal.
type beforeProposal struct {
	context.Context
	do func()
}

func (b beforeProposal) Deadline() (time.Time, bool) {
	b.do()
	return b.Context.Deadline()
}

// The mount's grace period decides who needs sudo, and whether a deletion destroys at once.
func TestALongerGracePeriodOvertakesADeletion(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	ref := n.deletable("web")
	_, err := n.WriteIssuer(t.Context(), n.rootCall("jwt/issuers/acme"), "acme", IssuerRequest{URL: ptr("https://acme.example"), DeletionAllowed: ptr(true)})
	n.succeeds(err)
	setGrace := func(ctx context.Context, grace time.Duration) error {
		_, err := n.ConfigKeys(ctx, n.rootCall("transit/config/keys"), "transit", KeysConfigRequest{Grace: &grace})
		return err
	}
	for name, write := range map[string]func(context.Context) error{
		"a key": func(ctx context.Context) error { return n.DeleteKey(ctx, n.rootCall("transit/keys/web"), ref, nil, 0) },
		"an issuer": func(ctx context.Context) error {
			return n.DeleteIssuer(ctx, n.rootCall("jwt/issuers/acme"), "acme", nil)
		},
	} {
		if err := setGrace(t.Context(), 0); err != nil {
			t.Fatal(err)
		}
		err := write(beforeProposal{t.Context(), sync.OnceFunc(func() {
			if err := setGrace(t.Context(), MaxGrace); err != nil {
				t.Error(err)
			}
		})})
		if !Doubted(err) {
			t.Errorf("the deletion of %s is not decided again: %v", name, err)
		}
	}
	if _, err := n.sign(ref); err != nil {
		t.Errorf("the key: %v", err)
	}
}
