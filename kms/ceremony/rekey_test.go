package ceremony_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/seal"
)

// rekeyOf asks for four new shares with a threshold of three.
func rekeyOf(verification string) wire.RekeyRequest {
	return wire.RekeyRequest{SecretShares: wire.IntOf(4), SecretThreshold: wire.IntOf(3), Verification: verification}
}

// beforeLastShare starts a rekey, and returns the request that will produce the new shares.
func (f *fixture) beforeLastShare(verification string) wire.CeremonyShare {
	f.T.Helper()
	out, err := f.Ceremony.StartRekey(f.T.Context(), f.holder(), rekeyOf(verification))
	f.Succeeds(err)
	f.wantRecord("sys/rekey/start", "shares", "4", "threshold", "3", "verification", verification)
	f.Succeeds(errOf(f.Ceremony.SubmitOldShare(f.T.Context(), f.holder(), shareOf(f.shares[0], out.Nonce))))
	return shareOf(f.shares[1], out.Nonce)
}

// deal runs a rekey until the new shares are handed out.
func (f *fixture) deal(verification string) (*wire.RekeyStatus, []string) {
	f.T.Helper()
	last := f.beforeLastShare(verification)
	out, err := f.Ceremony.SubmitOldShare(f.T.Context(), f.holder(), last)
	f.Succeeds(err)
	if !out.Complete || len(out.Keys) != 4 || len(f.track(out.KeysBase64...)) != 4 || out.VerificationRequired != (out.Result == nil) {
		f.T.Fatalf("the last old share returned %+v", out)
	}
	return out, f.track(out.Keys...)
}

func TestBadRekeyRequests(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	for _, c := range []struct {
		change string
		want   error
		text   string
	}{
		{`{"secret_shares":0,"secret_threshold":0}`, errs.BadRequest, ""},
		{`{"secret_shares":-1}`, errs.BadRequest, ""},
		{`{"secret_shares":256}`, errs.BadRequest, ""},
		{`{"secret_threshold":5}`, errs.BadRequest, "threshold"},
		{`{"secret_threshold":1}`, errs.BadRequest, "threshold"},
		{`{"verification":"some"}`, errs.BadRequest, "one of none, receipt, threshold, all"},
		{`{"verification":"none","require_verification":true}`, errs.BadRequest, "one of threshold, all"},
		{`{"verification":"receipt","require_verification":true}`, errs.BadRequest, "one of threshold, all"},
		{`{"backup":true}`, errs.Unsupported, "never stores"},
		{`{"Backup":true}`, errs.Unsupported, "never stores"},
		{`{"stored_shares":1}`, errs.Unsupported, "never stores"},
		{`{"pgp_keys":["a","b"]}`, errs.BadRequest, "2 PGP keys for 4 shares"},
		{`{"pgp_keys":["a","b","c","d"]}`, errs.BadRequest, "PGP key 1"},
	} {
		req := rekeyOf("")
		f.Succeeds(json.Unmarshal([]byte(c.change), &req))
		f.wantError(errOf(f.Ceremony.StartRekey(t.Context(), f.holder(), req)), c.want, c.text)
	}
}

func TestRekeyWithoutVerification(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.wantError(errOf(f.Ceremony.RekeyResult(t.Context(), f.as(f.Root))), errs.NotFound, "")
	out, fresh := f.deal(wire.VerifyNone)
	f.wantRecord("sys/rekey/finish", "verification", "none", "generation", "2")
	if out.VerificationNonce != "" || out.Result.Generation != 2 {
		t.Errorf("got %+v", out)
	}
	// The response was delivered, so the last old share cannot fetch it again.
	f.wantError(errOf(f.Ceremony.SubmitOldShare(t.Context(), f.holder(), shareOf(f.shares[1], out.Nonce))), errs.CeremonyNonce, "completed")
	f.reseal(fresh[1:])

	f.Grant(`path "sys/*" { capabilities = ["read"] }`)
	reader, _ := f.Token(auth.TokenRequest{Policies: []string{"p"}})
	f.wantError(errOf(f.Ceremony.RekeyResult(t.Context(), f.as(reader))), errs.PermissionDenied, "")
	if result, err := f.Ceremony.RekeyResult(t.Context(), f.as(f.Root)); err != nil || result.Generation != 2 || len(result.Nodes) != 1 {
		t.Errorf("got %+v, %v", result, err)
	}
}

func TestAnUndeliveredResponseIsKeptForItsSender(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	last := f.beforeLastShare(wire.VerifyNone)
	gone, disconnect := context.WithCancel(t.Context())
	disconnect()
	// A client that leaves before the commit causes no switch.
	f.wantError(errOf(f.Ceremony.SubmitOldShare(gone, f.holder(), last)), errs.Busy, "nothing was changed")
	f.wantGeneration(1)

	var lost []string
	for range 2 { // the first repetition is lost as well
		c := f.holder()
		c.Client = gone
		out, err := f.Ceremony.SubmitOldShare(t.Context(), c, last)
		f.Succeeds(err)
		lost = f.track(out.Keys...)
		f.wantGeneration(2)
	}
	if !strings.Contains(f.serverLog(), "send the last old share to this node again") {
		t.Error("the server log does not say how to get the shares")
	}
	for _, other := range []wire.CeremonyShare{shareOf("", last.Nonce), shareOf(f.shares[0], last.Nonce), shareOf(f.shares[2], last.Nonce), {Key: last.Key}} {
		f.wantError(errOf(f.Ceremony.SubmitOldShare(t.Context(), f.as(f.Root), other)), errs.CeremonyNonce, "")
	}
	repeat := func(c *node.Call) error { return errOf(f.Ceremony.SubmitOldShare(t.Context(), c, last)) }
	f.withoutAuditLog(repeat)
	out, err := f.Ceremony.SubmitOldShare(t.Context(), f.holder(), last)
	f.Succeeds(err)
	f.wantRecord("sys/rekey/redeliver", "nonce", last.Nonce)
	if !slices.Equal(f.track(out.Keys...), lost) {
		t.Error("the repeated response has other shares")
	}
	f.wantError(repeat(f.holder()), errs.CeremonyNonce, "")
	f.reseal(lost[:3])
}

func TestALaterRekeyDropsAnUndeliveredResponse(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	last := f.beforeLastShare(wire.VerifyNone)
	gone, disconnect := context.WithCancel(t.Context())
	disconnect()
	c := f.holder()
	c.Client = gone
	lost, err := f.Ceremony.SubmitOldShare(t.Context(), c, last)
	f.Succeeds(err)

	e := either{f, "rekey", t.Context()}
	nonce := e.start(f.holder())
	for _, share := range f.track(lost.Keys...)[:3] {
		f.Succeeds(e.submit(f.holder(), share, nonce))
	}
	f.wantError(errOf(f.Ceremony.SubmitOldShare(t.Context(), f.holder(), last)), errs.CeremonyNonce, "")
}

// A stalled leader may get to a follower's request after the follower has given up on it. By then
// the rekey may be cancelled, and its shares destroyed.
func TestLeaderRefusesASwitchThatNobodyWaitsFor(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	current := f.Core.Machine.SharesRecord()
	draft, _, err := seal.NewDraft(current, 3, 2)
	f.Succeeds(err)
	exported, err := draft.Export(f.Core.Proposer.SealMessage)
	f.Succeeds(err)
	late, err := json.Marshal(map[string]any{"draft": exported, "revision": current.Revision, "attempt": "ended"})
	f.Succeeds(err)
	for _, sender := range []string{f.Core.Store.Identity().NodeID, "unreachable"} {
		_, err = f.Core.Replica.AnswerPeer(t.Context(), sender, "rekey", late)
		if err == nil || !strings.Contains(err.Error(), "still in progress") {
			t.Errorf("from %s: got %v", sender, err)
		}
		f.wantGeneration(1)
	}
}

// provider stands in for an external KMS that can be down. It only inverts the bits of a secret.
type provider struct{ down atomic.Bool }

func (*provider) Type() string { return "exec" }
func (*provider) Name() string { return "test" }

func (p *provider) Wrap(ctx context.Context, secret, _ []byte) (seal.Wrapping, error) {
	blob, err := p.Unwrap(ctx, seal.Wrapping{Blob: secret}, nil)
	return seal.Wrapping{Blob: blob}, err
}

func (p *provider) Unwrap(_ context.Context, w seal.Wrapping, _ []byte) ([]byte, error) {
	if p.down.Load() {
		return nil, errors.New("the provider is down")
	}
	out := bytes.Clone(w.Blob)
	for i := range out {
		out[i] ^= 0xff
	}
	return out, nil
}

func TestRekeyNeedsTheWrappingProvider(t *testing.T) {
	t.Parallel()
	p := &provider{}
	f := newFixture(t, p)
	dealt, fresh := f.deal(wire.VerifyReceipt)
	p.down.Store(true)
	f.wantError(errOf(f.verify("", dealt.VerificationNonce)), errs.SealUnavailable, "")
	f.wantGeneration(1)
	p.down.Store(false)
	f.Succeeds(errOf(f.verify("", dealt.VerificationNonce)))

	f.Succeeds(f.Close())
	f.Open() // without the provider
	f.unseal(fresh[:3])
	f.wantError(errOf(f.Ceremony.StartRekey(t.Context(), f.holder(), rekeyOf(""))), errs.BadRequest, "this node's configuration lacks")
}
