package auditcmd

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"strings"
	"testing"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/packet"
	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/seal/pgp"
)

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestRequirementsRejectWhatARecordDoesNotShow(t *testing.T) {
	t.Parallel()
	const withoutScope = `{"operation":"transit/sign","outcome":"ok","kid":"K",
		"fields":{"approval.digest":"sha2-256:00",
		"approval.approvers":"joann, bob","approval.login_fingerprint":"L"}}`
	changed := func(old, with string) string { return strings.Replace(withoutScope, old, with, 1) }
	withJob := changed(`"L"`, `"L","approval.requester_fingerprint":"J"`)
	key := requirements{key: "K", keys: keySet{"K": false}}
	twoOf := func(names ...string) requirements { return requirements{approvers: names, minApprovers: 2} }

	for _, test := range []struct {
		record   string
		required requirements
		want     string
	}{
		{withoutScope, key, "<nil>"},
		{withoutScope, requirements{approvers: []string{"bob"}, login: "L"}, "<nil>"},
		{withoutScope, requirements{listedDigest: true}, "scope is unknown"},
		{withoutScope, requirements{approvers: []string{"bob", "ann"}}, "ann didn't approve"},
		{withoutScope, twoOf("cy", "bob", "joann"), "<nil>"},
		{withoutScope, twoOf("cy", "bob", "ann"), "has it from 1"},
		{withoutScope, twoOf("cy", "bob", "bob"), "has it from 1"},
		{withoutScope, twoOf("bob", "Joann"), "has it from 1"},
		{changed("joann", "Bob"), twoOf("cy", "bob", "Bob"), "has it from 1"},
		{changed(`"ok"`, `"withheld"`), twoOf("bob", "joann"), "isn't of an approved"},
		{withoutScope, requirements{login: "M"}, "approvers' login"},
		{withoutScope, requirements{requesterLogin: "J"}, "doesn't record"},
		{withoutScope, requirements{key: "K", keys: keySet{"K": true}}, "revoked"},
		{withJob, requirements{requesterLogin: "J"}, "<nil>"},
		{withJob, requirements{requesterLogin: "L"}, "requester's login"},
		{changed("transit/sign", "jwt/sign"), key, "isn't of a signature"},
		{changed(`"ok"`, `"withheld"`), key, "isn't of a signature"},
		{changed(`"ok"`, `"withheld"`), requirements{login: "L"}, "isn't of an approved"},
	} {
		record, err := fieldsOf(wire.AuditRecord{Line: test.record})
		noError(t, err)

		err = test.required.check(checkedReceipt{Approval: record.approvedSignature(), fields: record})
		if !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("%+v: got %v, want %q", test.required, err, test.want)
		}
	}
}

func newPGPEntity(t *testing.T) *openpgp.Entity {
	entity, err := openpgp.NewEntity("Acme", "", "", &packet.Config{Algorithm: packet.PubKeyAlgoEdDSA})
	noError(t, err)
	return entity
}

func TestRequiredKeyInEachPublishedForm(t *testing.T) {
	t.Parallel()
	entity := newPGPEntity(t)
	public := pgp.StandardKey(entity.PrimaryKey).(ed25519.PublicKey)
	spki, err := x509.MarshalPKIXPublicKey(public)
	noError(t, err)
	kid, err := jose.Thumbprint(spki)
	noError(t, err)
	jwk, err := jose.PublicJWK(spki, jose.EdDSA, "a-label")
	noError(t, err)

	encode := func(label string, der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: label, Bytes: der}))
	}
	caPublic, caPrivate, err := ed25519.GenerateKey(nil)
	noError(t, err)
	certify := func(key ed25519.PublicKey) string {
		der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, key, caPrivate)
		noError(t, err)
		return encode("CERTIFICATE", der)
	}

	var valid, revoked bytes.Buffer
	noError(t, entity.Serialize(&valid))
	noError(t, entity.RevokeKey(packet.NoReason, "", nil))
	noError(t, entity.Serialize(&revoked))

	for name, file := range map[string]string{
		"DER":     string(spki),
		"PEM":     "\ufeff" + strings.ReplaceAll(encode("PUBLIC KEY", spki), "\n", "\r\n"),
		"base64":  base64.StdEncoding.EncodeToString(public) + "\n",
		"JWK":     string(jwk),
		"JWKS":    string(jose.AppendJWKS(nil, jwk)),
		"chain":   certify(public) + certify(caPublic),
		"armored": pgp.Armor(openpgp.PublicKeyType, valid.Bytes()),
		"comment": "# " + pgp.Armor(openpgp.PublicKeyType, revoked.Bytes()) + "\n" + encode("PUBLIC KEY", spki),
		"revoked": revoked.String() + valid.String(),
	} {
		got := keySet{}
		if err := got.addFile([]byte(file)); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if diff := cmp.Diff(keySet{kid: name == "revoked"}, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}

	got, err := readKeySet(nil, kid+"\n")
	noError(t, err)
	if diff := cmp.Diff(keySet{kid: false}, got); diff != "" {
		t.Errorf("kid (-want +got):\n%s", diff)
	}

	for _, file := range []string{"", "{}", "\x00\xff", encode("PRIVATE KEY", spki), valid.String()[:70]} {
		if err := (keySet{}).addFile([]byte(file)); err == nil {
			t.Errorf("%q was accepted as a public key", file)
		}
	}
}
