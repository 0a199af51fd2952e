package api_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/sealing"
)

// An arbitrary client must not be able to keep a node sealed by resetting the unseal progress. Only
// clients that submit a share may reset it.
func TestUnsealResetNeedsShare(t *testing.T) {
	t.Parallel()
	client := resttest.StartUninitialized(t, resttest.ProductionMode)
	service := client.Server.KMS
	made, err := service.Sealing.Init(context.Background(), kms.Origin{}, sealing.InitRequest{Shares: 4, Threshold: 3})
	if err != nil {
		t.Fatal(err)
	}

	share := func(i int) string { return `"key":"` + made.Shares[i].Hex() + `"` }
	const operator, other, colleague = "192.0.2.1:1", "192.0.2.2:1", "[2001:db8::1]:1"
	want := func(label, remote, body string, status, progress int) (nonce string) {
		t.Helper()
		resp := client.From(remote).Put("sys/unseal", body)
		resp.WantEqual("the status of "+label, resp.Code, status)
		resp.WantEqual("the progress after "+label, service.Sealing.SealStatus().Progress, progress)
		resp.WantBodyOmits(made.Shares[2].Hex())
		return resp.Value("nonce")
	}

	want("a reset without progress", other, `{"reset":true}`, 200, 0)
	nonce := want("a share", operator, `{`+share(0)+`}`, 200, 1)
	want("a reset by an unrelated client", other, `{"reset":true}`, 403, 1)
	want("a reset with a wrong share", other, `{"reset":true,"key":"00"}`, 400, 1)
	want("a reset with a share and the nonce of another ceremony", other, `{"reset":true,"nonce":"0123",`+share(1)+`}`,
		403, 1)
	want("a reset with a share, which becomes the first share", other,
		`{"reset":true,"nonce":"`+nonce+`",`+share(1)+`}`, 200, 1)
	want("a second share", colleague, `{`+share(2)+`}`, 200, 2)
	want("a reset by a client whose share was discarded", operator, `{"reset":true}`, 403, 2)
	want("a reset from the /64 of a client that submitted a share", "[2001:db8::2]:1", `{"reset":true}`, 200, 0)

	for i, progress := range []int{1, 2, 0} {
		want("a share", operator, `{`+share(i)+`}`, 200, progress)
		if i < 2 {
			want("a reset by an unrelated client", other, `{"reset":true}`, 403, progress)
		}
	}
	if service.Sealing.Sealed() {
		t.Error("the node is sealed after all shares")
	}
}

type pgpHolder struct {
	entity              *openpgp.Entity
	public, fingerprint string
}

func newPGPHolder(t *testing.T) pgpHolder {
	t.Helper()
	var public bytes.Buffer
	entity, err := openpgp.NewEntity("holder", "", "", &packet.Config{Algorithm: packet.PubKeyAlgoEdDSA})
	if err == nil {
		err = entity.Serialize(&public)
	}
	if err != nil {
		t.Fatal(err)
	}
	return pgpHolder{
		entity, base64.StdEncoding.EncodeToString(public.Bytes()), hex.EncodeToString(entity.PrimaryKey.Fingerprint),
	}
}

func (h pgpHolder) decrypt(t *testing.T, inBase64 wire.Secret) string {
	t.Helper()
	message, err := openpgp.ReadMessage(base64.NewDecoder(base64.StdEncoding, strings.NewReader(inBase64.Reveal())),
		openpgp.EntityList{h.entity}, nil, nil)
	if err != nil {
		t.Fatalf("not a message for this holder: %v", err)
	}
	if !message.IsEncrypted {
		t.Fatal("the message isn't encrypted")
	}
	plain, err := io.ReadAll(message.UnverifiedBody)
	if err != nil {
		t.Fatal(err)
	}
	return string(plain)
}

// decryptShares has each holder decrypt one share. Both encodings must hold the same messages.
func decryptShares(t *testing.T, inHex, inBase64 []wire.Secret, holders ...pgpHolder) (plain []string) {
	t.Helper()
	for i, h := range holders {
		raw, _ := hex.DecodeString(inHex[i].Reveal())
		if base64.StdEncoding.EncodeToString(raw) != inBase64[i].Reveal() {
			t.Errorf("share %d differs between hex and base64", i+1)
		}
		plain = append(plain, h.decrypt(t, inBase64[i]))
	}
	return plain
}

func TestInitAndCeremoniesWithPGPKeys(t *testing.T) {
	t.Parallel()
	client := resttest.StartUninitialized(t)
	a, b := newPGPHolder(t), newPGPHolder(t)
	put := func(path, format string, args ...any) *resttest.Response {
		return client.Put("sys/"+path, fmt.Sprintf(format, args...))
	}

	submit := func(path, nonce string, keys []string) (last *resttest.Response) {
		for _, key := range keys {
			last = put(path, `{"key":%q,"nonce":%q}`, key, nonce)
		}
		return last
	}

	made := resttest.Decode[wire.InitResponse](put("init",
		`{"secret_shares":2,"secret_threshold":2,"pgp_keys":[%q,%q],"root_token_pgp_key":%[2]q}`, a.public, b.public))
	keys := decryptShares(t, made.Keys, made.KeysBase64, a, b)
	submit("unseal", "", keys).WantStatus(200).WantBodyContains(`"sealed":false`)

	rekey := resttest.Decode[wire.RekeyStatus](put("rekey/init",
		`{"secret_shares":2,"secret_threshold":2,"pgp_keys":[%q,%q]}`, b.public, a.public))
	rekey = resttest.Decode[wire.RekeyStatus](submit("rekey/update", rekey.Nonce, keys))
	keys = decryptShares(t, rekey.Keys, rekey.KeysBase64, b, a)

	attempt := resttest.Decode[wire.GenerateRootStatus](put("generate-root/attempt", `{"pgp_key":%q}`, a.public))
	resttest.WantEqual(t, "the root token's recipient", attempt.PGPFingerprint, a.fingerprint)
	resttest.WantEqual(t, "the one-time password", attempt.OTP.Reveal(), "")
	resttest.WantEqual(t, "the shares' recipients", rekey.PGPFingerprints, []string{b.fingerprint, a.fingerprint})
	attempt = resttest.Decode[wire.GenerateRootStatus](submit("generate-root/update", attempt.Nonce, keys))

	for _, tok := range []string{b.decrypt(t, made.RootToken), a.decrypt(t, attempt.EncodedToken)} {
		client.As(tok).Get("auth/token/lookup-self").WantStatus(200).WantBodyContains(`"policies":["root"]`)
	}

	log := client.AuditLog()

	for _, want := range []string{a.fingerprint, b.fingerprint + "," + a.fingerprint} {
		if !strings.Contains(log, `"pgp_fingerprints":"`+want+`"`) {
			t.Errorf("the audit log lacks the recipients %s:\n%s", want, log)
		}
	}
}

// A caller that asks for encryption never gets plaintext shares.
func TestInitRefusesBadPGPKeys(t *testing.T) {
	t.Parallel()
	client := resttest.StartUninitialized(t)
	key := `"` + newPGPHolder(t).public + `"`

	for _, c := range []struct{ fields, want string }{
		{`"pgp_keys":[KEY]`, "one key for each share"},
		{`"pgp_keys":[KEY,"keybase:bob"]`, "PGP key 2"},
		{`"pgp_keys":[KEY,KEY],"root_token_pgp_key":"x"`, "root_token_pgp_key"},
		{`"recovery_pgp_keys":[KEY,KEY]`, "recovery_pgp_keys with the second"},
		{`"pgp_keys":["",""]`, ""}, // from two failed exports
	} {
		client.Put("sys/init", `{"secret_shares":2,"secret_threshold":2,`+strings.ReplaceAll(c.fields, "KEY", key)+`}`).
			WantError(400, wire.BadRequest, "").
			WantMessage(c.want)
	}

	client.Get("sys/init").WantStatus(200).WantBodyContains(`"initialized":false`)
}
