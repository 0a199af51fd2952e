package api_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
)

// createAgedKey creates a key whose version 1 is trimmed, 2 is below the minimum, 3 is suspended, and 4 is current.
func createAgedKey(root *resttest.Client, name, settings string) {
	path := "transit/keys/" + name
	root.Post(path, settings).WantOK()
	for range 3 {
		root.Post(path+"/rotate", nil).WantOK()
	}

	root.Post(path+"/config", `{"min_decryption_version":3,"min_encryption_version":3}`).WantOK()
	root.Post(path+"/trim", `{"min_available_version":2}`).WantOK()
	root.Post(path+"/state", `{"version":3,"state":"suspended"}`).WantOK()
}

func TestRejectedRequestRecordsItsVersion(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t).RecordAudit()
	createAgedKey(root, "box", `{}`)
	createAgedKey(root, "web", `{"type":"ecdsa-p256"}`)

	for _, c := range []struct {
		path, item string
		batches    bool
	}{
		{"decrypt/box", `{"ciphertext":"vault:v%d:AAAA"}`, true},
		{"decrypt/box", `{"ciphertext":"vault:v%d:AAAA","context":"?"}`, true},
		{"rewrap/box", `{"ciphertext":"vault:v%d:AAAA","key_version":4}`, true},
		{"rewrap/box", `{"ciphertext":"vault:v%d:AAAA","key_version":3}`, true},
		{"encrypt/box", `{"plaintext":"","key_version":%d}`, true},
		{"hmac/box", `{"input":"","key_version":%d}`, true},
		{"verify/box", `{"input":"","hmac":"vault:v%d:AAAA"}`, true},
		{"verify/web", `{"input":"","signature":"vault:v%d:AAAA"}`, true},
		{"sign/web", `{"input":"","key_version":%d}`, true},
		{"sign/web", `{"claims":{},"key_version":%d}`, true},
		{"datakey/wrapped/box", `{"key_version":%d}`, false},
		{"datakey/plaintext/box", `{"key_version":%d,"bits":1}`, false},
		{"keys/web/csr", `{"version":%d}`, false},
	} {
		var items []string
		for requested, want := range map[int]uint32{1: 1, 2: 2, 3: 3, 98: 0, 99: 0} {
			item := fmt.Sprintf(c.item, requested)
			items = append(items, item)

			single := root.Post("transit/"+c.path, item).WantStatus(400)
			single.WantEqual("the recorded version", single.Record().KeyVersion, want)
			if want == 0 {
				single.WantAuditField("unknown_version", fmt.Sprint(requested))
			}
		}
		if !c.batches {
			continue
		}

		batch := root.Post("transit/"+c.path, `{"batch_input":[`+strings.Join(items, ",")+`]}`)
		counts := root.Get("sys/audit/count?by=key_version,fields.unknown_version&request_id=" +
			batch.Value("request_id"))
		for i, want := range []string{"", "1", "2", "3"} {
			counts.WantValue(fmt.Sprintf("data.groups.%d.values.0", i), want)
		}
		counts.WantValue("data.groups.0.values.1", "99")
	}

	root.Post("transit/keys/box/state", `{"version":4,"state":"suspended"}`).WantOK()
	for body, want := range map[string]uint32{
		`{"plaintext":""}`:                          4,
		`{"plaintext":"?"}`:                         0,
		`{"plaintext":"","key_version":-1}`:         0,
		`{"plaintext":"","key_version":4294967297}`: 0,
	} {
		resp := root.Post("transit/encrypt/box", body).WantStatus(400)
		resp.WantEqual("the recorded version", resp.Record().KeyVersion, want)
	}
}

func TestAdviceKeepsASearchIndexWorking(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	createAgedKey(root, "k", `{"derived":true,"convergent_encryption":true}`)

	for version, advice := range map[int]string{
		1: "permanently deleted",
		2: "signet key config k --min-decryption-version 2 --min-encryption-version 2",
		3: "signet key state k 3 active",
	} {
		for verb, fields := range map[string]string{
			"hmac":    `"input":""`,
			"encrypt": `"plaintext":"","context":"YQ=="`,
		} {
			root.Post("transit/"+verb+"/k", fmt.Sprintf(`{%s,"key_version":%d}`, fields, version)).
				WantMessage(advice).
				WantMessage("rebuild any search index before you switch to version 4").
				WantBodyOmits("omit key_version")
		}
	}

	root.Post("transit/keys/k/state", `{"version":4,"state":"retired"}`).WantOK()
	root.Post("transit/hmac/k", `{"input":""}`).WantMessage("for a new version, but rebuild any search index")
}
