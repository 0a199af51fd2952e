package ceremony_test

import (
	"cmp"
	"crypto/subtle"
	"encoding/base64"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
)

// The server returns a one-time password only if it created it, and only at the start.
func TestRootTokenIsHiddenByTheOneTimePassword(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	for _, own := range []string{"", strings.Repeat("x", credential.TokenLength)} {
		out, err := f.Ceremony.StartRoot(t.Context(), f.holder(), wire.GenerateRootRequest{OTP: wire.SecretOf(own)})
		f.Succeeds(err)
		otp := cmp.Or(own, out.OTP.Reveal())
		if len(own+out.OTP.Reveal()) != out.OTPLength {
			t.Fatalf("with the password %q, the server returns %q", own, out.OTP.Reveal())
		}
		for i, share := range f.shares[:2] {
			out, err = f.Ceremony.SubmitRootShare(t.Context(), f.holder(), shareOf(share, out.Nonce))
			f.Succeeds(err)
			status, err := f.Ceremony.RootStatus(t.Context(), f.RootCall(path))
			f.Succeeds(err)
			if len(f.track(out.OTP, status.OTP, status.EncodedToken, status.EncodedRootToken)) != 0 {
				t.Errorf("a secret is repeated after share %d", i+1)
			}
			if out.Complete != (i == 1) || out.Complete != (out.EncodedToken.Reveal() != "") || out.EncodedToken.Reveal() != out.EncodedRootToken.Reveal() {
				t.Fatalf("after share %d: %+v", i+1, out)
			}
		}
		token, err := base64.RawStdEncoding.DecodeString(out.EncodedToken.Reveal())
		f.Succeeds(err)
		subtle.XORBytes(token, token, []byte(otp))
		f.track(out.EncodedToken, wire.SecretOf(otp), wire.SecretOf(string(token)))
		caller := f.Call(string(token), "GET", path).Caller
		if !caller.Root || !f.Authenticates(f.Root) {
			t.Errorf("want two working root tokens; the new one is %+v", caller)
		}
		f.wantRecord("sys/generate-root/finish", "accessor", caller.Accessor)
	}
}

func TestBadRootRequests(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	otp := strings.Repeat("x", credential.TokenLength)
	for _, c := range []struct{ otp, key, text string }{
		{otp[1:], "", "otp must have"}, {otp + "x", "", "otp must have"}, {otp, "AAAA", "not both"}, {"", "keybase:alice", "Keybase"}, {"", " ", "pgp_key: it is empty"},
	} {
		_, err := f.Ceremony.StartRoot(t.Context(), f.holder(), wire.GenerateRootRequest{OTP: wire.SecretOf(c.otp), PGPKey: c.key})
		f.wantError(err, errs.BadRequest, c.text)
	}
}

func TestRootTokenIsWithheldIfARekeyCommitsFirst(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.Succeeds(errOf(f.Ceremony.StartRoot(t.Context(), f.holder(), wire.GenerateRootRequest{})))
	encoded, err := f.Ceremony.CreateRootTokenAfter(t.Context(), f.holder(), func() { f.deal(wire.VerifyNone) })
	f.wantError(err, errs.ShareGeneration, "no root token was returned")
	if encoded.Reveal() != "" {
		t.Error("replaced shares produced a token")
	}
}
