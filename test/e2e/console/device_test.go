//go:build slow

package consoletest

import (
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
)

// asDeviceKeys makes every key look like a device key to the page, so that the test needs no HSM.
const asDeviceKeys = `{
	const plainFetch = fetch;
	const request = {
		id: "1", mount: "transit", key: "release", state: "pending", next_kid: "the-next-kid", reason: "Rotation",
		required: 2, approvals: [], requester: { name: "ana", auth_mount: "oidc" },
		creation_time: new Date(), expire_time: new Date(Date.now() + 3600e3),
	};
	const inDevice = (_, value) => value?.kid || value?.latest_version || value?.quantum_safe === false
		? { ...value, device: "hsm", device_key: "signet-<b>1</b>", needs_device_key: true } : value;

	window.fetch = async (url, options) => {
		if (url.includes("/approvals/1")) return Response.json({ data: request });
		const response = await plainFetch(url, options);
		return response.status === 200 ? Response.json(JSON.parse(await response.text(), inDevice)) : response;
	};
	true;
}`

func TestDeviceKeys(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("transit/keys/release", object{"type": "ecdsa-p256"})
	n.Must("jwt/issuers/acme", object{"issuer": "https://acme.example"})
	p := logIn(t, n, n.Root(), "#/overview")
	p.Eval(asDeviceKeys)
	openDialog := func(item string, texts ...string) {
		t.Helper()
		p.choose("More actions", item)
		p.Await(texts...)
		p.lacks("Rotation period")
		p.Press("Escape")
	}

	p.Eval(`location.hash = "#/keys"`)
	p.Await("release Device hsm")
	p.Click("release")
	p.Await("Device hsm, key signet-<b>1</b>", "adopt the next device key")
	p.check("device-key")
	openDialog("How to rotate…", "signet key import-version release --device hsm")
	openDialog("Edit settings", `device = "hsm"`)
	openDialog("Delete key…", "anyone with the PIN")

	p.Eval(`location.hash = "#/issuers?issuer=acme"`)
	p.Await("in the device hsm", "don't rotate automatically")
	p.lacks("--rotation-period")
	p.check("device-issuer")
	openDialog("How to rotate…", "signet issuer rotate acme --device hsm")
	openDialog("Edit settings", `device = "hsm"`)
	openDialog("Mark as compromised…", "until you adopt another device key", "anyone with the PIN")

	p.Eval(`location.hash = "#/approvals?mount=transit&key=release&id=1"`)
	p.Await("Adopt a device key as the next version of release", "the-next-kid")
	p.lacks("change to the rule")
	p.check("device-approval")
}
