package rest_test

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
)

func TestBodies(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Post("transit/keys/web", `{"type":"ed25519"}`)
	deep := strings.Repeat(`{"a":`, 70) + "1" + strings.Repeat("}", 70)

	for _, c := range []struct {
		name, body string
		want       int
		code       wire.Code
	}{
		{"empty body", "", 400, wire.BadRequest}, // an empty body is accepted, but the "input" field is required
		{"null body", "null", 400, wire.BadRequest},
		{"object without fields", " {} ", 400, wire.BadRequest},
		{"unknown fields are ignored", `{"input":"AAAA","inptu":1,"nested":{"a":[1,{}]}}`, 200, ""},
		{"duplicate fields are accepted", `{"input":"AAAA","input":"AAAB"}`, 200, ""},
		{"names are matched exactly", `{"INPUT":"AAAA"}`, 400, wire.BadRequest},
		{"numbers as text", `{"input":"AAAA","key_version":"1"}`, 200, ""},
		{"non-numeric version", `{"input":"AAAA","key_version":"one"}`, 400, wire.BadRequest},
		{"array", `["a"]`, 400, wire.InvalidJSON},
		{"text", `"a"`, 400, wire.InvalidJSON},
		{"truncated", `{"input":"AA`, 400, wire.InvalidJSON},
		{"trailing data", `{"input":"AAAA"} x`, 400, wire.InvalidJSON},
		{"invalid UTF-8", "{\"input\":\"\xff\"}", 400, wire.InvalidJSON},
		{"too deep", deep, 400, wire.InvalidJSON},
		{
			"brackets in strings do not count as nesting",
			`{"input":"AAAA","x":"` + strings.Repeat("[", 100) + `"}`,
			200,
			"",
		},
		{"escaped quotes do not hide depth", `{"x":"\"","y":` + deep + `}`, 400, wire.InvalidJSON},
		{"batch is not a list", `{"batch_input":{"input":"AAAA"}}`, 400, wire.BadRequest},
		{"bad base64", `{"input":"%%%"}`, 400, wire.BadRequest},
	} {
		resp := root.Post("transit/sign/web", c.body)
		resp.WantEqual(c.name+": the status", resp.Code, c.want)
		resp.WantValue("code", string(c.code))
	}

	// Signet's own paths refuse unknown and duplicate fields.
	for body, want := range map[string]wire.Code{
		`{"key":"00","kye":1}`:    wire.UnknownField,
		`{"key":"00","key":"01"}`: wire.InvalidJSON,
		`{"key":"00"}`:            wire.ShareLength,
	} {
		resp := root.Anonymous().Put("sys/verify-share", body)
		resp.WantBodyContains(string(want))
	}
}

func TestFieldErrorsDoNotEchoValues(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	const secret = "sgt.hunter2hunter2"

	for _, body := range []string{
		`{"key_version":"` + secret + `"}`, `{"prehashed":"` + secret + `"}`, `{"batch_input":"` + secret + `"}`,
		`{"input":"` + secret + `"}`, `{"hash_algorithm":["` + secret + `"]}`,
	} {
		resp := root.Post("transit/sign/web", body)
		resp.WantStatus(400)
		resp.WantBodyOmits("hunter2")
	}
}

// Ten million empty items fit in one body, so the batch limit must apply during decoding.
func TestAHugeBatchIsRefusedWhileItIsRead(t *testing.T) {
	root := resttest.Start(t)

	root.Post("transit/keys/web", `{"type":"ed25519"}`)
	items := func(n int) string {
		return `{"batch_input":[` + strings.TrimSuffix(strings.Repeat(`{"input":"AAAA"},`, n), ",") + `]}`
	}

	root.Post("transit/sign/web", items(wire.MaxBatch)).WantStatus(200)
	resp := root.Post("transit/sign/web", items(wire.MaxBatch+1))
	resp.WantStatus(400)
	resp.WantBodyContains("1000 items")
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	root.Post("transit/sign/web", `{"batch_input":[`+strings.Repeat(`{},`, 5<<20)+`{}]}`)
	runtime.ReadMemStats(&after)
	if grown := after.TotalAlloc - before.TotalAlloc; grown > 200<<20 {
		t.Errorf("a refused batch took %d MiB", grown>>20)
	}
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) { clear(p); return len(p), nil }

func TestTooLargeNamesTheLimitOfTheRoute(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Post("jwt/issuers/acme", `{"issuer":"https://acme.example"}`).WantStatus(200)

	for _, c := range []struct {
		path   string
		length int64 // Content-Length, or -1 if unknown
		want   string
	}{
		{"sys/unseal", rest.ControlBody + 1, "1 MiB"},
		{"sys/policies/acl/p", rest.ControlBody + 1, "1 MiB"},
		{"sys/policies/acl/p", -1, "1 MiB"},
		{"transit/sign/web", rest.DataBody + 1, "32 MiB"},
		{"jwt/introspect/acme", rest.FormBody + 1, "256 KiB"},
	} {
		r := httptest.NewRequest("POST", "/v1/"+c.path, io.LimitReader(zeros{}, rest.ControlBody+1))
		r.ContentLength = c.length
		r.Header.Set(wire.HeaderToken, resttest.RootToken)
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		resp := root.Send(r)
		resp.WantBodyContains("at most " + c.want)
	}
}

func TestOversizedWriteNamesItsLargestField(t *testing.T) {
	// This test isn't parallel, because the race detector makes the search for secrets in the value take seconds of the
	// write's timeout.
	root := resttest.Start(t)

	root.Post("sys/auth/ci", `{"type":"jwt"}`).WantOK()
	role := `{"role_type":"jwt","user_claim":"sub","bound_audiences":["signet"],"bound_subject":"` +
		strings.Repeat("x", 530_000) + `"}`
	resp := root.Post("auth/ci/role/deploy", role)
	resp.WantStatus(400)
	resp.WantBodyContains("512 KiB")
	resp.WantError(400, wire.BadRequest, "").WantMessage("is 'bound_subject', with 530002 bytes")
}

func TestErrorsDoNotRepeatHugeValues(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	huge := strings.Repeat("€.", 10_000)

	for _, field := range []string{"issuer", "key"} {
		response := root.Post("sys/policies/access", `{"`+field+`":"`+huge+`"}`)
		response.WantStatus(http.StatusNotFound)
		if size := response.Body.Len(); size > 2<<10 {
			t.Errorf("%s: the response has %d bytes", field, size)
		}
	}
}

func TestFormsAreReadOnVaultsPaths(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	sending := func(contentType string) *resttest.Client { return root.WithHeaders("Content-Type", contentType) }
	const form = resttest.FormContent

	sending(form).Post("transit/keys/k", "type=ed25519&auto_rotate_period=24h").
		WantStatus(200).
		WantBodyContains(`"auto_rotate_period":86400`)
	sending(form+"; charset=utf-8").Post("transit/sign/k", "input=aGk%3D\n").
		WantStatus(200).
		WantBodyContains(`"signature"`)
	sending(form).Post("transit/sign/k", `{"input":"aGk="}`).WantStatus(200).WantBodyContains(`"signature"`)
	sending(form).Post("transit/sign/k", "input=aGk%3D&pre_hashed=true").WantStatus(200).WantWarning("[pre_hashed]")
	sending(form).Post("auth/token/create", "policies=a&policies=b").
		WantStatus(200).
		WantBodyContains(`"token_policies":["a","b","default"]`)
	sending(form).Post("transit/sign/k", "input=%zz").
		WantError(400, wire.BadRequest, "").
		WantMessage("the body is not a form")
	sending("text/plain").Post("transit/sign/k", "input=aGk=").
		WantError(400, wire.InvalidJSON, "").
		WantMessage("not a JSON object")
		// Routes that Vault does not have accept only JSON.
	sending(form).Post("sys/policies/check", "path=x").
		WantError(400, wire.InvalidJSON, "").
		WantMessage("not a JSON object")
}

// FuzzBody checks that no request causes a server error.
func FuzzBody(f *testing.F) {
	root := resttest.Start(f)

	f.Add("POST", "/v1/transit/sign/k", `{"input":"AAAA","batch_input":[{"input":"AAAA"}]}`)
	f.Add("PUT", "/v1/sys/policies/acl/p", `{"policy":"path \"a\" { capabilities = [\"read\"] }"}`)
	f.Add("POST", "/v1/auth/token/create", `{"policies":["default"],"ttl":"1h","meta":{"a":"b"}}`)
	root.Post("transit/keys/k", `{"type":"ed25519"}`)
	f.Fuzz(func(t *testing.T, method, path, body string) {
		if method == "" || strings.ContainsAny(method, " \r\n\t") || !strings.HasPrefix(path, "/") ||
			strings.HasPrefix(path, "/v1/sys/seal") {
			return
		}
		r, err := http.NewRequest(method, "http://127.0.0.1"+path, bytes.NewReader([]byte(body)))
		if err != nil {
			return
		}
		r.Header.Set(wire.HeaderToken, resttest.RootToken)
		w := httptest.NewRecorder()
		root.Server.ServeHTTP(w, r)
		if w.Code >= 500 && w.Code != 501 {
			t.Fatalf("%s %s %q: %d %s", method, path, body, w.Code, w.Body)
		}
	})
}
