//go:build slow

package signingtools_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/ProtonMail/go-crypto/openpgp"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/softhsm"
)

// newOpenPGPHost returns a host that has signet-gpg and a file named Release.
func newOpenPGPHost(t *testing.T, n *apitest.Node) *host {
	h := newHost(t, n)
	h.write("Release", "Origin: Acme \nFrom here\n")
	h.run("ln -s signet signet-gpg")
	return h
}

// certify creates a key with a certificate, and exports that to NAME.gpg.
func (h *host) certify(name, keyType string) {
	h.with("K="+name, "TYPE="+keyType).run(`signet key create "$K" --type "$TYPE"
signet pgp create "$K" --user-id Acme
signet pgp export "$K" --binary --out "$K.gpg"`)
}

func TestGPGSignsThroughTheAgent(t *testing.T) {
	apitest.Needs(t, "gpgv")
	t.Parallel()
	h := newOpenPGPHost(t, apitest.New(t))
	h.certify("k", "rsa-2048")
	h.certify("other", "ed25519")
	build := h.with("SIGNET_TOKEN=")
	const sign = "signet-gpg -u k --clearsign < Release | gpgv --keyring ./k.gpg"

	// A command uses its own login if the agent isn't running, may not read certificates, or doesn't serve the key.
	h.run(sign)
	build.fails("doesn't respond", sign)
	h.agent(h.appRole("k", ""))
	h.run(sign)
	build.fails("permission denied", sign)
	h.run("signet-gpg -u other --clearsign < Release | gpgv --keyring ./other.gpg")
	build.fails("--key other", "signet-gpg -bu other Release")

	h.run(`{ cat agent.hcl; echo; echo 'path "transit/keys/k/openpgp" { capabilities = ["read"] }'; } |
	signet policy write agent -`)
	build.run(sign)
	build.run("signet pgp sign k Release | gpgv --keyring ./k.gpg - Release")

	// The old version signs until it is retired.
	h.run("signet key rotate k; signet pgp create k")
	build.run(sign)
	keyring, err := openpgp.ReadArmoredKeyRing(strings.NewReader(h.run("signet pgp export k")))
	apitest.NoError(t, err)
	if len(keyring) != 2 {
		t.Errorf("go-crypto reads %d of 2 exported certificates", len(keyring))
	}
	h.run("signet key state k 1 retired; signet pgp export k --key-version 2 --binary --out k.gpg")
	build.run(sign)

	h.run("signet pgp revoke k 2")
	build.fails("revoked", sign)
}

func TestOpenPGPWithDeviceKeys(t *testing.T) {
	apitest.Needs(t, "gpgv")
	t.Parallel()
	token := softhsm.Build(t).NewToken(t)
	token.Generate("signet-ecdsa-p256", "EC:prime256v1")
	token.Generate("signet-rsa-2048", "RSA:2048")
	h := newOpenPGPHost(t, apitest.New(t, apitest.Settings(token.Block())))

	for _, key := range []string{"ecdsa-p256", "rsa-2048"} {
		h.with("K=" + key).run(`signet key import "$K" --type "$K" --device hsm --device-key "signet-$K"
signet pgp create "$K" --user-id Acme
signet pgp export "$K" --binary --out "$K.gpg"
signet pgp sign "$K" Release | gpgv --keyring "./$K.gpg" - Release
signet-gpg -u "$K" --clearsign < Release | gpgv --keyring "./$K.gpg"`)
	}

	// A certificate can be revoked while the device is failing.
	token.Inject("fail")
	h.run("signet pgp revoke ecdsa-p256 1")
	h.fails("revoked", "signet pgp sign ecdsa-p256 Release")
}

func TestOpenPGPWithApproval(t *testing.T) {
	apitest.Needs(t, "gpgv")
	t.Parallel()
	n := apitest.New(t)
	h := newOpenPGPHost(t, n)
	people := fixture.NewPeople(t, n, "people")
	job := h.with("SIGNET_TOKEN=" + people.Login("job"))
	ann := h.with("SIGNET_TOKEN=" + people.Login("ann"))
	longestReason := strings.Repeat("Release ", 19) + "1.2.3456"

	for _, c := range []struct{ key, flags, data string }{
		{key: "ed25519", flags: "--clearsign"},
		{key: "ecdsa-p256", flags: "--binary", data: "Release"},
		{key: "rsa-2048", data: "Release"},
	} {
		h.certify(c.key, c.key)
		n.Must("transit/keys/"+c.key+"/rotate", nil)
		n.Must("transit/keys/"+c.key+"/approval-rule", people.Rule(map[string]any{"required": 1}))

		sign := job.start(waiting, "signet pgp sign "+c.key+" Release --out signed --ask '"+longestReason+"' "+c.flags)
		approve := "signet approval approve " + c.key + " " + sign.requestID()
		ann.fails("not approved", approve+" --file - <<< other")
		ann.run(approve + " --file Release")
		apitest.NoError(t, sign.Wait())
		h.run("gpgv --keyring ./" + c.key + ".gpg signed " + c.data)
	}

	// These mistakes are found before anyone is asked.
	job.fails("160 bytes", "signet pgp sign ed25519 Release --ask 'x"+longestReason+"'")
	job.fails("no directory", "signet pgp sign ed25519 Release --ask test --out missing/signed")

	// The agent offers version 2, and also asks for version 1, which makes the OpenPGP signatures.
	build := job.start(waiting, "signet agent --key ed25519 --ask test -- env SIGNET_TOKEN= signet-gpg -b Release")
	suggested := regexp.MustCompile(`signet approval approve \w+ \w+`)
	for _, approve := range suggested.FindAllString(build.log.String(), -1) {
		ann.run(approve)
	}
	apitest.NoError(t, build.Wait())
	h.run("gpgv --keyring ./ed25519.gpg Release.sig Release")

	// A revocation during the wait withholds the signature.
	sign := job.start(waiting, "signet pgp sign ed25519 Release --ask test --out late")
	h.run("signet audit search --key ed25519 -o json | grep -F 'test [OpenPGP detached, EdDSA, '")
	h.run("signet pgp revoke ed25519 1")
	ann.run("signet approval approve ed25519 " + sign.requestID())
	h.await(sign, "is revoked")
	h.run("test ! -e late")
}
