package vaultclient

import (
	"bytes"
	"crypto/subtle"
	"encoding/base64"
	"io"
	"strings"
	"testing"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/packet"
)

// rekeyCalls holds a library's calls for one path prefix.
type rekeyCalls struct {
	status func() (*rekeyStatus, error)
	start  func(*rekeyRequest) (*rekeyStatus, error)
	update func(share, nonce string) (*rekeyUpdate, error)
	cancel func() error

	verification func() (*verificationStatus, error)
	verify       func(share, nonce string) (*verificationUpdate, error)
	restart      func() error
}

// holder has a PGP key and a node's two current shares.
type holder struct {
	entity *openpgp.Entity
	public string
	shares []string
}

// initWithPGP returns a root client for a new, unsealed node.
func initWithPGP(t *testing.T) (*client, *holder) {
	t.Helper()
	entity := must[*openpgp.Entity](t)(openpgp.NewEntity("holder", "", "", &packet.Config{Algorithm: packet.PubKeyAlgoEdDSA}))
	var public bytes.Buffer
	wantNil(t, entity.Serialize(&public))
	c, h := uninitialized(t), &holder{entity: entity, public: base64.StdEncoding.EncodeToString(public.Bytes())}
	made, err := c.Sys().Init(&initRequest{SecretShares: 2, SecretThreshold: 2, PGPKeys: []string{h.public, h.public}, RootTokenPGPKey: h.public})
	wantNil(t, err)
	h.shares = h.decrypt(t, made.KeysB64...)
	h.unseal(t, c)
	return withToken(t, c, h.decrypt(t, made.RootToken)[0]), h
}

func (h *holder) decrypt(t *testing.T, messages ...string) (plain []string) {
	t.Helper()
	for _, text := range messages {
		message, err := openpgp.ReadMessage(base64.NewDecoder(base64.StdEncoding, strings.NewReader(text)), openpgp.EntityList{h.entity}, nil, nil)
		wantNil(t, err)
		plain = append(plain, string(must[[]byte](t)(io.ReadAll(message.UnverifiedBody))))
	}
	return plain
}

func (h *holder) unseal(t *testing.T, c *client) {
	t.Helper()
	for i, share := range h.shares {
		if status, err := c.Sys().Unseal(share); err != nil || status.Sealed != (i == 0) {
			t.Fatalf("share %d: %+v, %v", i+1, status, err)
		}
	}
}

func TestGenerateRoot(t *testing.T) {
	t.Parallel()
	c, h := initWithPGP(t)
	s, ok := withToken(t, c, "").Sys(), must[*rootStatus](t)
	ok(s.GenerateRootInit("", ""))
	wantNil(t, s.GenerateRootCancel())
	idle := ok(s.GenerateRootStatus())
	if idle.Started || idle.Required != 2 || idle.OTPLength == 0 {
		t.Fatalf("after a cancel: %+v", idle)
	}
	for _, with := range []struct{ otp, key string }{{}, {otp: strings.Repeat("x", idle.OTPLength)}, {key: h.public}} {
		started := ok(s.GenerateRootInit(with.otp, with.key))
		_, err := s.GenerateRootUpdate(h.shares[0], "other")
		wantStatus(t, err, 400, "nonce")
		ok(s.GenerateRootUpdate(h.shares[0], started.Nonce))
		if got := ok(s.GenerateRootStatus()); !got.Started || got.Progress != 1 || got.Nonce != started.Nonce || (got.PGPFingerprint == "") != (with.key == "") {
			t.Errorf("after one share: %+v", got)
		}
		done := ok(s.GenerateRootUpdate(h.shares[1], started.Nonce))
		if !done.Complete || done.EncodedToken != done.EncodedRootToken {
			t.Fatalf("after both shares: %+v", done)
		}
		var token string
		if with.key != "" {
			token = h.decrypt(t, done.EncodedToken)[0]
		} else { // neither API library has a decoder
			raw := must[[]byte](t)(base64.RawStdEncoding.DecodeString(done.EncodedToken))
			subtle.XORBytes(raw, raw, []byte(with.otp+started.OTP))
			token = string(raw)
		}
		self := must[*secret](t)(withToken(t, c, token).Auth().Token().LookupSelf())
		wantSameSet(t, "policies", must[[]string](t)(self.TokenPolicies()), []string{"root"})
	}
}

// Each rekey uses the shares from the one before.
func TestRekey(t *testing.T) {
	t.Parallel()
	c, h := initWithPGP(t)
	for name, calls := range rekeyFamilies(c) {
		t.Run(name, func(t *testing.T) {
			_, err := calls.start(&rekeyRequest{SecretShares: 1, SecretThreshold: 1, PGPKeys: []string{h.public}, Backup: true})
			wantStatus(t, err, 400, "never stores shares")
			must[*rekeyStatus](t)(calls.start(&rekeyRequest{SecretShares: 1, SecretThreshold: 1}))
			wantNil(t, calls.cancel())

			h.shares = calls.deal(t, h.shares, rekeyRequest{}).KeysB64[1:]
			dealt := calls.deal(t, h.shares, rekeyRequest{RequireVerification: true, PGPKeys: []string{h.public, h.public, h.public}})
			h.shares = h.decrypt(t, dealt.KeysB64[1:]...)
			calls.prove(t, h.shares, dealt.VerificationNonce)
		})
	}
	wantNil(t, c.Sys().Seal())
	h.unseal(t, c)
}

// deal exchanges two old shares for three new ones with a threshold of two.
func (calls rekeyCalls) deal(t *testing.T, old []string, req rekeyRequest) *rekeyUpdate {
	t.Helper()
	req.SecretShares, req.SecretThreshold = 3, 2
	nonce := must[*rekeyStatus](t)(calls.start(&req)).Nonce
	first := must[*rekeyUpdate](t)(calls.update(old[0], nonce))
	if s := must[*rekeyStatus](t)(calls.status()); first.Complete || !s.Started || s.Nonce != nonce || s.N != 3 || s.T != 2 || s.Progress != 1 || s.Required != 2 {
		t.Errorf("after one share: %+v, %+v", first, s)
	}
	last := must[*rekeyUpdate](t)(calls.update(old[1], nonce))
	if !last.Complete || len(last.Keys) != 3 || last.VerificationRequired != req.RequireVerification || len(last.PGPFingerprints) != len(req.PGPKeys) {
		t.Fatalf("after both shares: %+v", last)
	}
	return last
}

// prove sends the new shares back, and restarts the verification once on the way.
func (calls rekeyCalls) prove(t *testing.T, fresh []string, nonce string) {
	t.Helper()
	must[*verificationUpdate](t)(calls.verify(fresh[0], nonce))
	wantNil(t, calls.restart())
	s := must[*verificationStatus](t)(calls.verification())
	if !s.Started || s.Nonce == nonce || s.Progress != 0 || s.N != 3 || s.T != 2 {
		t.Errorf("after the restart: %+v", s)
	}
	for i, share := range fresh {
		if got := must[*verificationUpdate](t)(calls.verify(share, s.Nonce)); got.Complete != (i == 1) || got.Nonce != s.Nonce {
			t.Errorf("new share %d: %+v", i+1, got)
		}
	}
}
