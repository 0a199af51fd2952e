package api

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// warningsOf returns the warnings in a response body.
func warningsOf(t *testing.T, body fmt.Stringer) []string {
	t.Helper()
	var response struct{ Warnings []string }
	if err := json.Unmarshal([]byte(body.String()), &response); err != nil {
		t.Fatalf("%v: %s", err, body)
	}
	return response.Warnings
}

func TestUnknownFieldsGetWarning(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	do(s, "POST", "/v1/transit/keys/k", rootToken, `{"type":"ecdsa-p256"}`)
	do(s, "POST", "/v1/transit/keys/box", rootToken, ``)
	const ignores = "Endpoint ignored these unrecognized parameters: "
	const beside = "Endpoint ignored these parameters outside batch_input; set them in each item instead: "
	token, long := "sgt."+strings.Repeat("A", 43), strings.Repeat("Ab3/", 16)
	for _, c := range []struct{ path, body, want string }{
		{"transit/sign/k", `{"input":"aGk="}`, ""},
		{"transit/sign/k", `{"input":"aGk=","pre_hashed":true}`, ignores + "[pre_hashed]"},
		{"transit/sign/k", `{"pre_hashed":true,"input":"aGk=","a":{"b":[{"c":1}]},"pre_hashed":1}`, ignores + "[a pre_hashed]"},
		{"transit/sign/k", `{"batch_input":[{"input":"aGk="},{"input":"aGk=","prehashed":true,"reference":"r"},{"input":"","hash":"x"}]}`, ignores + "[hash prehashed]"},
		{"transit/sign/k", `{"batch_input":[{"input":"aGk="}],"input":"aGk=","context":"!"}`, beside + "[input context]"},
		{"transit/verify/k", `{"batch_input":[{"input":"aGk=","signature":"x"}],"signature":"x","context":""}`, beside + "[signature]"},
		{"transit/encrypt/box", `{"batch_input":[{"plaintext":"aGk="}],"associated_data":"aGk=","key_version":1}`, beside + "[associated_data]"},
		{"transit/hmac/k", `{"batch_input":[{"input":"aGk="}],"input":"aGk="}`, beside + "[input]"},
		{"transit/hash", `{"batch_input":[{"input":"aGk="}],"input":"aGk="}`, beside + "[input]"},
		{"auth/approle/role/web", `{"secret_id_bound_cidr":"10.0.0.0/8"}`, ignores + "[secret_id_bound_cidr]"}, // this route usually returns 204, but needs a 200 with a body to carry the warning
		{"transit/keys/k/rotate", `{"odd name":1,"ü":2,"":3}`, ignores + `[]; 3 more not shown because they may be misplaced values`},
		{"sys/capabilities-self", `{"path":"a","` + token + `":"","` + long + `":1}`, ignores + "[]; 2 more not shown because they may be misplaced values"},
		{"sys/capabilities-self", `{"path":"a","a":1,"b":1,"c":1,"d":1,"e":1,"f":1,"g":1,"h":1,"i":1,"j":1,"k":1}`, ignores + "[a b c d e f g h i j], and more"},
	} {
		w := do(s, "POST", "/v1/"+c.path, rootToken, c.body)
		if w.Code != 200 {
			t.Errorf("%s %s: %d %s", c.path, c.body, w.Code, w.Body)
			continue
		}
		var want []string
		if c.want != "" {
			want = []string{c.want}
		}
		if got := warningsOf(t, w.Body); !slices.Equal(got, want) {
			t.Errorf("%s %s:\ngot  %q\nwant %q", c.path, c.body, got, want)
		}
	}
	w := do(s, "POST", "/v1/sys/unseal", "", `{"reset":true,"shard":"x"}`)
	if w.Code != 200 || w.Header().Get("X-Signet-Warning") != ignores+"[shard]" {
		t.Errorf("response without an envelope: %d %v %s", w.Code, w.Header(), w.Body)
	}
}

// A syntax error is reported with its position, even if an invalid field precedes it.
func TestBodySyntaxErrorReportsPosition(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for path, body := range map[string]string{
		"sys/policies/check": "{\n  \"unknown\": 1,\n}", // this route refuses unknown fields
		"transit/keys/k":     "{\n  \"key_size\": [],\n}",
		"transit/random":     "{\n  \"unknown\": 1,\n}",
	} {
		if w := do(s, "POST", "/v1/"+path, rootToken, body); w.Code != 400 || !says(t, w.Body.String(), "invalid_json | line 3, column 1: remove the trailing comma before }") {
			t.Errorf("%s: %d %s", path, w.Code, w.Body)
		}
	}
}
