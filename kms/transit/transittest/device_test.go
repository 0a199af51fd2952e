package transittest

import (
	"crypto/x509"
	"encoding/pem"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/device/devicetest"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/mount"
	"github.com/signet-kms/signet/kms/state/approval"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/transit"
)

func (n deviceNode) signAs(token, text string) error {
	c := n.Call(token, "POST", "transit/sign/k")
	_, err := n.Transit.Sign(c, n.ref("k"), transit.SignOptions{}, input(text), false)
	return err
}

func TestDeviceKeySigns(t *testing.T) {
	n := newDeviceNode(t)
	ref := n.Key("k", "ecdsa-p256")
	n.Succeeds(n.importVersion("k", nextKey("signet-1")))
	wantEqual(t, "SignsSingly", transit.SignsSingly(n.RootCall("transit/sign/k"), ref), true)

	for name, test := range map[string]struct {
		versions []int64
		recorded string
	}{
		"the device version":   {[]int64{0}, "signet-1"},
		"the software version": {[]int64{1}, ""},
		"a batch":              {[]int64{0, 2}, "signet-1"},
		"a mixed batch":        {[]int64{1, 2}, ""},
	} {
		var items []transit.Item
		for _, version := range test.versions {
			items = append(items, transit.Item{Input: kmstest.Field("hello"), Version: version})
		}

		c := n.RootCall("transit/sign/k")
		results, err := n.Transit.Sign(c, ref, transit.SignOptions{}, items, len(items) > 1)
		n.Succeeds(err)
		wantEqual(t, "the recorded label for "+name, n.field(c, wire.AuditDeviceKey), test.recorded)
		for _, result := range results {
			n.Succeeds(n.verifies("k", transit.Item{Signature: result.Text}))
		}
	}

	c := n.RootCall("transit/keys/k/csr")
	csr, err := n.Transit.SignCSR(t.Context(), c, ref, wire.CSRRequest{})
	n.Succeeds(err)
	block, _ := pem.Decode([]byte(csr.CSR))
	parsed, err := x509.ParseCertificateRequest(block.Bytes)
	n.Succeeds(err)
	n.Succeeds(parsed.CheckSignature())
	wantEqual(t, "the recorded device of a CSR", n.field(c, wire.AuditDevice), "hsm")
}

func TestDeviceFailureFailsTheWholeRequest(t *testing.T) {
	n := newDeviceNode(t)
	n.Succeeds(n.importKey("k", firstKey("signet-1")))

	for _, fault := range []devicetest.Fault{devicetest.Fail, devicetest.Corrupt} {
		n.hsm.SetFault(fault)
		for _, batch := range []bool{false, true} {
			c := n.RootCall("transit/sign/k")
			results, err := n.Transit.Sign(c, n.ref("k"), transit.SignOptions{}, input("a"), batch)

			wantError(t, "signing", err, errs.DeviceUnavailable)
			wantEqual(t, "the number of results", len(results), 0)
			wantEqual(t, "the recorded outcome", n.RecordsOf(c)[0].Outcome, audit.OutcomeFailed)
			wantEqual(t, "the recorded device", n.field(c, wire.AuditDevice), "hsm")
		}
	}
}

func TestDeviceReleasesExactlyTheApprovedSignatures(t *testing.T) {
	n := newDeviceNode(t)
	n.Succeeds(n.importKey("k", firstKey("signet-1")))
	addApprovalRule(n.Node)
	n.Grant(`path "transit/*" { capabilities = ["update"] }`)
	job := loginAs(n.Node, "job")

	wantError(t, "before the approval", n.signAs(job, "a"), errs.ApprovalRequired)
	wantEqual(t, "the number of signatures, including the test", n.hsm.Signatures(), 1)

	getApproval(n.Node, job, wire.ApprovalRequest{Signatures: wire.IntOf(1)})
	n.hsm.SetFault(devicetest.Fail)
	wantError(t, "during the failure", n.signAs(job, "a"), errs.DeviceUnavailable)
	n.hsm.SetFault(devicetest.None)
	n.AwaitDevice()
	wantError(t, "another input after the failure", n.signAs(job, "b"), nil)
	wantError(t, "one more input", n.signAs(job, "c"), errs.ApprovalRequired)

	// Another node uses the last signature while this node's device is working.
	id := getApproval(n.Node, job, wire.ApprovalRequest{Signatures: wire.IntOf(1)})
	request := n.Core.Replica.View().Approvals.Request(approval.Ref{Mount: n.MountUUID(), Key: "k", ID: id})
	rival := &approval.Use{Mount: request.Mount, Key: "k", Version: 1, Requester: request.Requester, Digest: "other"}
	n.hsm.OnSign(func() { propose(n.Node, rival) })
	wantError(t, "after losing the race", n.signAs(job, "c"), errs.ApprovalRequired)
}

func TestMovedKeyOnlySignsWithItsDeviceVersion(t *testing.T) {
	n := newDeviceNode(t)
	n.hsm.Generate("signet-rsa", keystate.RSA2048)
	dryRun := firstKey("signet-rsa")
	dryRun.DryRun = wire.BoolOf(true)
	planned := n.response(n.Transit.ImportKey(t.Context(), n.RootCall("transit/keys/k/import"), n.ref("k"), dryRun))
	wantEqual(t, "supports_encryption in a dry run", planned.SupportsEncryption, false)
	wantEqual(t, "supports_decryption in a dry run", planned.SupportsDecryption, false)

	ref := n.Key("k", "rsa-2048")
	encrypted, err := n.Transit.Encrypt(n.RootCall("transit/encrypt/k"), ref, input("hello"), false)
	n.Succeeds(err)
	mac, err := n.Transit.HMAC(n.RootCall("transit/hmac/k"), ref, "", input("hello"), false)
	n.Succeeds(err)

	c := n.RootCall("transit/keys/k/import_version")
	key := n.response(n.Transit.ImportKeyVersion(t.Context(), c, ref, nextKey("signet-rsa")))
	wantWarning(t, c, "can't encrypt or make HMACs")
	wantWarning(t, c, "min_encryption_version to 2")
	wantEqual(t, "supports_encryption", key.SupportsEncryption, false)
	wantEqual(t, "supports_decryption", key.SupportsDecryption, true)
	old := transit.Item{Ciphertext: encrypted[0].Text}
	n.Succeeds(n.decrypts("k", old))
	n.Succeeds(n.verifies("k", transit.Item{HMAC: mac[0].Text}))

	unsupported := func(_ any, err error) {
		t.Helper()
		n.wantError(err, errs.KeyTypeUnsupported, "can only sign")
	}
	unsupported(n.Transit.Encrypt(n.RootCall("transit/encrypt/k"), ref, input("a"), false))
	unsupported(n.Transit.Upsert(t.Context(), n.RootCall("transit/encrypt/k"), ref, transit.UpsertOptions{},
		input("a"), false))
	unsupported(n.Transit.Rewrap(n.RootCall("transit/rewrap/k"), ref, []transit.Item{old}, false))
	unsupported(n.Transit.DataKey(n.RootCall("transit/datakey/wrapped/k"), ref, transit.DataKeyRequest{}))
	unsupported(n.Transit.HMAC(n.RootCall("transit/hmac/k"), ref, "", input("a"), false))
	unsupported(nil, n.decrypts("k", transit.Item{Ciphertext: "vault:v2:AAAA"}))
	unsupported(nil, n.verifies("k", transit.Item{HMAC: "vault:v2:AAAA"}))

	raw := transit.SignOptions{Hash: "none", Prehashed: true, Padding: "pkcs1v15"}
	_, err = n.Transit.Sign(n.RootCall("transit/sign/k"), ref, raw, input("a"), false)
	wantEqual(t, "the field for hash_algorithm=none", errs.Field(err), "hash_algorithm")
}

func TestDeviceKeyGetsNoSoftwareSuccessor(t *testing.T) {
	n := newDeviceNode(t)
	ref := n.ref("k")
	sample := backupSampleOf(t, "vault", "ecdsa-p256")
	n.mustRestore("k", sample.before(t, 1), false)
	n.configure("k", wire.KeyConfigRequest{RotationLeadTime: wire.DurationOf(time.Hour)})
	n.Succeeds(n.importVersion("k", nextKey("signet-1")))

	rotate := func() error {
		_, err := n.Transit.RotateKey(t.Context(), n.RootCall("transit/keys/k/rotate"), ref)
		return err
	}
	schedule := func() error {
		req := wire.KeyConfigRequest{AutoRotatePeriod: wire.DurationOf(time.Hour)}
		_, err := n.Transit.ConfigKey(t.Context(), n.RootCall("transit/keys/k/config"), ref, req)
		return err
	}
	wantError(t, "rotating during the move", rotate(), errs.BadTransition)
	wantError(t, "adopting during the move", n.importVersion("k", nextKey("signet-2")), errs.BadTransition)
	wantError(t, "a period during the move", schedule(), errs.BadRequest)

	n.setState("k", 2, keystate.Active)
	n.wantError(rotate(), errs.RotationNotAllowed, "--device-key")
	n.wantError(schedule(), errs.RotationNotAllowed, "--device-key")
	n.wantRefused("k", sample.Backup, true, errs.BadRequest, "cannot overwrite")
	public := n.publicPEM(n.hsm.Generate("unused", keystate.ECDSAP256).Public())
	n.wantError(n.importVersion("k", wire.KeyImportVersionRequest{PublicKey: public}), errs.RotationNotAllowed,
		"device")

	n.setState("k", 2, keystate.Compromised)
	n.wantError(n.signAs(n.Root, "a"), errs.VersionState, "--device-key")
	n.Succeeds(n.importVersion("k", nextKey("signet-2")))
	n.Succeeds(n.signAs(n.Root, "a")) // without waiting for the lead time
}

func TestRemovalSaysThatTheDeviceKeepsTheKey(t *testing.T) {
	n := newDeviceNode(t)
	ref := n.ref("k")
	n.Succeeds(n.importKey("k", firstKey("signet-1")))
	n.Succeeds(n.importVersion("k", nextKey("signet-2")))
	n.hsm.SetFault(devicetest.Down)

	for _, to := range []string{"compromised", "destroyed"} {
		c := n.RootCall("transit/keys/k/state")
		req := wire.VersionStateRequest{Version: wire.IntOf(1), State: wire.StringOf(to)}
		n.response(n.Transit.SetKeyState(t.Context(), c, ref, req))
		wantWarning(t, c, "still exists in the device")
	}

	n.configure("k", wire.KeyConfigRequest{
		MinDecryptionVersion: wire.IntOf(2),
		MinEncryptionVersion: wire.IntOf(2),
		DeletionAllowed:      wire.BoolOf(true),
	})
	c := n.RootCall("transit/keys/k/trim")
	n.response(n.Transit.TrimKey(t.Context(), c, ref, wire.KeyTrimRequest{MinAvailableVersion: wire.IntOf(2)}))
	wantWarning(t, c, "signet-1")

	c = n.RootCall("transit/keys/k")
	n.Succeeds(n.Transit.DeleteKey(t.Context(), c, ref, nil, 0))
	wantWarning(t, c, "signet-2")

	c = n.RootCall("sys/mounts/transit")
	n.Succeeds(n.Mounts.Disable(t.Context(), c, mount.Ref{Kind: mount.Engines, Path: "transit"}, nil))
	wantWarning(t, c, "signet-2")
}
