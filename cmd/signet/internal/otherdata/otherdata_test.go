package otherdata

import (
	"strings"
	"testing"
)

// checkAll replaces the @ in each text with a value, and tries the text with both kinds of line ending.
func checkAll(t *testing.T, beside func(text, value string) bool, want bool, texts map[string]string) {
	t.Helper()
	const value = "vault:v1:a+/A"

	for name, text := range texts {
		for _, lineEnd := range []string{"\n", "\r\n"} {
			saved := strings.NewReplacer("@", value, "\n", lineEnd).Replace(text)
			if got := beside(saved, value); got != want {
				t.Errorf("%s with %q: other data is %t, want %t", name, lineEnd, got, want)
			}
		}
	}
}

func TestSavedResultsHaveNoOtherData(t *testing.T) {
	checkAll(t, BesideResult, false, map[string]string{
		"alone":            "\n @\n\n",
		"quoted":           "\ufeff“@”,\n",
		"fenced":           "```text\n@\n```\n",
		"in a mail":        "> @\n",
		"labeled":          "Ciphertext: @",
		"curl -i":          "HTTP/1.1 100 Continue\n\nHTTP/2 200\nage: 0\n\n" + `{"data":{"ciphertext":"@"}}`,
		"Signet's JSON":    "{\n  \"ciphertext\": \"@\",\n  \"key_version\": 12\n}\n",
		"Signet's warning": "signet: warning: Endpoint ignored context\n@\n",
		"data key":         "ciphertext  @\nkey_version  1\nplaintext  " + strings.Repeat("A", 43) + "=\n",
		"batch of one":     `{"data":{"batch_results":[{"ciphertext":"@","key_version":1,"reference":""}]}}`,
		"hvac":             `{'request_id': 'a-1', 'renewable': False, 'data': {'ciphertext': '@'}, 'auth': None}`,
		"Vault's table": "WARNING! The following warnings were returned from Vault:\n\n  * Endpoint ignored\n  x\n\n" +
			"Key            Value\n---            -----\nciphertext     @\nkey_version    2\n",
		"Vault's YAML": "data:\n  ciphertext: @\n  key_version: 2\nlease_duration: 0\nlease_id: \"\"\n" +
			"mount_type: transit\nrenewable: false\nrequest_id: b198-7a\nwarnings:\n- 'Endpoint ignored: [x]'\n",
		"API response": `{"request_id":"f0-cf","lease_id":"","renewable":false,"lease_duration":0,` +
			`"data":{"signature":"@","key_version":2},"wrap_info":null,"warnings":["a: [b]","\"c\""],"auth":null}`,
	})
}

func TestDocumentsHaveOtherData(t *testing.T) {
	checkAll(t, BesideResult, true, map[string]string{
		"SOPS":               "password: ENC[AES256_GCM,data:eA==]\nsops:\n  hc_vault:\n  - enc: @\n",
		"one variable":       "DB_PASSWORD=@\n",
		"variable's name":    "CIPHERTEXT=@\n",
		"second value":       `{"ciphertext": "@", "plaintext": "` + strings.Repeat("A", 43) + `="}`,
		"own warnings":       "data:\n  ciphertext: @\nwarnings:\n- allergic to penicillin\n",
		"comment":            "# context: acme\n@\n",
		"CSV":                "1,@\n",
		"record with data":   `{"ciphertext": "@", "data": "only copy"}`,
		"record with digits": `{"ciphertext": "@", "data": [1, 2]}`,
		"record with an ID":  `{"ciphertext": "@", "request_id": "7"}`,
		"record with a note": `{"ciphertext": "@", "plaintext": "a note"}`,
		"reference":          `{"data":{"batch_results":[{"ciphertext":"@","reference":"row 7"}]}}`,
		"extended response":  `{"request_id":"r","data":{"ciphertext":"@","iv":"AAAA"}}`,
		"own auth field":     `{"data":{"ciphertext":"@"},"auth":"basic"}`,
		"text after a table": "Key  Value\n---  -----\nciphertext  @\nAAAA\n",
		"other script":       "密码: @",
		"large":              `"@"` + strings.Repeat("x", maxRest),
	})
}

func TestBesideCredential(t *testing.T) {
	checkAll(t, BesideCredential, false, map[string]string{
		"alone":          "@\n",
		"header":         "Authorization: Bearer @\n",
		"variable":       "export SIGNET_TOKEN='@'\n",
		"one field":      `{"token": "@"}`,
		"wrapped lines":  "vault:v1:\na+/A\n",
		"token create":   "token  @\naccessor  a\npolicies  web\n",
		"operator init":  "share 1: x\nroot token: @\n",
		"token response": `{"access_token":"@","token_type":"Bearer","scope":"a b"}`,
	})
	checkAll(t, BesideCredential, true, map[string]string{
		"record":    `{"token": "@", "role": "admin"}`,
		"variables": "HOST=db\nTOKEN=@\n",
		"two lines": "token: @\nnote\n",
	})
}
