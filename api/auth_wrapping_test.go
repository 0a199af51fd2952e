package api_test

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
)

// wrapSample wraps some data, and returns the response that has the wrapping token.
func wrapSample(root *resttest.Client) *resttest.Response {
	root.T.Helper()
	return root.WithWrapTTL("60").Post("sys/wrapping/wrap?x=1", `{"n":12345678901234567890}`).
		WantStatus(200).
		WantBodyContains(`"sgw.`)
}

func wrappingToken(resp *resttest.Response) string { return resp.Value("wrap_info.token") }

// tokenInBody returns a request body that names the wrapping token of a response.
func tokenInBody(resp *resttest.Response) fields { return fields{"token": wrappingToken(resp)} }

const (
	unwrapPath      = "sys/wrapping/unwrap"
	invalidWrapping = `"errors":["wrapping token is not valid or does not exist"]`
)

func TestResponseWrapping(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	t.Run("header", func(t *testing.T) {
		root := root.For(t)
		const self = "auth/token/lookup-self"
		for ttl, want := range map[string]int{"0": 0, "0s": 0, "120": 120, "1ms": 1, "1m30s": 90, "32d": 32 * 86400} {
			resp := root.WithWrapTTL(ttl).Get(self).WantStatus(200)
			resp.WantEqual("the wrapping TTL", cmp.Or(resp.Value("wrap_info.ttl"), "0"), strconv.Itoa(want))
			resp.WantEqual("the presence of data", resp.Data() != nil, want == 0)
		}
		for _, ttl := range []string{"-1", "soon", "33d", "60, 0", "99999999999999999999"} {
			root.WithWrapTTL(ttl).Get(self).
				WantError(400, wire.BadRequest, "").
				WantMessage("error parsing X-Vault-Wrap-TTL")
		}
		root.WithWrapTTL("60").WithHeaders("X-Vault-Wrap-Format", "jwt").Get(self).
			WantError(400, wire.WrappingUnsupported, "").
			WantMessage("JWT format")
		root.Post("sys/wrapping/wrap", `{"a":1}`).
			WantError(400, wire.BadRequest, "").
			WantMessage("endpoint requires response wrapping")
		root.WithWrapTTL("60").Get("transit/keys/none").
			WantError(404, wire.NotFound, "").
			WantBodyContains(`"errors":[]`)
		root.WithWrapTTL("60").List("sys/policies/acl").
			WantStatus(200).
			WantValue("wrap_info.creation_path", "sys/policies/acl/")
	})

	t.Run("secret id and login", func(t *testing.T) {
		root := root.For(t)
		const role = "auth/approle/role/web"
		root.WithWrapTTL("60").Post(role, `{}`).WantStatus(204)
		roleID := root.Get(role + "/role-id").WantStatus(200).Data()["role_id"]
		w := root.WithWrapTTL("60").Post(role+"/secret-id", nil).WantStatus(200)
		root.As(wrappingToken(w)).Get("sys/wrapping/lookup").
			WantStatus(200).
			WantBodyContains(`"creation_path":"` + role + `/secret-id"`)
		root.As("ignored").Post("sys/wrapping/lookup", tokenInBody(w)).
			WantStatus(200).
			WantBodyContains(`"creation_ttl":60`)
		root.As(wrappingToken(w)).Get("auth/token/lookup-self").
			WantError(403, wire.InvalidToken, "").
			WantMessage("invalid token")
		secretID := root.As(wrappingToken(w)).Post(unwrapPath, nil).
			WantStatus(200).
			WantBodyContains(`"secret_id_accessor":"` + w.Value("wrap_info.wrapped_accessor") + `"`).
			Data()["secret_id"]
		root.As(wrappingToken(w)).Post(unwrapPath, nil).
			WantError(400, wire.TokenNotFound, "").
			WantBodyContains(invalidWrapping)
		root.Anonymous().Post("sys/wrapping/lookup", tokenInBody(w)).
			WantError(400, wire.TokenNotFound, "").
			WantBodyContains(invalidWrapping)
		w = root.Anonymous().WithWrapTTL("60").
			Post("auth/approle/login", fmt.Sprintf(`{"role_id":%q,"secret_id":%q}`, roleID, secretID)).
			WantStatus(200)
		token := root.As(wrappingToken(w)).Post(unwrapPath, tokenInBody(w)).
			WantStatus(200).
			WantBodyContains(`"accessor":"` + w.Value("wrap_info.wrapped_accessor") + `"`).
			Token()
		root.As(token).WithWrapTTL("60").Post("sys/wrapping/wrap", nil).WantStatus(200).WantBodyContains(`"sgw.`)
	})

	t.Run("token in the body", func(t *testing.T) {
		root := root.For(t)
		w := wrapSample(root)
		root.WritePolicy("no-unwrap", `path "sys/wrapping/*" { capabilities = ["deny"] }`)
		root.Anonymous().Post(unwrapPath, nil).WantError(403, wire.PermissionDenied, "").WantMessage("token is empty")
		root.Anonymous().Post(unwrapPath, tokenInBody(w)).
			WantError(403, wire.InvalidToken, "").
			WantMessage("invalid token")
		root.Post(unwrapPath, nil).WantError(400, wire.TokenNotFound, "").WantBodyContains(invalidWrapping)
		root.As(wrappingToken(wrapSample(root))).Post(unwrapPath, tokenInBody(w)).
			WantError(400, wire.BadRequest, "").
			WantMessage("neither was used")
		root.As(root.CreateToken(`{"policies":["no-unwrap"],"no_default_policy":true}`)).
			Post(unwrapPath, tokenInBody(w)).
			WantError(403, wire.PermissionDenied, "").
			WantMessage("permission denied")
		bare := root.CreateToken(`{"policies":["none"],"no_default_policy":true,"num_uses":1}`)
		root.As(root.CreateToken(`{"policies":["none"],"no_default_policy":true}`)).WithWrapTTL("60").
			Post("sys/wrapping/wrap", `{}`).
			WantError(403, wire.PermissionDenied, "").
			WantMessage("no rule covers sys/wrapping/wrap")
		root.As(bare).Post(unwrapPath, tokenInBody(w)).
			WantStatus(200).
			WantBodyContains(`"data":{"n":12345678901234567890}`)
		root.As(bare).Post(unwrapPath, tokenInBody(wrapSample(root))).
			WantError(403, wire.InvalidToken, "").
			WantMessage("invalid token")
	})

	t.Run("rewrap", func(t *testing.T) {
		root := root.For(t)
		first := root.WithWrapTTL("60").Post("auth/token/create", nil).WantStatus(200)
		root.As(root.CreateToken(`{"policies":["default"]}`)).Post("sys/wrapping/rewrap", tokenInBody(first)).
			WantError(403, wire.PermissionDenied, "").
			WantMessage("permission denied")
		second := root.WithWrapTTL("500").Post("sys/wrapping/rewrap", tokenInBody(first)).
			WantStatus(200).
			WantBodyContains(`"ttl":60`)
		root.Post("sys/wrapping/rewrap", tokenInBody(first)).
			WantError(400, wire.TokenNotFound, "").
			WantBodyContains(invalidWrapping)
		third := root.As(wrappingToken(second)).WithWrapTTL("300").Post(unwrapPath, nil).
			WantStatus(200).
			WantBodyContains(`"ttl":300`)
		second.WantValue("wrap_info.creation_path", "auth/token/create")
		third.WantValue("wrap_info.creation_path", "sys/wrapping/unwrap")
		third.WantValue("wrap_info.wrapped_accessor", first.Value("wrap_info.wrapped_accessor"))
		root.As(wrappingToken(second)).Post(unwrapPath, nil).
			WantError(400, wire.TokenNotFound, "").
			WantBodyContains(invalidWrapping)
		root.As(wrappingToken(third)).Post(unwrapPath, nil).WantStatus(200).WantBodyContains(`"client_token":"sgt.`)
	})

	t.Run("revoke", func(t *testing.T) {
		root := root.For(t)
		a, b := wrapSample(root), wrapSample(root)
		accessor := `{"accessor":"` + b.Value("wrap_info.accessor") + `"}`
		root.Post("auth/token/lookup", tokenInBody(a)).
			WantStatus(200).
			WantBodyContains(`"policies":["response-wrapping"]`)
		root.Post("auth/token/lookup-accessor", accessor).WantStatus(200).WantBodyContains(`"num_uses":1`)
		root.As(root.CreateToken(`{"policies":["default"]}`)).Post("auth/token/revoke", tokenInBody(a)).
			WantError(403, wire.PermissionDenied, "").
			WantMessage("permission denied")
		root.Post("auth/token/revoke", `{"token":"token: `+wrappingToken(a)+`"}`).WantStatus(204)
		root.Post("auth/token/revoke", tokenInBody(a)).WantStatus(204)
		root.Post("auth/token/revoke", `{"token":"sgw.cut"}`).WantStatus(200).WantWarning("nothing was revoked")
		root.Post("auth/token/revoke-accessor", accessor).WantStatus(204)
		root.Post("auth/token/revoke-accessor", accessor).WantStatus(200).WantWarning("nothing was revoked")
		root.Post("auth/token/lookup-accessor", accessor).
			WantError(400, wire.TokenNotFound, "").
			WantMessage("invalid accessor")
		root.Post("auth/token/lookup", tokenInBody(a)).WantError(403, wire.TokenNotFound, "").WantMessage("bad token")
		root.As(wrappingToken(a)).Post(unwrapPath, nil).
			WantError(400, wire.TokenNotFound, "").
			WantBodyContains(invalidWrapping)
		root.As(wrappingToken(b)).Post(unwrapPath, nil).
			WantError(400, wire.TokenNotFound, "").
			WantBodyContains(invalidWrapping)
	})

	t.Run("failed batch and large response", func(t *testing.T) {
		root := root.For(t)
		root.Post("transit/keys/box", `{"type":"aes256-gcm96"}`).WantStatus(200)
		const batch = `{"batch_input":[{"plaintext":"aGk="},{"plaintext":"?"}],"partial_failure_response_code":503}`
		w := root.WithWrapTTL("60").Post("transit/encrypt/box", batch).
			WantStatus(200).
			WantWarning("items of the batch failed")
		root.As(wrappingToken(w)).Post(unwrapPath, nil).WantStatus(400).WantBodyContains(`"ciphertext":"vault:v1:`)
		large := `{"plaintext":"` + strings.Repeat("A", 256<<10) + `"}`
		root.WithWrapTTL("60").Post("transit/encrypt/box", large).
			WantError(400, wire.WrappingUnsupported, "").
			WantMessage("too large to wrap")
		root.WithWrapTTL("60").Post("sys/wrapping/wrap", large).
			WantError(400, wire.WrappingUnsupported, "").
			WantMessage("too large to wrap")
	})

	t.Run("idempotency key", func(t *testing.T) {
		root := root.For(t)
		w := root.WithWrapTTL("60").WithHeaders(wire.HeaderIdempotencyKey, "k").Post("auth/token/create", nil).
			WantStatus(200)
		root.WithWrapTTL("60").WithHeaders(wire.HeaderIdempotencyKey, "k").Post("auth/token/create", nil).
			WantError(409, wire.IdempotencySpent, "").
			WantMessage(w.Value("wrap_info.wrapped_accessor"))
		root.WithHeaders(wire.HeaderIdempotencyKey, "k").Post("auth/token/create", nil).
			WantError(409, wire.IdempotencyMismatch, "")
	})

	t.Run("policy limits", func(t *testing.T) {
		root := root.For(t)
		root.WritePolicy("wrapped",
			`path "auth/token/create" { capabilities = ["update"] min_wrapping_ttl = 10 max_wrapping_ttl = "1m" }`)
		token := root.CreateToken(`{"policies":["wrapped"],"num_uses":9}`)
		for _, ttl := range []string{"", "0", "9", "61"} {
			root.As(token).WithWrapTTL(ttl).Post("auth/token/create", "{}").
				WantError(403, wire.PermissionDenied, "").
				WantMessage("at least 10s and at most 1m0s")
		}
		root.As(root.CreateToken(`{"policies":["wrapped"]}`)).WithWrapTTL("60").Post("auth/token/create", "{}").
			WantStatus(200).
			WantBodyContains(`"sgw.`)
		root.As(root.CreateToken(`{"policies":["default"],"num_uses":1}`)).WithWrapTTL("60").
			Get("auth/token/lookup-self").
			WantStatus(200).
			WantBodyContains(`"sgw.`)
	})

	t.Run("one caller cannot fill the table", func(t *testing.T) {
		root := root.For(t)
		root.WritePolicy("maker", `path "auth/token/create" { capabilities = ["update"] }`)
		parent := root.CreateToken(`{"policies":["maker"]}`)
		var last *resttest.Response
		for range 32 { // each new token has a share of its own, up to twice the owner's
			last = root.As(root.As(parent).CreateToken("")).WithWrapTTL("600").
				Post("sys/wrapping/wrap", `{"a":"`+strings.Repeat("A", 256<<10-300)+`"}`).
				WantStatus(200)
		}
		_, _, before, _ := root.Server.KMS.Core.Replica.View().Counts()
		root.As(parent).WithWrapTTL("60").Post("auth/token/create", nil).
			WantError(400, wire.WrappingUnsupported, "").
			WantMessage("this caller has too many")
		if _, _, after, _ := root.Server.KMS.Core.Replica.View().Counts(); after != before {
			t.Error("the refused request created a token")
		}
		wrapSample(root)
		root.As(wrappingToken(last)).Post(unwrapPath, nil).WantStatus(200).WantBodyContains("AAAA")
		root.As(parent).WithWrapTTL("60").Post("auth/token/create", nil).WantStatus(200).WantBodyContains(`"sgw.`)
	})
}

func TestWrappingWithBatchTokensOfAnotherMount(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	const role = "auth/ci/eu/role/web"
	root.WritePolicy("p", `path "transit/encrypt/*" { capabilities = ["create"] min_wrapping_ttl = 10 }
path "sys/remount" { capabilities = ["update", "sudo"] }`)
	root.Post("sys/auth/ci/eu", `{"type":"approle","config":{"token_type":"batch","max_lease_ttl":"10m"}}`).
		WantStatus(204)
	root.Post(role, `{"token_policies":"p","secret_id_num_uses":1}`).WantStatus(204)
	root.Post("transit/config/keys", `{"disable_upsert":false}`).WantStatus(200)
	login := fmt.Sprintf(`{"role_id":%q,"secret_id":%q}`,
		root.Get(role + "/role-id").
			WantStatus(200).
			Data()["role_id"], root.Post(role+"/secret-id", nil).
			WantStatus(200).
			Data()["secret_id"])
	r := root.Anonymous().WithWrapTTL("60").Post("auth/ci/eu/login", login).
		WantStatus(200).
		WantBodyContains(`"creation_path":"auth/ci/eu/login"`)
	token := root.As(wrappingToken(r)).Post(unwrapPath, nil).
		WantStatus(200).
		WantBodyContains(`"lease_duration":600`).
		Token()

	const plaintext = `{"plaintext":"aGk="}`
	root.As(token).Post("transit/encrypt/new", plaintext).
		WantError(403, wire.PermissionDenied, "").
		WantMessage("requires response wrapping")
	root.Get("transit/keys/new").WantError(404, wire.NotFound, "")
	r = root.As(token).WithWrapTTL("60").Post("transit/encrypt/new", plaintext).
		WantStatus(200).
		WantBodyContains(`"sgw.`)
	root.As(token).Post(unwrapPath, tokenInBody(r)).WantStatus(200).WantBodyContains(`"ciphertext":"vault:v1:`)

	// It ends its own caller.
	root.As(token).WithWrapTTL("60").Post("sys/remount", `{"from":"auth/ci/eu","to":"auth/ci/us"}`).
		WantError(409, wire.OutcomeUnknown, "").
		WantMessage("carried out")
	if n := root.Server.KMS.Core.Replica.View().Wrapped.Len(); n != 0 {
		t.Errorf("%d responses are left", n)
	}
}

func TestAWrappingTokenAloneWrapsAgainOnlyOnce(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	r := root.As(wrappingToken(wrapSample(root))).WithWrapTTL("60").Post(unwrapPath, nil).
		WantStatus(200).
		WantBodyContains(`"sgw.`)
	index := countWrites(root)
	root.As(wrappingToken(r)).WithWrapTTL("60").Post(unwrapPath, nil).
		WantError(400, wire.WrappingUnsupported, "").
		WantMessage("need a client token")
	root.As(wrappingToken(r)).WithWrapTTL("60").Post(unwrapPath, tokenInBody(r)).
		WantError(400, wire.WrappingUnsupported, "").
		WantMessage("need a client token")
	if countWrites(root) != index {
		t.Error("a refused request wrote to the log")
	}

	r = root.As(root.CreateToken(`{"policies":["none"],"no_default_policy":true}`)).WithWrapTTL("60").
		Post(unwrapPath, tokenInBody(r)).
		WantStatus(200).
		WantBodyContains(`"sgw.`)
	root.As(wrappingToken(r)).Post(unwrapPath, nil).WantStatus(200).WantBodyContains(`"data":{"n":`)
}

// A hash of the data would let whoever opens a snapshot test guesses of a wrapped password.
func TestIdempotencyRecordIgnoresWrappedData(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	r := root.WithWrapTTL("60").WithHeaders(wire.HeaderIdempotencyKey, "k").Post("sys/wrapping/wrap", `{"pin":"1"}`).
		WantStatus(200).
		WantBodyContains(`"sgw.`)
	root.WithWrapTTL("60").WithHeaders(wire.HeaderIdempotencyKey, "k").Post("sys/wrapping/wrap", `{"pin":"2"}`).
		WantError(409, wire.IdempotencySpent, "").
		WantMessage(r.Value("wrap_info.accessor"))
}

// No token can use up the room for the wrapped responses of others.
func TestRoomForWrappedResponses(t *testing.T) {
	root := startWithSigningKey(t)

	root.WritePolicy("admin", `path "auth/token/create" { capabilities = ["update"] }
		path "sys/wrapping/*" { capabilities = ["read", "delete"] }`)
	admin := root.CreateToken(`{"policies":["admin"]}`)
	guest := root.As(admin).CreateToken(`{}`)
	job := root.As(admin).CreateToken(`{}`)
	deployer := root.As(admin).CreateToken(`{}`)
	const wrap = "sys/wrapping/wrap"
	big := `{"a":"` + strings.Repeat("x", 250_000) + `"}`
	waiting := root.As(job).WithWrapTTL("32d").Post(wrap, `{"a":"b"}`).WantStatus(200)
	var last *resttest.Response
	for range 17 {
		last = root.As(guest).WithWrapTTL("32d").Post(wrap, big).WantStatus(200)
	}

	root.As(guest).WithWrapTTL("1h").Post(wrap, `{}`).
		WantError(400, wire.WrappingUnsupported, "").
		WantMessage("sys/wrapping/owners")
	openTestSession(t, root, guest).WithWrapTTL("1h").Get("auth/token/lookup-self").WantStatus(400)
	root.As(deployer).WithWrapTTL("1h").Post(wrap, big).WantStatus(200)
	root.As(deployer).WithWrapTTL("1h").Post(wrap, big).WantStatus(200)
	root.As(deployer).WithWrapTTL("1h").Get("auth/token/lookup-self").WantError(400, wire.WrappingUnsupported, "")

	accessor := func(token string) any {
		return root.As(token).Get("auth/token/lookup-self").WantStatus(200).Data()["accessor"]
	}

	owner := root.Get("sys/wrapping/owners").WantStatus(200).Data()["owners"].([]any)[0].(map[string]any)
	resttest.WantEqual[any](t, "the owner's name", owner["name"], fmt.Sprint("token ", accessor(admin)))
	resttest.WantEqual(t, "the owner's responses", owner["responses"], 20.0)
	resttest.WantEqual(t, "the owner's token_accessor", owner["token_accessor"], accessor(guest))

	root.As(guest).Post("auth/token/revoke-self", nil).WantStatus(204)
	root.As(job).Post("auth/token/revoke-self", nil).WantStatus(204)
	root.As(wrappingToken(last)).Post("sys/wrapping/lookup", nil).WantStatus(200) // nobody has needed its room yet
	kept := root.As(deployer).WithWrapTTL("1h").Get("auth/token/lookup-self").WantStatus(200)
	root.As(wrappingToken(last)).Post(unwrapPath, nil).
		WantError(400, wire.TokenNotFound, "").
		WantBodyContains(invalidWrapping)
	root.Get("sys/audit/search?operation=sys/wrapping/drop").
		WantStatus(200).
		WantBodyContains(last.Value("wrap_info.accessor"))
	root.As(wrappingToken(waiting)).Post(unwrapPath, nil).WantStatus(200).WantBodyContains(`"a":"b"`)

	revoke := fmt.Sprint("sys/wrapping/owners/", owner["id"])
	root.As(admin).Get("sys/wrapping/owners").WantError(403, wire.PermissionDenied, "") // no sudo
	root.As(admin).Delete(revoke).WantError(403, wire.PermissionDenied, "")
	other := wrapSample(root)
	root.Delete(revoke).WantStatus(204)
	root.Delete(revoke).WantStatus(200).WantWarning("no owner with this ID")
	root.As(wrappingToken(kept)).Post(unwrapPath, nil).
		WantError(400, wire.TokenNotFound, "").
		WantBodyContains(invalidWrapping)
	root.As(wrappingToken(other)).Post(unwrapPath, nil).WantStatus(200)
}
