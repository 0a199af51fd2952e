package pgpcmd

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"slices"
	"testing"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/commands/pgpdigest"
	"github.com/signet-kms/signet/seal/pgp"
)

const day = 24 * time.Hour

// keyDates are the days after which each self-signature makes a key expire, or 0 for never.
type keyDates struct{ direct, olderName, newerName int }

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// certificateWith returns a certificate with a direct-key signature, and the user IDs "older name" and "newer".
func certificateWith(t *testing.T, dates keyDates) (*signer, *pgp.Certificate) {
	private := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	public, err := newPublicKey(private.Public(), time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC))
	noError(t, err)
	s := newSigner(func(_ context.Context, _ pgpdigest.Header, digest []byte) ([]byte, error) {
		return ed25519.Sign(private, digest), nil
	}, public)
	expiring := func(days int) []byte {
		flags := subpacket(subKeyFlags, packet.KeyFlagCertify|packet.KeyFlagSign)
		return append(flags, subpacket(subKeyLifetime, be32(days*int(day/time.Second))...)...)
	}

	s.time = public.CreationTime
	direct, err := s.sign(t.Context(), packet.SigTypeDirectSignature, s.hashOfKey(), expiring(dates.direct))
	noError(t, err)
	older, err := s.certify(t.Context(), "older name", expiring(dates.olderName))
	noError(t, err)
	s.time = s.time.Add(time.Hour)
	newer, err := s.certify(t.Context(), "newer", expiring(dates.newerName))
	noError(t, err)

	var key bytes.Buffer
	noError(t, public.Serialize(&key))
	cert, err := pgp.ParseCertificate(slices.Concat(key.Bytes(), direct,
		encodePacket(pgp.TagUserID, []byte("older name")), older, encodePacket(pgp.TagUserID, []byte("newer")), newer))
	noError(t, err)
	return s, cert
}

func TestKeyExpiresWithTheFirstVerifier(t *testing.T) {
	t.Parallel()
	for dates, days := range map[keyDates]int{
		{direct: 1}:                  1,
		{direct: 1, newerName: 2}:    1,
		{direct: 3, newerName: 2}:    2,
		{direct: 3, olderName: 1}:    3,
		{olderName: 1}:               1,
		{olderName: 1, newerName: 2}: 2,
	} {
		s, cert := certificateWith(t, dates)
		want := s.key.CreationTime.Add(time.Duration(days) * day)
		if got := cert.Expires(cert.SigningKeys()[0]); !got.Equal(want) {
			t.Errorf("%+v: got %v, want %v", dates, got, want)
		}
	}
}

func TestRenewalReplacesEveryDateAndKeepsTheName(t *testing.T) {
	t.Parallel()
	s, cert := certificateWith(t, keyDates{direct: 1, olderName: 2, newerName: 3})
	s.time = s.time.Add(10 * day)

	for ttl, want := range map[time.Duration]time.Time{0: {}, day: s.time.Add(day)} {
		binary, err := s.renew(t.Context(), cert, wire.Duration{Value: ttl})
		noError(t, err)
		renewed, err := pgp.ParseCertificate(binary)
		noError(t, err)

		if got := renewed.Expires(renewed.SigningKeys()[0]); !got.Equal(want) {
			t.Errorf("with a TTL of %v, the key expires at %v, want %v", ttl, got, want)
		}
		if got := renewed.PrimaryIdentity().Name; got != "newer" {
			t.Errorf("the primary user ID changed to %q", got)
		}
	}
}
