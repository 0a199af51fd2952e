package transittest

import (
	"bytes"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/seal/pgp"
)

// entity returns a new OpenPGP key with the given number of signing subkeys.
func (n vaultRoad) entity(subkeys int) *openpgp.Entity {
	config := &packet.Config{Algorithm: packet.PubKeyAlgoEdDSA}
	e, err := openpgp.NewEntity("Releases", "", "", config)
	n.Succeeds(err)
	e.Subkeys = nil
	for range subkeys {
		n.Succeeds(e.AddSigningSubkey(config))
	}
	return e
}

func (n vaultRoad) packets(p interface{ Serialize(io.Writer) error }) []byte {
	var out bytes.Buffer
	n.Succeeds(p.Serialize(&out))
	return out.Bytes()
}

func (n vaultRoad) revocation(e openpgp.Entity) []byte {
	n.Succeeds(e.RevokeKey(packet.NoReason, "", nil))
	return n.packets(e.Revocations[0])
}

// importOpenPGP creates a key with the given versions.
func (n vaultRoad) importOpenPGP(name string, versions ...*packet.PublicKey) {
	first := n.publicPEM(pgp.StandardKey(versions[0]))
	n.Succeeds(n.importKey(name, wire.KeyImportRequest{Type: "ed25519", PublicKey: first}))
	for _, v := range versions[1:] {
		n.Succeeds(n.importVersion(name, wire.KeyImportVersionRequest{PublicKey: n.publicPEM(pgp.StandardKey(v))}))
	}
}

func (n vaultRoad) setOpenPGP(name string, certificate, revocation []byte) error {
	req := wire.OpenPGPRequest{Certificate: wire.StringOf(pgp.Armor(openpgp.PublicKeyType, certificate))}
	if revocation != nil {
		req.Revocation = wire.StringOf(pgp.Armor(openpgp.PublicKeyType, revocation))
	}
	_, err := n.Transit.SetOpenPGP(n.T.Context(), n.RootCall("transit/keys/"+name+"/openpgp"), n.ref(name), req)
	return err
}

func (n vaultRoad) revokeOpenPGP(name string, version int) error {
	c := n.RootCall("transit/keys/" + name + "/openpgp/revoke")
	_, err := n.Transit.RevokeOpenPGP(n.T.Context(), c, n.ref(name), wire.OpenPGPRevokeRequest{Version: wire.IntOf(version)})
	return err
}

// wantOpenPGP checks the signing version of the key k, and which versions have a revoked primary key.
func (n vaultRoad) wantOpenPGP(signer int, revoked ...int) {
	n.T.Helper()
	out, err := n.Transit.ReadOpenPGP(n.Call(n.Root, "GET", "transit/keys/k/openpgp"), n.ref("k"))
	n.Succeeds(err)
	var got []int
	for _, c := range out.Certificates {
		cert, err := pgp.ParseCertificate([]byte(c.Certificate))
		if n.Succeeds(err); len(cert.Revocations) != 0 {
			got = append(got, c.Version)
		}
	}
	if out.SigningVersion != signer || !slices.Equal(got, revoked) {
		n.T.Errorf("version %d signs and %v are revoked, want %d and %v", out.SigningVersion, got, signer, revoked)
	}
}

func TestOpenPGPRejections(t *testing.T) {
	n := newVaultRoad(t)
	e, other := n.entity(1), n.entity(0)
	n.importOpenPGP("k", e.PrimaryKey)
	good := n.packets(e)
	plus := func(tag uint8, contents []byte) []byte {
		return slices.Concat(good, n.packets(&packet.OpaquePacket{Tag: tag, Contents: contents}))
	}
	secret := n.packets(e.Subkeys[0].PrivateKey)
	for _, c := range []struct {
		certificate []byte
		why         string
	}{
		{nil, "not an OpenPGP"},
		{good[:len(good)-1], "not an OpenPGP"},
		{plus(11, secret), "not an OpenPGP"},
		{n.packets(e.PrivateKey), "private key"},
		{slices.Concat(good, secret), "private key"},
		{plus(7, []byte{9, 9}), "private key"},
		{plus(14, secret[2:]), "extra data"},
		{plus(14, []byte{9, 9}), "unsupported version"},
		{plus(13, bytes.Repeat([]byte("x"), pgp.MaxCertificate)), "24 KiB"},
		{slices.Concat(good, n.packets(other)), "several"},
		{bytes.Replace(good, []byte("Releases"), []byte("Attacker"), 1), "self-signature"},
		{n.revocation(*e), "without its key"},
		{n.packets(other), "none of its"},
	} {
		n.wantError(n.setOpenPGP("k", c.certificate, nil), errs.BadRequest, c.why)
	}
	for _, revocation := range [][]byte{good, n.revocation(*other), append(n.revocation(*e), secret...)} {
		n.wantError(n.setOpenPGP("k", good, revocation), errs.BadRequest, "'revocation'")
	}
	n.wantError(n.revokeOpenPGP("k", 1), errs.BadRequest, "'version'")
	n.wantOpenPGP(0)

	n.Issuer("acme", "EdDSA", `{}`)
	n.Key("aes", "aes256-gcm96")
	n.importOpenPGP("both", e.PrimaryKey, e.Subkeys[0].PublicKey)
	for name, want := range map[string]error{
		"acme": errs.KeyBound, "aes": errs.KeyTypeUnsupported, "none": errs.KeyNotFound, "both": errs.BadRequest,
	} {
		n.wantError(n.setOpenPGP(name, good, nil), want, "")
	}

	// The same key with another creation time has another fingerprint.
	n.Succeeds(n.setOpenPGP("k", good, nil))
	older := packet.NewSignerPrivateKey(e.PrimaryKey.CreationTime.AddDate(-1, 0, 0), e.PrivateKey.PrivateKey)
	twin := &openpgp.Entity{PrimaryKey: &older.PublicKey, PrivateKey: older, Identities: map[string]*openpgp.Identity{}}
	n.Succeeds(twin.AddUserId("Releases", "", "", nil))
	n.wantError(n.setOpenPGP("k", n.packets(twin), nil), errs.BadRequest, pgp.Fingerprint(e.PrimaryKey))

	many := n.entity(17)
	var versions []*packet.PublicKey
	for _, s := range many.Subkeys {
		versions = append(versions, s.PublicKey)
	}
	n.importOpenPGP("many", versions...)
	n.wantError(n.setOpenPGP("many", n.packets(many), nil), errs.BadRequest, "at most 16")
}

func TestOpenPGPFollowsVersionStates(t *testing.T) {
	n := newVaultRoad(t)
	all := []*openpgp.Entity{n.entity(0), n.entity(0), n.entity(0)}
	n.importOpenPGP("k", all[0].PrimaryKey, all[1].PrimaryKey, all[2].PrimaryKey)
	store := func(version int) error {
		return n.setOpenPGP("k", n.packets(all[version-1]), n.revocation(*all[version-1]))
	}
	n.Succeeds(store(2))
	n.Succeeds(store(3))
	n.wantError(store(1), errs.BadRequest, "retire it")
	n.setState("k", 2, keystate.Suspended)
	n.wantOpenPGP(2)
	n.setState("k", 2, keystate.Retired)
	n.wantOpenPGP(3)

	n.Succeeds(n.setOpenPGP("k", n.packets(all[1]), nil)) // keeps the revocation for later
	n.Succeeds(n.revokeOpenPGP("k", 2))
	n.setState("k", 3, keystate.Compromised)
	n.wantError(store(2), errs.BadRequest, "permanent")
	n.wantError(store(3), errs.BadRequest, "permanent")
	n.Restart()
	n.wantOpenPGP(0, 2, 3)
}

func TestOpenPGPSubkeysShareTheirCertificate(t *testing.T) {
	n := newVaultRoad(t)
	e := n.entity(3)
	n.importOpenPGP("k", e.Subkeys[0].PublicKey, e.Subkeys[1].PublicKey)
	first := n.packets(e)
	n.wantError(n.setOpenPGP("k", first, n.revocation(*e)), errs.BadRequest, "'revocation'")
	n.Succeeds(n.setOpenPGP("k", first, nil))
	n.wantError(n.revokeOpenPGP("k", 1), errs.BadRequest, "subkey")
	partial := *e
	partial.Subkeys = e.Subkeys[1:]
	n.wantError(n.setOpenPGP("k", n.packets(&partial), nil), errs.BadRequest, "all its subkeys")

	for signer, subkey := range []int{2, 0} { // first one that Signet doesn't have
		n.Succeeds(e.RevokeSubkey(&e.Subkeys[subkey], packet.KeyRetired, "", nil))
		n.Succeeds(n.setOpenPGP("k", n.packets(e), nil))
		n.wantError(n.setOpenPGP("k", first, nil), errs.BadRequest, "permanent")
		n.wantOpenPGP(signer + 1)
	}
	n.Succeeds(n.setOpenPGP("k", pgp.WithRevocation(n.packets(e), n.revocation(*e)), nil))
	n.wantOpenPGP(0, 1, 2)
}

func TestOpenPGPKeepsASubkeysRenewal(t *testing.T) {
	n := newVaultRoad(t)
	e := n.entity(1)
	subkey := e.Subkeys[0]
	n.importOpenPGP("k", subkey.PublicKey)
	outdated := n.packets(e)
	subkey.Sig.CreationTime = subkey.Sig.CreationTime.AddDate(0, 0, 1)
	n.Succeeds(subkey.Sig.SignKey(subkey.PublicKey, e.PrivateKey, nil))
	n.Succeeds(n.setOpenPGP("k", outdated, nil))
	n.Succeeds(n.setOpenPGP("k", n.packets(e), nil))
	n.wantError(n.setOpenPGP("k", outdated, nil), errs.BadRequest, "undo a renewal")

	n.Succeeds(n.setOpenPGP("k", pgp.WithRevocation(outdated, n.revocation(*e)), nil))
	n.wantOpenPGP(0, 1)
}

func TestOpenPGPRejectsTheDateOfATimeThatIsAhead(t *testing.T) {
	const year = 365 * 24 * time.Hour
	n := newVaultRoad(t)
	n.AdvanceTime(year)

	nextYear := func() time.Time { return time.Now().Add(year) }
	misdated, err := openpgp.NewEntity("Releases", "", "", &packet.Config{Algorithm: packet.PubKeyAlgoEdDSA, Time: nextYear})
	n.Succeeds(err)
	right := n.entity(0)
	n.importOpenPGP("k", misdated.PrimaryKey, right.PrimaryKey)

	n.wantError(n.setOpenPGP("k", n.packets(misdated), nil), errs.BadRequest, "dated in the future")
	n.Succeeds(n.setOpenPGP("k", n.packets(right), nil))
}
