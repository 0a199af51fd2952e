package ceremony_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
)

func (f *fixture) verify(key, nonce string) (*wire.RekeyVerification, error) {
	return f.Ceremony.SubmitNewShare(f.T.Context(), f.holder(), shareOf(key, nonce))
}

func (f *fixture) restartVerification(key, nonce string) (*wire.RekeyVerification, error) {
	return f.Ceremony.RestartVerification(f.T.Context(), f.holder(), cancelOf(key, nonce))
}

func TestTheLastProofSwitches(t *testing.T) {
	t.Parallel()
	for verification, required := range map[string]int{wire.VerifyThreshold: 3, wire.VerifyAll: 4} {
		t.Run(verification, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			dealt, fresh := f.deal(verification)
			f.wantRecord("sys/rekey/share", "share", "2", "progress", "2/2")
			nonce := dealt.VerificationNonce
			if s, err := f.Ceremony.RekeyStatus(t.Context(), f.holder()); err != nil || s.VerificationNonce != nonce || len(s.Keys)+len(s.KeysBase64) != 0 {
				t.Errorf("status: %+v, %v", s, err)
			}
			for i, share := range fresh[:required] {
				f.wantGeneration(1)
				last, operation := i+1 == required, "sys/rekey/verify"
				if last {
					operation = "sys/rekey/finish"
				}
				out, err := f.verify(share, nonce)
				if err != nil || out.Progress != i+1 || out.Complete != last || (out.Result != nil) != last {
					t.Fatalf("share %d: %+v, %v", i+1, out, err)
				}
				f.wantRecord(operation, "nonce", dealt.Nonce, "share", fmt.Sprint(i+1), "progress", fmt.Sprintf("%d/%d", i+1, required))
			}
			if again, err := f.verify(fresh[required-1], nonce); err != nil || !again.Complete || again.Result.Generation != 2 {
				t.Errorf("the repeated last request: %+v, %v", again, err)
			}
			f.wantError(errOf(f.verify(f.shares[0], nonce)), errs.ShareGeneration, "")
			f.wantError(errOf(f.verify(fresh[0], "")), errs.CeremonyNonce, "completed")
			f.wantGeneration(2)
			f.reseal(fresh[1:])
		})
	}
}

func TestBadProofs(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.wantError(errOf(f.verify("", "")), errs.CeremonyNonce, "no rekey is in progress")
	dealt, cancelled := f.deal(wire.VerifyAll)
	f.wantError(f.Ceremony.CancelRekey(t.Context(), f.holder(), cancelOf(cancelled[0], "")), errs.ShareGeneration, "")
	f.Succeeds(f.Ceremony.CancelRekey(t.Context(), f.holder(), cancelOf(f.shares[2], dealt.VerificationNonce)))
	f.wantError(errOf(f.verify(cancelled[0], dealt.VerificationNonce)), errs.CeremonyNonce, "cancelled")

	dealt, fresh := f.deal(wire.VerifyThreshold)
	nonce := dealt.VerificationNonce
	f.Succeeds(errOf(f.verify(fresh[0], nonce)))
	f.Succeeds(errOf(f.verify(fresh[1], nonce)))
	f.wantError(errOf(f.verify("", nonce)), errs.BadRequest, "'key'")
	f.wantError(errOf(f.verify(fresh[0], nonce)), errs.ShareRepeated, "share 1")
	f.wantError(errOf(f.verify(cancelled[2], nonce)), errs.ShareWrong, "")
	f.wantError(errOf(f.verify(f.shares[2], nonce)), errs.ShareGeneration, "not one of the new shares")
	f.wantError(errOf(f.verify(fresh[2], dealt.Nonce)), errs.CeremonyNonce, "use the verification nonce")
	f.wantError(errOf(f.Ceremony.SubmitOldShare(t.Context(), f.holder(), shareOf(f.shares[2], dealt.Nonce))), errs.BadRequest, "already handed out")
	f.withoutAuditLog(func(c *node.Call) error {
		return errOf(f.Ceremony.SubmitNewShare(t.Context(), c, shareOf(fresh[2], nonce)))
	})

	f.reseal(f.shares[:2])
	f.wantError(errOf(f.verify(fresh[2], nonce)), errs.CeremonyNonce, "sealed")
	f.wantGeneration(1)
}

func TestRefusedCancelCommitsNothing(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.Grant(`path "sys/*" { capabilities = ["delete"] }`)
	token, _ := f.Token(auth.TokenRequest{Policies: []string{"p"}})
	f.deal(wire.VerifyAll)
	f.Ceremony.MarkSwitchInDoubt()
	before := f.LastChange()
	for _, c := range []*node.Call{f.as(token), f.holder()} {
		f.wantError(f.Ceremony.CancelRekey(t.Context(), c, cancelOf("", "")), errs.PermissionDenied, "")
	}
	if got := f.LastChange(); got != before {
		t.Errorf("refused requests moved the index from %d to %d", before, got)
	}
	f.Succeeds(f.Ceremony.CancelRekey(t.Context(), f.holder(), cancelOf(f.shares[0], "")))
	if f.LastChange() == before {
		t.Error("the cancel did not rule out the switch")
	}
}

func TestRestartVerification(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.wantError(errOf(f.restartVerification(f.shares[0], "")), errs.BadRequest, "no new shares")
	dealt, fresh := f.deal(wire.VerifyThreshold)
	f.Succeeds(errOf(f.verify(fresh[0], dealt.VerificationNonce)))
	f.wantError(errOf(f.restartVerification("", "")), errs.PermissionDenied, "")
	f.wantError(errOf(f.restartVerification(f.shares[0], "other")), errs.CeremonyNonce, "")
	out, err := f.restartVerification(f.shares[0], dealt.VerificationNonce)
	f.Succeeds(err)
	f.wantRecord("sys/rekey/verify-restart", "nonce", dealt.Nonce, "share", "1")
	f.wantError(errOf(f.verify(fresh[1], dealt.VerificationNonce)), errs.CeremonyNonce, "restarted by a caller without a token")
	for _, share := range fresh[:3] {
		f.wantGeneration(1)
		f.Succeeds(errOf(f.verify(share, out.Nonce)))
	}
	f.wantGeneration(2)
}

// The receipt proves that the new shares arrived, so no other response and no log may reveal it.
func TestTheReceiptComesOnlyWithTheShares(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	dealt, fresh := f.deal(wire.VerifyReceipt)
	receipt := f.track(wire.SecretOf(dealt.VerificationNonce))[0]
	for _, response := range []string{
		fmt.Sprint(f.Ceremony.RekeyStatus(t.Context(), f.as(f.Root))),
		fmt.Sprint(f.Ceremony.VerificationStatus(t.Context(), f.as(f.Root))),
		fmt.Sprint(f.verify("", "")),
		fmt.Sprint(f.verify("", dealt.Nonce)),
	} {
		if strings.Contains(response, receipt) {
			t.Errorf("the receipt is in %s", response)
		}
	}
	f.wantError(errOf(f.restartVerification(f.shares[0], "")), errs.BadRequest, "no new shares")
	f.wantGeneration(1)
	f.Succeeds(errOf(f.verify("", receipt)))
	f.wantRecord("sys/rekey/finish", "verification", "receipt", "share", "")
	if again, err := f.verify("", receipt); err != nil || !again.Complete {
		t.Errorf("the repeated receipt: %+v, %v", again, err)
	}
	f.reseal(fresh[:3])
}
