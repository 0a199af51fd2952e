//go:build slow

package consoletest

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// publishScript signs a release in each format, and then makes altered copies.
const publishScript = `signet() { "$BINARY" "$@"; }
signet key create ed --type ed25519
signet key create ec --type ecdsa-p256
signet key create rsa --type rsa-2048
for key in ed ec rsa; do
	signet pgp create "$key" --user-id 'Acme <releases@acme.example>'
	signet approval rule write "$key" --auth-mount people --role r --approver ann,bob --required 2
done
signet audit trust > trust
printf 'Origin: Acme\n-dash \nFrom \351\n\n' > Release
echo '{}' > other

export SIGNET_TOKEN=$JOB VAULT_TOKEN=$JOB VAULT_ADDR=$SIGNET_ADDR
approved() {
	id=$(signet approval request "$@" --reason "$REASON" --field id)
	for token in "$ANN" "$BOB"; do SIGNET_TOKEN=$token signet approval approve "$1" "$id"; done
}
approved ed --signatures 2
signet pgp sign ed Release --clearsign --out InRelease
signet pgp sign ed Release --out Release.asc
signet approval receipts ed "$id" > receipts
approved rsa --signatures 1
signet pgp sign rsa Release --binary --out Release.gpg
signet approval receipts rsa "$id" >> receipts

cosign signing-config create --out signing.json # these two files list no transparency log or other service
cosign trusted-root create --out root.json
flags=(--key hashivault://ec --signing-config signing.json --trusted-root root.json)
approved ec --file Release
cosign sign-blob "${flags[@]}" --bundle blob.json Release
signet approval receipts ec "$id" >> receipts
approved ec --signatures 1
cosign attest-blob "${flags[@]}" --bundle dsse.json --predicate other Release
signet approval receipts ec "$id" >> receipts

cat other InRelease > before
cat InRelease other > after
sed s/Acme/Other/ InRelease > edited
sed 's/^Origin/- &/' InRelease > dashed
sed 's/^Hash.*/& extra/' InRelease > header
sed 's/BEGIN PGP SIGNATURE.*/&\nComment: extra/' InRelease > comment
sed 's/$/\r/' InRelease > crlf
sed 's/"payload"/"Payload":"e30=",&/' dsse.json > twice.json`

func TestReceiptCheckComparesFilesLikeTheCLI(t *testing.T) {
	apitest.Needs(t, "cosign")
	t.Parallel()
	n := apitest.New(t)
	p := open(t, n, "receipts")
	people := fixture.NewPeople(t, n, "people")
	dir := t.TempDir()
	in := func(name string) string { return filepath.Join(dir, name) }

	publish := exec.Command("bash", "-euc", publishScript)
	publish.Dir = dir
	publish.Env = []string{
		"PATH=" + os.Getenv("PATH"),
		"HOME=" + dir,
		"BINARY=" + apitest.Binary(t),
		"SIGNET_ADDR=" + n.URL(),
		"SIGNET_TOKEN=" + n.Root(),
		"JOB=" + people.Login("job"),
		"ANN=" + people.Login("ann"),
		"BOB=" + people.Login("bob"),
		"REASON=" + markup,
	}
	if out, err := publish.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	p.ChooseFiles("Choose receipt", in("receipts"))
	p.ChooseFiles("Choose trust file", in("trust"))
	titles := map[int]string{0: "The receipt is valid", 2: "Not checked", 4: "The receipt doesn't cover this file"}
	for _, test := range []struct {
		file, signature string
		exitCode        int
		text            string
	}{
		{"InRelease", "", 0, "2 signatures of any input"},
		{"crlf", "", 0, "the signed text of crlf"},
		{"Release", "", 0, "this exact digest"},
		{"Release", "InRelease", 0, "the signed text of InRelease"},
		{"Release", "Release.asc", 0, "2 signatures of any input"},
		{"Release", "Release.gpg", 0, "1 signature of any input"},
		{"Release", "blob.json", 0, "this exact digest"},
		{"Release", "dsse.json", 0, "statement in dsse.json about Release"},
		{"", "dsse.json", 0, "Subject"},
		{"", "Release.asc", 2, "choose that file too"},
		{"Release", "trust", 2, "can't read the format"},
		{"other", "InRelease", 4, "differs from"},
		{"other", "Release.gpg", 4, "different digest"},
		{"other", "dsse.json", 4, "doesn't list"},
		{"Release", "twice.json", 4, "well-formed"},
		{"dsse.json", "", 4, "choose that as the signature"},
		{"edited", "", 4, "different digest"},
		{"before", "", 4, "has text"},
		{"after", "", 4, "has text"},
		{"dashed", "", 4, "has text"},
		{"header", "", 4, "has text"},
		{"comment", "", 4, "has text"},
	} {
		p.Await("All 5 receipts are valid")
		args := []string{"audit", "check-receipt", in("receipts"), "--trust", in("trust")}
		var undo []string
		choose := func(label, flag, name string) {
			if name != "" {
				p.ChooseFiles("Choose "+label, in(name))
				p.Await("Remove " + label)
				args = append(args, flag, in(name))
				undo = append(undo, "Remove "+label)
			}
		}
		choose("signed file", "--file", test.file)
		choose("signature", "--signature-file", test.signature)

		p.Await(titles[test.exitCode], test.text)
		if code, stdout, stderr := n.Command("", args...); code != test.exitCode {
			t.Errorf("%+v: the CLI exits with %d\n%s%s", test, code, stdout, stderr)
		}
		for _, button := range undo {
			p.press(button)
		}
	}

	p.ChooseFiles("Choose signed file", in("InRelease"))
	for _, test := range []struct{ approvers, minimum, text string }{
		{"ann, bob, cy", "", "lacks the approval of cy"},
		{"ann, ann, Ann, cy", "2", "has it from 1"},
		{"ann, Ann", "2", "that many different people"},
		{"ann, bob, cy", "0", "at least 1"},
		{"ann, bob, cy", "2", "The receipt is valid"},
	} {
		p.Fill("Approvers", test.approvers)
		p.Fill("Minimum number", test.minimum)
		p.Await(test.text)
	}
	p.Await("Approved by", "ann and bob")
	p.showsMarkupAsText()
	p.check("receipt-approval")
}
