//go:build slow

package signingtools_test

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

const receiptsPolicy = `
path "transit/keys/k"            { capabilities = ["read"] }
path "transit/keys/k/openpgp"    { capabilities = ["read"] }
path "transit/keys/k/approvals*" { capabilities = ["read", "update"] }
path "transit/sign/k*"           { capabilities = ["update"] }`

// newApprovedJob creates the key k, and returns hosts for root and for a job. $ID is the job's approved request.
func newApprovedJob(t *testing.T, keyType, request string) (root, job *host) {
	n := apitest.New(t, apitest.Durability("os"))
	people := fixture.NewPeople(t, n, "people")
	n.Policy("people", receiptsPolicy)
	root = newHost(t, n)
	root.write("Release", "Origin: Acme \n- a dash\nFrom here\n\n")
	root.run(`signet key create k --type ` + keyType + `
signet pgp create k --user-id 'Acme <releases@acme.example>'
signet pgp export k --out k.asc
signet key read k --public > k.pub
signet audit trust > trust.txt`)
	n.Must("transit/keys/k/approval-rule", people.Rule(nil))

	job = root.with("SIGNET_TOKEN=" + people.Login("job"))
	id := job.run("signet approval request k --reason 'Release 1.2' --field id " + request)
	for _, name := range []string{"ann", "bob"} {
		apitest.WantStatus(t, n.Post("transit/keys/k/approvals/"+id+"/approve", people.Login(name), nil), 200)
	}
	return root, job.with("ID=" + id)
}

// exitsWith runs a script that must print the text and exit with the code.
func (h *host) exitsWith(code int, text, script string) {
	h.Helper()
	cmd := h.command(script)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code {
		h.Errorf("%s\ngot %v, want exit code %d\n%s", script, err, code, out)
	}
	if !strings.Contains(string(out), text) {
		h.Errorf("%s\nthe output lacks %q:\n%s", script, text, out)
	}
}

// checkReceipts runs check-receipt as an outsider, who has no token.
func (h *host) checkReceipts(code int, text, flags string) {
	h.Helper()
	h.with("SIGNET_TOKEN=").exitsWith(code, text, "signet audit check-receipt receipts --trust trust.txt "+flags)
}

func TestReceiptsCoverOpenPGPSignatures(t *testing.T) {
	t.Parallel()
	for _, keyType := range []string{"ed25519", "ecdsa-p256", "rsa-2048"} {
		t.Run(keyType, func(t *testing.T) {
			t.Parallel()
			root, job := newApprovedJob(t, keyType, "--signatures 3")
			job.run(`signet pgp sign k Release --clearsign --out InRelease
signet pgp sign k Release --out Release.asc
signet pgp sign k k.pub --binary --out k.sig
signet approval receipts k "$ID" --out receipts`)

			job.checkReceipts(0, "the signed text of InRelease matches",
				"--file InRelease --require-key k.asc --require-approver ann --require-approver bob")
			job.checkReceipts(0, "3 signatures of any input", "--require-key k.pub")
			job.checkReceipts(0, "matches", "--file - --signature-file Release.asc < Release")
			job.checkReceipts(0, "matches", "--file k.pub --signature-file k.sig")
			job.checkReceipts(0, "matches", "--file Release --signature-file InRelease")
			job.checkReceipts(4, "differs", "--file k.pub --signature-file InRelease")
			job.checkReceipts(4, "different digest", "--file Release --signature-file k.sig")
			job.checkReceipts(4, "different digest", "--file <(sed s/Acme/Other/ InRelease)")
			job.checkReceipts(4, "doesn't cover", "--file <(cat InRelease Release)")
			job.checkReceipts(4, "any input", "--file InRelease --require-listed-digest")
			job.checkReceipts(4, "receipt 1 of 3", "--require-approver cy")
			job.checkReceipts(4, "--signature-file", "--file Release.asc")
			job.checkReceipts(2, "add --file", "--signature-file Release.asc")

			root.run("signet audit prove --key k --signature-file k.sig")
			root.exitsWith(2, "an OpenPGP signature", "signet verify k k.pub --signature-file k.sig")
		})
	}
}

func TestReceiptsCoverCosignBundles(t *testing.T) {
	apitest.Needs(t, "cosign", "jq")
	t.Parallel()
	root, job := newApprovedJob(t, "ecdsa-p256", "--signatures 2")
	job.run(`export VAULT_ADDR=$SIGNET_ADDR VAULT_TOKEN=$SIGNET_TOKEN
cosign signing-config create --out signing.json # these two files list no transparency log or other service
cosign trusted-root create --out root.json
flags=(--key hashivault://k --signing-config signing.json --trusted-root root.json)
echo '{}' > predicate.json
cosign sign-blob "${flags[@]}" --bundle blob.json Release
cosign attest-blob "${flags[@]}" --bundle dsse.json --predicate predicate.json Release
signet approval receipts k "$ID" -o json > receipts`)

	job.checkReceipts(0, "Release matches", "--file Release --signature-file blob.json --require-key k.pub")
	job.checkReceipts(0, "statement in dsse.json about Release", "--file Release --signature-file dsse.json")
	job.checkReceipts(0, "subject", "--signature-file <(jq .dsseEnvelope dsse.json)")
	job.checkReceipts(4, "different digest", `--signature-file <(jq '.dsseEnvelope.payload = "e30="' dsse.json)`)
	for _, bundle := range []string{"blob.json", "dsse.json"} {
		job.checkReceipts(4, "doesn't list", "--file k.pub --signature-file "+bundle)
		job.checkReceipts(4, "--signature-file", "--file "+bundle)
		root.run("signet audit prove --key k --signature-file " + bundle)
	}
	root.exitsWith(2, "DSSE", "signet verify k Release --signature-file dsse.json")
}

func TestReceiptRequirementsAndOtherFormats(t *testing.T) {
	t.Parallel()
	root, job := newApprovedJob(t, "ecdsa-p256", "--file Release --file k.pub")
	job.exitsWith(1, "nothing has been signed", `signet approval receipts k "$ID"`)
	job.run("signet sign k Release --out Release.sig")
	job.exitsWith(0, "hasn't been signed", `signet approval receipts k "$ID" --out receipts`)
	root.run(`signet key create other --type ed25519
signet pgp create other --user-id 'Other <other@acme.example>'
signet pgp export other --binary --out other.gpg
signet pgp export k --binary | cat other.gpg - > both.gpg`)
	login := root.run("signet approval rule read k --field login_fingerprint")

	job.checkReceipts(0, "this digest, which", "--file Release --require-listed-digest --require-approver 'ann, bob'")
	job.checkReceipts(0, login, "--require-key both.gpg --require-login-fingerprint="+login)
	job.checkReceipts(4, "isn't the required key", "--require-key other.gpg")
	job.checkReceipts(2, "no public signing key", "--require-key Release")
	job.checkReceipts(2, "readable file", "--require-key k")
	job.checkReceipts(2, "one value", "--require-key k.pub --require-key other.gpg")
	job.checkReceipts(2, "empty", "--require-approver ''")
	job.checkReceipts(0, "ann, bob", "--require-approver ann,bob,cy --min-approvers 2")
	job.checkReceipts(4, "has it from 1", "--require-approver ann,ann,cy --min-approvers 2")
	job.checkReceipts(2, "names 1 person", "--require-approver ann --require-approver ANN --min-approvers 2")
	job.checkReceipts(2, "names 0 people", "--min-approvers 1")
	job.checkReceipts(2, "at least 1", "--require-approver cy --min-approvers 0")
	job.checkReceipts(2, "one value", "--require-approver ann,cy --min-approvers 2 --min-approvers 1")
	job.checkReceipts(2, "only the signed file", "--file Release --signature-file Release.sig")
	job.exitsWith(4, "receipt 2 of 2",
		"(cat receipts; sed 's/^index /&1/' receipts) | signet audit check-receipt - --trust trust.txt --file Release")

	const format = "an rpm package"
	root.write("a.rpm", "\xed\xab\xee\xdb\x03\x00")
	root.run("cp a.rpm large.rpm; dd if=/dev/zero of=large.rpm bs=1 count=1 seek=26000000")
	job.checkReceipts(4, format, "--file large.rpm")
	job.checkReceipts(2, format, "--signature-file a.rpm")
	root.exitsWith(2, format, "signet verify k Release --signature-file a.rpm")
	root.exitsWith(1, format, "signet audit prove --key k --signature-file a.rpm")
	root.exitsWith(5, format, "signet audit search --key k --value-file a.rpm")
	root.exitsWith(2, format, "signet audit search --key k --value-file large.rpm")
	root.exitsWith(0, "transit/sign", "signet sign other a.rpm; signet audit search --key other --value-file a.rpm")
	root.run("signet sign other Release -o json | signet audit prove --key other --signature-file -")
	root.exitsWith(1, "no signature in a format", "signet audit prove --key k --signature-file Release")
	root.exitsWith(1, "no record shows", "signet audit prove --key other --signature-file Release.sig")
}
