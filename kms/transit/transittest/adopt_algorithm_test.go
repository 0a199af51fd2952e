package transittest

import (
	"crypto/x509"
	"encoding/pem"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/device"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/transit"
)

func (n deviceNode) csr(name string) *x509.CertificateRequest {
	n.T.Helper()
	c := n.RootCall("transit/keys/" + name + "/csr")
	csr, err := n.Transit.SignCSR(n.T.Context(), c, n.ref(name), wire.CSRRequest{})
	n.Succeeds(err)

	block, _ := pem.Decode([]byte(csr.CSR))
	parsed, err := x509.ParseCertificateRequest(block.Bytes)
	n.Succeeds(err)
	n.Succeeds(parsed.CheckSignature())
	return parsed
}

func TestRestrictedDeviceKeysAreAdopted(t *testing.T) {
	n := newDeviceNode(t)
	for name, test := range map[string]struct {
		keyType      keystate.KeyType
		scheme, hash string
		advice       string
		csr          x509.SignatureAlgorithm
	}{
		"pss":     {keystate.RSA2048, "pss", "sha2-256", "", x509.SHA256WithRSAPSS},
		"pss-512": {keystate.RSA2048, "pss", "sha2-512", "--hash sha2-512)", x509.SHA512WithRSAPSS},
		"pkcs1": {
			keystate.RSA2048, "pkcs1v15", "sha2-384", "--hash sha2-384 --padding pkcs1v15)", x509.SHA384WithRSA,
		},
		"ecdsa": {keystate.ECDSAP384, "ecdsa", "sha2-384", "--hash sha2-384)", x509.ECDSAWithSHA384},
	} {
		n.hsm.Generate("signet-"+name, test.keyType)
		n.hsm.Restrict("signet-"+name, test.scheme, test.hash)

		c := n.RootCall("transit/keys/" + name + "/import")
		n.response(n.Transit.ImportKey(t.Context(), c, n.ref(name), firstKey("signet-"+name)))
		_, advice, _ := strings.Cut(strings.Join(c.Warned(), "\n"), "(")
		wantEqual(t, "the advice for "+name, advice, test.advice)
		wantEqual(t, "the algorithm of the CSR for "+name, n.csr(name).SignatureAlgorithm, test.csr)
	}

	n.hsm.Restrict("signet-1", "ecdsa", "sha2-224")
	wantError(t, "a key without a usable hash", n.importKey("k", firstKey("signet-1")), errs.KeyRejected)
	wantEqual(t, "the device's state", n.Core.Devices.Status()[0].State, device.Ready)
}

func TestEd25519KeyMovesToADevice(t *testing.T) {
	n := newDeviceNode(t)
	n.hsm.Generate("signet-ed", keystate.Ed25519)
	n.hsm.Generate("signet-next", keystate.Ed25519)
	ref := n.Key("k", "ed25519")

	c := n.RootCall("transit/keys/k/import_version")
	n.response(n.Transit.ImportKeyVersion(t.Context(), c, ref, nextKey("signet-ed")))
	wantWarning(t, c, "at most 16384 bytes")
	wantEqual(t, "the algorithm of the CSR", n.csr("k").SignatureAlgorithm, x509.PureEd25519)

	results, err := n.Transit.Sign(n.RootCall("transit/sign/k"), ref, transit.SignOptions{}, input("hello"), false)
	n.Succeeds(err)
	wantEqual(t, "the signing version", results[0].Version, 2)
	n.Succeeds(n.verifies("k", transit.Item{Signature: results[0].Text}))
	n.Succeeds(n.signAs(n.Root, strings.Repeat("m", device.MaxMessage)))

	before := n.hsm.Signatures()
	err = n.signAs(n.Root, strings.Repeat("m", device.MaxMessage+1))
	n.wantError(err, errs.BadRequest, "at most 16384")
	wantEqual(t, "the field for a long message", errs.Field(err), "input")

	prehashed := transit.SignOptions{Prehashed: true, Hash: "sha2-512"}
	_, err = n.Transit.Sign(n.RootCall("transit/sign/k"), ref, prehashed, input(strings.Repeat("\x01", 64)), false)
	n.wantError(err, errs.KeyTypeUnsupported, "Ed25519ph")
	wantEqual(t, "the device's signatures after the rejections", n.hsm.Signatures(), before)

	addApprovalRule(n.Node)
	n.Grant(`path "transit/*" { capabilities = ["update"] }`)
	job := loginAs(n.Node, "job")
	wantError(t, "signing without approval", n.signAs(job, "a"), errs.ApprovalRequired)
	getApproval(n.Node, job, wire.ApprovalRequest{Signatures: wire.IntOf(1)})
	n.Succeeds(n.signAs(job, "a"))
	n.wantError(n.importKey("other", firstKey("signet-ed")), errs.BadRequest, "already adopted")

	dryRun := nextKey("signet-next")
	dryRun.DryRun = wire.BoolOf(true)
	next := n.response(n.Transit.ImportKeyVersion(t.Context(), n.RootCall(c.Path), ref, dryRun))
	wantError(t, "rotating without approval", n.importVersion("k", nextKey("signet-next")), errs.ApprovalRequired)
	getApproval(n.Node, job, wire.ApprovalRequest{NextKID: wire.StringOf(next.Adoption.KID)})
	n.Succeeds(n.importVersion("k", nextKey("signet-next")))
}

func TestDerivedKeyCannotMoveToADevice(t *testing.T) {
	n := newDeviceNode(t)
	n.hsm.Generate("signet-ed", keystate.Ed25519)
	req := wire.KeyCreateRequest{Type: "ed25519", Derived: wire.BoolOf(true)}
	n.response(n.Transit.CreateKey(t.Context(), n.RootCall("transit/keys/k"), n.ref("k"), req))

	n.wantError(n.importVersion("k", nextKey("signet-ed")), errs.KeyTypeUnsupported, "is derived")
}

func TestMissingLabelListsTheOthers(t *testing.T) {
	n := newDeviceNode(t)
	n.hsm.Generate("payroll", keystate.ECDSAP256)

	n.wantError(n.importKey("k", firstKey("signet-3")), errs.BadRequest, `these labels: "signet-1", "signet-2"`)
}
