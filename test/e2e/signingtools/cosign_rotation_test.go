//go:build slow

package signingtools_test

import (
	"strconv"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
)

// The two JSON files list no transparency log or other service, so cosign contacts only the node.
const cosignSetup = `signet key create images --type ecdsa-p256
signet key config images --rotation-lead-time 1h --latest-is-signing
cosign signing-config create --out signing.json
cosign trusted-root create --out trust.json
echo hello > app.tar`

const cosignPolicy = `path "transit/keys/images" { capabilities = ["read"] }
path "transit/sign/images/sha2-256" { capabilities = ["update"] }
path "transit/verify/images/sha2-256" { capabilities = ["update"] }`

const cosignSign = `cosign sign-blob --key hashivault://images --signing-config signing.json \
  --trusted-root trust.json --bundle app.json app.tar`

// cosignVerify checks that cosign picks the public key of $VERSION, and that this key verifies the signature.
const cosignVerify = `cosign public-key --key hashivault://images > images.pub
signet key read images --public --key-version "$VERSION" | cmp - images.pub
cosign verify-blob --key images.pub --trusted-root trust.json --insecure-ignore-tlog --bundle app.json app.tar
VAULT_KEY_PREFIX="vault:v$VERSION:" cosign verify-blob --key hashivault://images --trusted-root trust.json \
  --insecure-ignore-tlog --bundle app.json app.tar`

func TestCosignAcrossALeadTime(t *testing.T) {
	apitest.Needs(t, "cosign")
	t.Parallel()
	n := apitest.New(t)
	n.Policy("sign-images", cosignPolicy)
	h := newHost(t, n).with("VAULT_ADDR="+n.URL(), "VAULT_TOKEN="+n.NewToken("sign-images"))
	wantSignatureBy := func(version int) {
		t.Helper()
		h.run(cosignSign)
		h.with("VERSION=" + strconv.Itoa(version)).run(cosignVerify)
	}

	h.run(cosignSetup)
	wantSignatureBy(1)

	h.run("signet key rotate images")
	wantSignatureBy(1)

	h.run("signet key state images 2 active") // ends the lead time
	wantSignatureBy(2)

	h.run("signet key rotate images; signet key state images 3 destroyed") // cancels a rotation
	wantSignatureBy(2)

	h.run("signet key state images 1 compromised")
	wantSignatureBy(2)

	h.run("signet key config images --latest-is-signing=false")
	h.fails("getting public key", cosignSign) // the latest version is destroyed, so it isn't published

	h.run("signet key rotate images")
	h.fails("invalid signature", cosignSign)
}
