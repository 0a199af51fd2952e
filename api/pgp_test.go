package api

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"github.com/signet-kms/signet/client/wire"
)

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
	return pgpHolder{entity, base64.StdEncoding.EncodeToString(public.Bytes()), hex.EncodeToString(entity.PrimaryKey.Fingerprint)}
}

func (h pgpHolder) decrypt(t *testing.T, inBase64 wire.Secret) string {
	t.Helper()
	message, err := openpgp.ReadMessage(base64.NewDecoder(base64.StdEncoding, strings.NewReader(inBase64.Reveal())), openpgp.EntityList{h.entity}, nil, nil)
	if err != nil || !message.IsEncrypted {
		t.Fatalf("not a message for this holder: %v", err)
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
		if raw, _ := hex.DecodeString(inHex[i].Reveal()); base64.StdEncoding.EncodeToString(raw) != inBase64[i].Reveal() {
			t.Errorf("share %d differs between hex and base64", i+1)
		}
		plain = append(plain, h.decrypt(t, inBase64[i]))
	}
	return plain
}

func TestInitAndCeremoniesWithPGPKeys(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s, a, b := newUninitializedServer(t, dir), newPGPHolder(t), newPGPHolder(t)
	put := func(path, format string, args ...any) *httptest.ResponseRecorder {
		return do(s, "PUT", "/v1/sys/"+path, "", fmt.Sprintf(format, args...))
	}
	submit := func(path, nonce string, keys []string) (last *httptest.ResponseRecorder) {
		for _, key := range keys {
			last = put(path, `{"key":%q,"nonce":%q}`, key, nonce)
		}
		return last
	}
	made := decoded[wire.InitResponse](t, put("init", `{"secret_shares":2,"secret_threshold":2,"pgp_keys":[%q,%q],"root_token_pgp_key":%[2]q}`, a.public, b.public))
	keys := decryptShares(t, made.Keys, made.KeysBase64, a, b)
	wantReply(t, submit("unseal", "", keys), 200, `"sealed":false`)

	rekey := decoded[wire.RekeyStatus](t, put("rekey/init", `{"secret_shares":2,"secret_threshold":2,"pgp_keys":[%q,%q]}`, b.public, a.public))
	rekey = decoded[wire.RekeyStatus](t, submit("rekey/update", rekey.Nonce, keys))
	keys = decryptShares(t, rekey.Keys, rekey.KeysBase64, b, a)

	root := decoded[wire.GenerateRootStatus](t, put("generate-root/attempt", `{"pgp_key":%q}`, a.public))
	if root.PGPFingerprint != a.fingerprint || root.OTP.Reveal() != "" || !slices.Equal(rekey.PGPFingerprints, []string{b.fingerprint, a.fingerprint}) {
		t.Errorf("got %+v and %+v", root, rekey)
	}
	root = decoded[wire.GenerateRootStatus](t, submit("generate-root/update", root.Nonce, keys))
	for _, tok := range []string{b.decrypt(t, made.RootToken), a.decrypt(t, root.EncodedToken)} {
		wantReply(t, do(s, "GET", "/v1/auth/token/lookup-self", tok, ""), 200, `"policies":["root"]`)
	}
	log, err := os.ReadFile(filepath.Join(dir, "audit", "audit.log"))
	for _, want := range []string{a.fingerprint, b.fingerprint + "," + a.fingerprint} {
		if !strings.Contains(string(log), `"pgp_fingerprints":"`+want+`"`) {
			t.Errorf("the audit log lacks the recipients %s (%v):\n%s", want, err, log)
		}
	}
}

// A caller that asks for encryption never gets plaintext shares.
func TestInitRefusesBadPGPKeys(t *testing.T) {
	t.Parallel()
	s, key := newUninitializedServer(t, t.TempDir()), `"`+newPGPHolder(t).public+`"`
	for _, c := range []struct{ fields, want string }{
		{`"pgp_keys":[KEY]`, "bad_request | one key for each share"},
		{`"pgp_keys":[KEY,"keybase:bob"]`, "bad_request | PGP key 2"},
		{`"pgp_keys":[KEY,KEY],"root_token_pgp_key":"x"`, "root_token_pgp_key"},
		{`"recovery_pgp_keys":[KEY,KEY]`, "bad_request | recovery_pgp_keys with the second"},
		{`"pgp_keys":["",""]`, ""}, // from two failed exports
	} {
		wantReply(t, do(s, "PUT", "/v1/sys/init", "", `{"secret_shares":2,"secret_threshold":2,`+strings.ReplaceAll(c.fields, "KEY", key)+`}`), 400, c.want)
	}
	wantReply(t, do(s, "GET", "/v1/sys/init", "", ""), 200, `"initialized":false`)
}
