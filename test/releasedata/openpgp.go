package main

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net/http"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"github.com/signet-kms/signet/seal/pgp"
)

// revokedOpenPGP stores a key with a revoked OpenPGP certificate, which sets every field of the stored record.
func (d *server) revokedOpenPGP() error {
	e, err := openpgp.NewEntity("Releases", "", "", &packet.Config{Algorithm: packet.PubKeyAlgoEdDSA})
	if err != nil {
		return err
	}
	var certificate, revocation bytes.Buffer
	spki, err := x509.MarshalPKIXPublicKey(pgp.StandardKey(e.PrimaryKey))
	if err := errors.Join(err, e.Serialize(&certificate), e.RevokeKey(packet.NoReason, "", nil)); err != nil {
		return err
	}
	err = e.Revocations[0].Serialize(&revocation)
	post := func(path string, body map[string]any) {
		if err == nil {
			_, err = d.must(http.MethodPost, "transit/keys/packages/"+path, body)
		}
	}
	public := pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: spki})
	post("import", map[string]any{"type": "ed25519", "public_key": string(public)})
	post("openpgp", map[string]any{"certificate": certificate.Bytes(), "revocation": revocation.Bytes()})
	post("openpgp/revoke", map[string]any{"version": 1})
	d.readLater("transit/keys/packages/openpgp")
	return err
}
