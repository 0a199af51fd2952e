package api

import (
	"fmt"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
)

func TestWrappingWithBatchTokensOfAnotherMount(t *testing.T) {
	t.Parallel()
	w := wrapTester{t, newServer(t)}
	const role = "auth/ci/eu/role/web"
	w.policy("p", `path "transit/encrypt/*" { capabilities = ["create"] min_wrapping_ttl = 10 }
path "sys/remount" { capabilities = ["update", "sudo"] }`)
	w.want(204, "", "POST sys/auth/ci/eu", rootToken, "", `{"type":"approle","config":{"token_type":"batch","max_lease_ttl":"10m"}}`)
	w.want(204, "", "POST "+role, rootToken, "", `{"token_policies":"p","secret_id_num_uses":1}`)
	w.want(200, "", "POST transit/config/keys", rootToken, "", `{"disable_upsert":false}`)
	login := fmt.Sprintf(`{"role_id":%q,"secret_id":%q}`,
		w.want(200, "", "GET "+role+"/role-id", rootToken, "", "").Data["role_id"], w.want(200, "", "POST "+role+"/secret-id", rootToken, "", "").Data["secret_id"])
	r := w.want(200, `"creation_path":"auth/ci/eu/login"`, "POST auth/ci/eu/login", "", "60", login)
	token := w.want(200, `"lease_duration":600`, unwrapRequest, r.Info.Token, "", "").Auth["client_token"].(string)

	const plaintext = `{"plaintext":"aGk="}`
	w.want(403, "requires response wrapping", "POST transit/encrypt/new", token, "", plaintext)
	w.want(404, "", "GET transit/keys/new", rootToken, "", "")
	r = w.want(200, `"sgw.`, "POST transit/encrypt/new", token, "60", plaintext)
	w.want(200, `"ciphertext":"vault:v1:`, unwrapRequest, token, "", r.inBody())

	w.want(409, "outcome_unknown | carried out", "POST sys/remount", token, "60", `{"from":"auth/ci/eu","to":"auth/ci/us"}`) // it ends its own caller
	if n := w.s.KMS.Core.Replica.View().Wrapped.Len(); n != 0 {
		t.Errorf("%d responses are left", n)
	}
}

func TestAWrappingTokenAloneWrapsAgainOnlyOnce(t *testing.T) {
	t.Parallel()
	w := wrapTester{t, newServer(t)}
	r := w.want(200, `"sgw.`, unwrapRequest, w.wrapped().Info.Token, "60", "")
	index := writesOf(t, w.s.KMS)
	w.want(400, "wrapping_unsupported | need a client token", unwrapRequest, r.Info.Token, "60", "")
	w.want(400, "wrapping_unsupported | need a client token", unwrapRequest, r.Info.Token, "60", r.inBody())
	if writesOf(t, w.s.KMS) != index {
		t.Error("a refused request wrote to the log")
	}
	r = w.want(200, `"sgw.`, unwrapRequest, w.token(rootToken, `{"policies":["none"],"no_default_policy":true}`), "60", r.inBody())
	w.want(200, `"data":{"n":`, unwrapRequest, r.Info.Token, "", "")
}

// A hash of the data would let whoever opens a snapshot test guesses of a wrapped password.
func TestIdempotencyRecordIgnoresWrappedData(t *testing.T) {
	t.Parallel()
	w := wrapTester{t, newServer(t)}
	r := w.want(200, `"sgw.`, "POST sys/wrapping/wrap", rootToken, "60", `{"pin":"1"}`, wire.HeaderIdempotencyKey, "k")
	w.want(409, r.Info.Accessor, "POST sys/wrapping/wrap", rootToken, "60", `{"pin":"2"}`, wire.HeaderIdempotencyKey, "k")
}

func TestRekeyEndsBatchTokenInFlight(t *testing.T) {
	t.Parallel()
	s := newUninitializedServer(t, t.TempDir())
	made := decoded[wire.InitResponse](t, do(s, "PUT", "/v1/sys/init", "", `{"secret_shares":1,"secret_threshold":1}`))
	root, share := made.RootToken.Reveal(), made.Keys[0].Reveal()
	wantReply(t, do(s, "PUT", "/v1/sys/unseal", "", fmt.Sprintf(`{"key":%q}`, share)), 200, `"sealed":false`)
	p := batchTester{&provider{Server: s, t: t}}
	s.KMS.Core.Audit.Observe(p.observe)
	token := p.create(root, batchFields(nil))
	nonce := p.as(root, "sys/rekey/init", fields{"secret_shares": 1, "secret_threshold": 1}).ok().text("nonce")
	p.after(audit.TypeRequest, func() {
		wantReply(t, do(s, "PUT", "/v1/sys/rekey/update", root, fmt.Sprintf(`{"key":%q,"nonce":%q}`, share, nonce)), 200, `"complete":true`)
	})
	p.self(token).refused(403, wire.InvalidToken, "")
}
